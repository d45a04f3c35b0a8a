import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import type { Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import type { PlanBasis } from '../../balancing/model/plan-basis.ts';
import { withPresentPredictions } from '../../balancing/prediction/present-predictions.ts';
import { basisOf } from '../../balancing/review/preflight-settings.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { MAX_PLANNED_COMPANIONS, withinCompanionLimit } from '../../migrations/record/companions.ts';
import { planId } from '../../migrations/run/run.ts';
import { isApproved, type Policy, type PolicyUpdate } from '../policy.ts';
import { specDuration } from '../settings.ts';
import {
  MAX_STORED_MIGRATIONS,
  nodeEntries,
  type PlanStatusFields,
  planStatusFields,
  withBlockedGuests,
  withPredictedImbalance,
} from '../status/plan-status.ts';
import { endOfNextWindow, isEarlyInWindow, planWaits, windowState } from '../windows.ts';
import { isCommitted, type PendingPlan, pendingPlan, statedDigest, storedMigrationsOf } from './approval.ts';
import type { Assessment } from './assess-policy.ts';
import { deservesKeeping, whyWindowWasMissed } from './kept-relief.ts';
import { delayAfter, type Objection, reviewPlan } from './review-plan.ts';
import {
  presentBasis,
  withBasis,
  withBusyGuests,
  withPredictionsFor,
  withStoredMigrations,
  withUnavailableNames,
} from './waiting-plan.ts';

/**
 * The result of a policy evaluation. The proposed plan is the only plan that may be executed. It is either
 * the newly computed plan or an older plan that still waits, for an approval or for a window.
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
  /** Whether the proposed plan is a relief that an automatic policy keeps for a window. */
  readonly isKept: boolean;
  /** The deadline for approving the plan, in milliseconds since the epoch. */
  readonly expires: number;
  /** What keeps the proposed plan from starting for the moment. */
  readonly delay?: PlanDelay | undefined;
  /** Why the proposed plan replaces a waiting one, as a phrase, if that is known. */
  readonly whyReplaced?: string | undefined;
}

export interface PlanDelay extends Pick<Objection, 'reason' | 'advice'> {
  /** Since when its cause has held up the plan, on the operator's clock. */
  readonly since: number;
  /** When the plan is replaced if that cause lasts. It is infinite if the plan waits without a limit. */
  readonly deadline: number;
}

/** A new plan, with the history by which a waiting plan is judged. */
type Evidence = Pick<
  Assessment,
  'livePlan' | 'recentLoads' | 'recentMoves' | 'cpuShortages' | 'isMaintaining'
>;

/**
 * Proposes the stored plan if it waits, and its review lets it go on waiting. Otherwise proposes the new plan.
 *
 * @param isAnswerAwaited Whether a person waits for the plan at a terminal, and so needs one that can run now.
 */
export function propose(policy: Policy, evidence: Evidence, now: number, isAnswerAwaited = false): Proposal {
  const waitingPlan = pendingPlan(policy, now);
  if (!waitingPlan)
    return { ...newProposal(policy, evidence, now), whyReplaced: whyWindowWasMissed(policy, now) };
  const { livePlan, recentLoads, recentMoves, cpuShortages, isMaintaining } = evidence;
  const objection = reviewPlan({
    storedPlan: waitingPlan.plan,
    basis: presentBasis(waitingPlan.plan, livePlan, cpuShortages),
    livePlan,
    recentLoads,
    recentMoves,
    cpuShortages,
    isCommitted: isCommitted(policy, waitingPlan.plan),
    isNewlyApproved:
      isApproved(policy, waitingPlan.plan) && policy.status.acceptedApproval !== waitingPlan.plan.id,
    lastEvaluationTime: Date.parse(policy.status.lastEvaluationTime ?? waitingPlan.plan.time),
    isMaintaining,
    isWindowClosed: windowState(policy.spec.windows, now).kind === 'Closed',
    isEarlyInWindow: isEarlyInWindow(policy.spec.windows, now),
    now,
  });
  const { delay: _, ...plan } = waitingPlan.plan;
  if (objection === undefined) return pendingProposal(policy, evidence, { ...waitingPlan, plan }, now);
  const { reason, advice, graceMs } = objection;
  const delay = delayAfter(objection, waitingPlan.plan, now);
  const since = Date.parse(delay.since);
  if (isAnswerAwaited || now - since >= graceMs)
    return { ...newProposal(policy, evidence, now), whyReplaced: reason };
  const delayedPlan = { ...waitingPlan, plan: { ...plan, delay } };
  return {
    ...pendingProposal(policy, evidence, delayedPlan, now),
    delay: { reason, advice, since, deadline: since + graceMs },
  };
}

