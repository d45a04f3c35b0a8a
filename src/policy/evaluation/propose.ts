import type { BalancePolicySpec, PlanStatus } from '../../api/generated/balance-policy.ts';
import { whyNoLongerPossible } from '../../balancing/constraints/recheck.ts';
import type { Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import { preflightSettings } from '../../balancing/preflight-settings.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { MAX_PLANNED_COMPANIONS, withinCompanionLimit } from '../../migrations/record/companions.ts';
import { planId } from '../../migrations/run/run.ts';
import { isApproved, type Policy, type PolicyUpdate } from '../policy.ts';
import { specDuration } from '../settings.ts';
import { specDigest } from '../spec-digest.ts';
import { type PlanStatusFields, planStatusFields, withPredictionsOf } from '../status/plan-status.ts';
import { movesOf, planAwaitingApproval } from './approval.ts';

/**
 * The result of a policy evaluation. The proposed plan is the only plan that may be executed. It is either
 * the newly computed plan or an older plan that still awaits approval.
 */
export interface Proposal {
  /** The newly computed plan, whether or not it is the proposed one. */
  readonly latestPlan: Plan;
  /** The status fields to store, including the proposed plan if there is one. */
  readonly statusFields: PlanStatusFields;
  /** The ID of the proposed plan. */
  readonly id: string;
  readonly migrations: readonly PlannedMigration[];
  readonly approved: boolean;
  /** The deadline for approving the plan, in milliseconds since the epoch. */
  readonly expires: number;
}

/** If a stored plan awaits approval and is still feasible, proposes it. Otherwise proposes the new plan. */
export function propose(policy: Policy, live: LivePlan, now: number): Proposal {
  const fresh = newProposal(policy, live, now);
  const { result, migrations } = fresh.latestPlan;
  const pending =
    result.kind === 'Balanced' && migrations.length === 0 ? undefined : planAwaitingApproval(policy, now);
  if (!pending) return fresh;
  const settings = preflightSettings(live);
  const isFeasible =
    result.kind === 'Undecided' ||
    movesOf(pending.plan).some((move) => !whyNoLongerPossible(move, live.clusterWithCooldowns, settings));
  return isFeasible ? pendingProposal(policy, fresh, pending) : fresh;
}

/**
 * Proposes the stored plan if a user has approved it, however the cluster looks now. A node that is away for a
 * minute must not cost the approval, and the evaluation that would start the plan checks it again.
 */
export function approvedProposal(policy: Policy, live: LivePlan, now: number): Proposal | undefined {
  const pending = planAwaitingApproval(policy, now);
  if (!pending || !isApproved(policy, pending.plan)) return undefined;
  return pendingProposal(policy, newProposal(policy, live, now), pending);
}

export function showProposal({ statusFields }: Proposal): PolicyUpdate {
  return ({ plan: _, imbalance: __, ...status }) => ({ ...status, ...statusFields });
}

function newProposal({ uid, spec, generation }: Policy, { plan }: LivePlan, now: number): Proposal {
  // A plan can be approved only if all of it fits in `status.plan`. Leave any excess migrations to the next
  // plan.
  const storable = withinCompanionLimit(plan.migrations, MAX_PLANNED_COMPANIONS);
  const latestPlan = spec.mode === 'Approve' ? { ...plan, migrations: storable } : plan;
  const time = formatTime(now);
  const id = planId(uid, generation, time, latestPlan.migrations);
  const fields = planStatusFields(latestPlan, id, time);
  return {
    latestPlan,
    statusFields: fields.plan ? { ...fields, plan: withSpecDigest(fields.plan, spec) } : fields,
    id,
    migrations: latestPlan.migrations,
    approved: false,
    expires: now + specDuration(spec.approvalTimeout, 'spec.approvalTimeout'),
  };
}

function pendingProposal(
  policy: Policy,
  { latestPlan, statusFields }: Proposal,
  { plan, expires }: { readonly plan: PlanStatus; readonly expires: number },
): Proposal {
  return {
    latestPlan,
    statusFields: {
      ...withPredictionsOf(policy.status, statusFields),
      plan: withSpecDigest(plan, policy.spec),
    },
    id: plan.id,
    // Start nothing while cluster data is missing. The plan stays pending for the next evaluation.
    migrations: latestPlan.result.kind === 'Undecided' ? [] : movesOf(plan),
    approved: isApproved(policy, plan),
    expires,
  };
}

/**
 * In Approve mode, adds a digest of the spec to the plan. The plan then stays valid if `metadata.generation`
 * changes but the spec still means the same.
 */
function withSpecDigest(plan: PlanStatus, spec: BalancePolicySpec): PlanStatus {
  return spec.mode === 'Approve' ? { ...plan, specDigest: specDigest(spec) } : plan;
}
