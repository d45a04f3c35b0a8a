import type { BalancePolicySpec, BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import type { StatusStore, StatusUpdate } from '../api/status-store.ts';
import { shorten } from '../lib/text/shortened-text.ts';
import { withoutBackticks } from '../lib/text/untrusted-text.ts';

/** The input of a policy evaluation. It is built from a BalancePolicy object or by `cslb balance`. */
export interface Policy {
  /** The policy's unique ID, which goes into the IDs of its plans. */
  readonly uid: string;
  /** A number that increases whenever the spec may have changed. */
  readonly generation: number;
  readonly spec: BalancePolicySpec;
  readonly status: BalancePolicyStatus;
  readonly requests: PolicyRequests;
  /**
   * The mode of a command's policy file. It differs from `spec.mode` in a dry run, and if the command asks although the
   * policy is automatic. Such runs share the stored plan with the runs in the stated mode.
   */
  readonly statedMode?: 'Automatic' | 'Approve' | undefined;
}

/** A user's latest requests. A request is pending until the status records its value as handled. */
export interface PolicyRequests {
  /** An opaque value that a user changes to request an immediate evaluation. */
  readonly evaluation?: string | undefined;
  /** An opaque value that a user changes to reopen the nodes in `status.failingTargets` and `status.emptiedNodes`. */
  readonly retry?: string | undefined;
  /** The ID of the approved plan. */
  readonly approval?: string | undefined;
}

/** Changes the fields of one concern in a status. */
export type PolicyUpdate = StatusUpdate<BalancePolicyStatus>;

export interface PolicyStore extends StatusStore<BalancePolicyStatus> {
  /** The policy as last read or stored. */
  readonly policy: Policy;
}

/** Returns the status with an updated `inFlight` count, which `kubectl get` shows as a column. */
export function withInFlightCount(status: BalancePolicyStatus): BalancePolicyStatus {
  return status.migrations ? { ...status, inFlight: status.migrations.length } : status;
}

/**
 * Whether the policy has started balancing and should keep going, even if the imbalance is now within the
 * tolerance. This applies only in Automatic mode, so that users are never asked to approve a plan for a
 * cluster that is already within the tolerance.
 */
export function isBalancing({ spec, status }: Pick<Policy, 'spec' | 'status'>): boolean {
  return spec.mode === 'Automatic' && status.balancingSince !== undefined;
}

/** Returns the status fields that mark the user's current evaluation and retry requests as handled. */
export function handledRequests({ requests: { evaluation, retry } }: Policy) {
  return {
    ...(evaluation !== undefined && { lastHandledReconcileAt: evaluation }),
    ...(retry !== undefined && { lastHandledRetry: retry }),
  };
}

export function markHandled(policy: Policy): PolicyUpdate {
  return (status) => ({ ...status, observedGeneration: policy.generation, ...handledRequests(policy) });
}

/** Whether a user's request for an evaluation is pending. A request to retry failed nodes also counts. */
export function isEvaluationRequested(policy: Policy): boolean {
  return (
    isPending(policy.requests.evaluation, policy.status.lastHandledReconcileAt) || isRetryRequested(policy)
  );
}

/** Whether a user's request to retry the nodes in `status.failingTargets` is pending. */
export function isRetryRequested({ requests, status }: Policy): boolean {
  return isPending(requests.retry, status.lastHandledRetry);
}

/** Whether a user has approved exactly this plan, and the plan has not started. */
export function isApproved(policy: Policy, plan: { readonly id: string }): boolean {
  return pendingApproval(policy) === plan.id;
}

/** The maximum length of a plan ID in a message. A user can write anything into the approval annotation. */
const MAX_PLAN_ID_LENGTH = 64;

/** If a user has approved a plan other than `planId` and that approval is unused, returns the approved ID for a message. */
export function mismatchedApproval(policy: Policy, planId: string | undefined): string | undefined {
  const approval = pendingApproval(policy);
  return approval === planId
    ? undefined
    : approval && withoutBackticks(shorten(approval, MAX_PLAN_ID_LENGTH));
}

function pendingApproval({ requests: { approval }, status }: Policy): string | undefined {
  return isPending(approval, status.lastHandledApproval) ? approval : undefined;
}

function isPending(request: string | undefined, lastRequest: string | undefined): boolean {
  return request !== undefined && request !== lastRequest;
}
