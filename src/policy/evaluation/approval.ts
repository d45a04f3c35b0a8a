import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { parseBytes } from '../../lib/bytes.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { planId } from '../../migrations/run/run.ts';
import {
  isApproved,
  mismatchedApproval,
  type Policy,
  type PolicyStore,
  type PolicyUpdate,
} from '../policy.ts';
import { specDuration } from '../settings.ts';
import { specDigest } from '../spec-digest.ts';
import { earliestOpenTime, endOfNextWindow } from '../windows.ts';
import { boundWindowEnd } from './kept-relief.ts';

/** A stored plan that has not started, with its expiry time on the operator's clock. */
export interface PendingPlan {
  readonly plan: PlanStatus;
  readonly expires: number;
}

/** Returns the stored plan if it can be approved, or if it is approved and can still start. */
export function planAwaitingApproval(policy: Policy, now: number): PendingPlan | undefined {
  return policy.spec.mode === 'Approve' ? pendingPlan(policy, now) : undefined;
}

/** Returns the unused approval of a policy in mode Approve, if it is not for the stored plan. */
export function strayApproval(policy: Policy): string | undefined {
  return policy.spec.mode === 'Approve' ? mismatchedApproval(policy, policy.status.plan?.id) : undefined;
}

/** Whether a pending plan starts without a further decision, because it is approved or kept for a window. */
export function isCommitted(policy: Policy, plan: PlanStatus): boolean {
  return plan.keptUntil !== undefined || isApproved(policy, plan);
}

/** Returns the stored plan if it has not expired, and either is for approval or is kept for a window. */
export function pendingPlan(policy: Policy, now: number): PendingPlan | undefined {
  const { spec, status } = policy;
  const plan = status.plan;
  if (!plan || plan.id === status.lastHandledApproval) return undefined;
  if (spec.mode !== 'Approve' && plan.keptUntil === undefined) return undefined;
  if (predatesSpec(plan, policy)) return undefined;
  // The ID contains a digest of the migrations, so a mismatch shows that a user has edited the plan. It must not run.
  if (plan.id !== planId(policy.uid, planGeneration(plan), plan.time, storedMigrationsOf(plan)))
    return undefined;
  const windowEnd = boundWindowEnd(plan);
  if (windowEnd !== undefined) {
    const expires = Date.parse(windowEnd);
    return expires > earliestOpenTime(spec.windows, now) ? { plan, expires } : undefined;
  }
  const expires = Date.parse(plan.time) + specDuration(spec.approvalTimeout, 'spec.approvalTimeout');
  return expires > now ? { plan, expires } : undefined;
}

/** Whether the spec has changed since a stored plan was made. */
export function predatesSpec(plan: Pick<PlanStatus, 'id' | 'specDigest'>, policy: Policy): boolean {
  return planGeneration(plan) !== policy.generation && plan.specDigest !== statedDigest(policy);
}

/** Returns the digest of the spec that a stored plan carries. */
export function statedDigest({ spec, statedMode }: Policy): string {
  return specDigest({ ...spec, mode: statedMode ?? spec.mode });
}

/**
 * Extends a plan that was approved in time to the end of its next window, and undoes that if the approval is removed.
 * The end is stored, because the annotation does not say when it was set.
 */
export async function recordApproval({ policy, store }: PolicyStore, now: number): Promise<void> {
  const waitingPlan = planAwaitingApproval(policy, now);
  if (!waitingPlan) return;
  const { approvedUntil, ...plan } = waitingPlan.plan;
  // Nothing is stored if `approvedUntil` already agrees with the approval.
  if (isApproved(policy, plan) === (approvedUntil !== undefined)) return;
  const windowEnd = isApproved(policy, plan) && endOfNextWindow(policy.spec.windows, now);
  const extension = windowEnd && { approvedUntil: formatTime(Math.max(waitingPlan.expires, windowEnd)) };
  await store((storedStatus) => ({ ...storedStatus, plan: { ...plan, ...extension } }));
}

/** Notes that an approval has passed the review of its plan. Later migrations no longer outdate that plan. */
export function acceptApproval(
  { spec }: Policy,
  { id, approved }: { readonly id: string; readonly approved: boolean },
): PolicyUpdate {
  return (status) => (approved && !spec.suspend ? { ...status, acceptedApproval: id } : status);
}

/** Marks an approved or kept plan as used in the write that starts its run. It is valid for one run, even if that run fails. */
export function useUpPlan(startedPlan?: { readonly id: string; readonly approved: boolean }): PolicyUpdate {
  return (status) => {
    if (startedPlan === undefined || status.plan === undefined) return status;
    const { keptUntil: _, ...plan } = status.plan;
    return { ...status, plan, ...(startedPlan.approved && { lastHandledApproval: startedPlan.id }) };
  };
}

/** Returns the generation of the spec for which the plan was made. The ID begins with it. */
export function planGeneration({ id }: Pick<PlanStatus, 'id'>): number {
  return Number.parseInt(id, 10);
}

/**
 * Returns the migrations of a stored plan. Their `memoryBytes` values are approximate, because the status
 * stores only one rounded total per migration, even if HA moves several guests together.
 */
export function storedMigrationsOf(plan: PlanStatus): readonly PlannedMigration[] {
  return plan.migrations.map(({ memory, companions = [], ...migration }) => ({
    ...migration,
    memoryBytes: parseBytes(memory) ?? 0,
    companions: companions.map((each) => ({ ...each, memoryBytes: 0 })),
  }));
}
