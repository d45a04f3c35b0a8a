import type { BalancePolicySpec, PlanStatus } from '../../api/generated/balance-policy.ts';
import type { LoadSample } from '../../balancing/load/load-history.ts';
import type { Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import type { PlanBasis } from '../../balancing/model/plan-basis.ts';
import { basisOf } from '../../balancing/review/preflight-settings.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { MAX_PLANNED_COMPANIONS, withinCompanionLimit } from '../../migrations/record/companions.ts';
import { planId } from '../../migrations/run/run.ts';
import { isApproved, type Policy, type PolicyUpdate } from '../policy.ts';
import { specDuration } from '../settings.ts';
import { specDigest } from '../spec-digest.ts';
import { type PlanStatusFields, planStatusFields, withPredictionsOf } from '../status/plan-status.ts';
import { windowState } from '../windows.ts';
import { movesOf, planAwaitingApproval } from './approval.ts';
import type { PolicyScratch } from './evaluation-context.ts';
import {
  extendDelay,
  type PlanDelay,
  reviewPlan,
  storedBasis,
  withBasis,
  withRecoveredBasis,
  withStoredMigrations,
} from './waiting-plan.ts';

/**
 * The result of a policy evaluation. The proposed plan is the only plan that may be executed. It is either
 * the newly computed plan or an older plan that still awaits approval.
 */
export interface Proposal {
  /** The newly computed plan, whether or not it is the proposed one. */
  readonly latestPlan: Plan;
  /** The present loads with the proposed migrations. Conditions and reports describe this plan. */
  readonly shownPlan: Plan;
  /** What the proposed plan was made for. */
  readonly basis: PlanBasis;
  /** The status fields to store, including the proposed plan if there is one. */
  readonly statusFields: PlanStatusFields;
  /** The ID of the proposed plan. */
  readonly id: string;
  readonly migrations: readonly PlannedMigration[];
  readonly approved: boolean;
  /** The deadline for approving the plan, in milliseconds since the epoch. */
  readonly expires: number;
  /** What keeps the proposed plan from starting for the moment. */
  readonly delay?: PlanDelay | undefined;
  /** Why the proposed plan replaces one that has not expired, as a phrase. */
  readonly whyReplaced?: string;
}

interface Patience extends Pick<PolicyScratch, 'delay'> {
  /** Whether a later evaluation follows. A command ends instead, so it offers a plan that can run now. */
  readonly canWait?: boolean;
}

/**
 * If a stored plan awaits approval and is still needed and feasible, proposes it. Otherwise proposes the new plan.
 *
 * @param recent The loads of the last `QUIET_MS`, as far as they have been recorded.
 */
export function propose(
  policy: Policy,
  live: LivePlan,
  now: number,
  recent: readonly LoadSample[] = [],
  { delay, canWait = true }: Patience = {},
): Proposal {
  const pending = planAwaitingApproval(policy, now);
  if (!pending) return newProposal(policy, live, now);
  const review = {
    recent,
    now,
    delay,
    isWindowClosed: windowState(policy.spec.windows, now).kind === 'Closed',
    isApproved: isApproved(policy, pending.plan),
  };
  const obstacle = reviewPlan(pending.plan, live, review);
  return obstacle === undefined || (obstacle.kind === 'Passing' && canWait)
    ? { ...pendingProposal(policy, live, pending, now), delay: obstacle && extendDelay(delay, obstacle, now) }
    : { ...newProposal(policy, live, now), whyReplaced: obstacle.reason };
}

/**
 * Proposes the stored plan if a user has approved it, however the cluster looks now. A node that is away for a
 * minute must not cost the approval, and the evaluation that would start the plan checks it again.
 */
export function approvedProposal(policy: Policy, live: LivePlan, now: number): Proposal | undefined {
  const pending = planAwaitingApproval(policy, now);
  if (!pending || !isApproved(policy, pending.plan)) return undefined;
  return pendingProposal(policy, live, pending, now);
}

export function showProposal({ statusFields }: Proposal): PolicyUpdate {
  return ({ plan: _, imbalance: __, ...status }) => ({ ...status, ...statusFields });
}

function newProposal({ uid, spec, generation }: Policy, live: LivePlan, now: number): Proposal {
  const { plan } = live;
  // A plan can be approved only if all of it fits in `status.plan`. Leave any excess migrations to the next
  // plan.
  const storable = withinCompanionLimit(plan.migrations, MAX_PLANNED_COMPANIONS);
  const latestPlan = spec.mode === 'Approve' ? { ...plan, migrations: storable } : plan;
  const time = formatTime(now);
  const id = planId(uid, generation, time, latestPlan.migrations);
  const fields = planStatusFields(latestPlan, id, time);
  const basis = basisOf({ ...live, plan: latestPlan });
  const waiting = spec.mode === 'Approve' && fields.plan;
  return {
    latestPlan,
    shownPlan: latestPlan,
    basis,
    statusFields: waiting ? { ...fields, plan: withSpecDigest(withBasis(waiting, basis), spec) } : fields,
    id,
    migrations: latestPlan.migrations,
    approved: false,
    expires: now + specDuration(spec.approvalTimeout, 'spec.approvalTimeout'),
  };
}

function pendingProposal(
  policy: Policy,
  live: LivePlan,
  { plan, expires }: { readonly plan: PlanStatus; readonly expires: number },
  now: number,
): Proposal {
  const { latestPlan, statusFields } = newProposal(policy, live, now);
  const basis = storedBasis(plan, live);
  return {
    latestPlan,
    shownPlan: withStoredMigrations(latestPlan, plan, basis),
    basis,
    statusFields: {
      ...withPredictionsOf(policy.status, statusFields),
      plan: withSpecDigest(withRecoveredBasis(plan, basis), policy.spec),
    },
    id: plan.id,
    // Start nothing while cluster data is missing. The plan stays pending for the next evaluation.
    migrations: latestPlan.result.kind === 'Undecided' ? [] : movesOf(plan),
    approved: isApproved(policy, plan),
    expires,
  };
}

/**
 * Adds a digest of the spec to the plan. The plan then stays valid if `metadata.generation`
 * changes but the spec still means the same.
 */
function withSpecDigest(plan: PlanStatus, spec: BalancePolicySpec): PlanStatus {
  return { ...plan, specDigest: specDigest(spec) };
}