/**
 * Proposes the stored plan if it is approved or kept for a window, however the cluster looks now. A node that is away
 * for a minute must not cost the plan, and the evaluation that would start it checks it again.
 */
export function committedProposal(policy: Policy, evidence: Evidence, now: number): Proposal | undefined {
  const waitingPlan = pendingPlan(policy, now);
  return waitingPlan && isCommitted(policy, waitingPlan.plan)
    ? pendingProposal(policy, evidence, waitingPlan, now)
    : undefined;
}

export function showProposal({ statusFields }: Proposal): PolicyUpdate {
  return ({ plan: _, imbalance: __, ...status }) => ({ ...status, ...statusFields });
}

function newProposal(policy: Policy, { livePlan, cpuShortages }: Evidence, now: number): Proposal {
  const { uid, spec, generation } = policy;
  const { plan } = livePlan;
  // This needs no check of the window, because `cpuShortages` is empty while that of an automatic policy is open.
  const mayKeep = spec.mode === 'Automatic' && deservesKeeping(policy, basisOf(livePlan), cpuShortages, now);
  const keptUntil = mayKeep ? endOfNextWindow(spec.windows, now) : undefined;
  const runsFromStatus = spec.mode === 'Approve' || keptUntil !== undefined;
  const latestPlan = runsFromStatus ? storablePart(livePlan) : plan;
  const time = formatTime(now);
  const id = planId(uid, generation, time, latestPlan.migrations);
  const fields = planStatusFields(latestPlan, id, time, { isWaiting: planWaits(spec, now) });
  const basis = withUnavailableNames(
    withBusyGuests(basisOf({ ...livePlan, plan: latestPlan }), livePlan),
    livePlan,
  );
  const waitingPlan = runsFromStatus &&
    fields.plan && {
      ...withSpecDigest(withBasis(fields.plan, basis), policy),
      ...(keptUntil && { keptUntil: formatTime(keptUntil) }),
    };
  return {
    latestPlan,
    shownPlan: latestPlan,
    basis,
    statusFields: waitingPlan ? { ...fields, plan: waitingPlan } : fields,
    id,
    migrations: latestPlan.migrations,
    approved: false,
    isKept: keptUntil !== undefined,
    expires: now + specDuration(spec.approvalTimeout, 'spec.approvalTimeout'),
  };
}

/** Leaves the migrations that do not fit in `status.plan` to the next plan. */
function storablePart(livePlan: LivePlan): Plan {
  const { plan } = livePlan;
  const migrations = withinCompanionLimit(
    plan.migrations.slice(0, MAX_STORED_MIGRATIONS),
    MAX_PLANNED_COMPANIONS,
  );
  if (migrations.length === plan.migrations.length) return plan;
  return withPresentPredictions({ ...plan, migrations, leavesWork: true }, livePlan);
}

function pendingProposal(
  policy: Policy,
  evidence: Evidence,
  { plan, expires }: PendingPlan,
  now: number,
): Proposal {
  const { latestPlan, statusFields } = newProposal(policy, evidence, now);
  const basis = presentBasis(plan, evidence.livePlan, evidence.cpuShortages);
  const prediction = withPredictionsFor(plan, { ...evidence.livePlan, plan: latestPlan });
  // A relief is stored with its present basis, so that it outlasts the next dip.
  const storedPlan = withSpecDigest(basis.relieves.length > 0 ? withBasis(plan, basis) : plan, policy);
  const shownPlan = withStoredMigrations(prediction, plan, basis);
  return {
    latestPlan,
    shownPlan,
    basis,
    statusFields: {
      ...statusFields,
      nodes: nodeEntries(prediction),
      plan: withBlockedGuests(withPredictedImbalance(storedPlan, prediction), shownPlan),
    },
    id: plan.id,
    // Start nothing while cluster data is missing. The plan stays pending for the next evaluation.
    migrations: latestPlan.result.kind === 'Undecided' ? [] : storedMigrationsOf(plan),
    approved: isApproved(policy, plan),
    isKept: plan.keptUntil !== undefined,
    expires,
  };
}

/** Adds a digest of the spec, so that the plan stays valid in a new generation whose spec means the same. */
function withSpecDigest(plan: PlanStatus, policy: Policy): PlanStatus {
  return { ...plan, specDigest: statedDigest(policy) };
}
