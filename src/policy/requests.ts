import type { BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import type { Policy } from './policy.ts';

type HandledRequests = Pick<BalancePolicyStatus, 'lastHandledReconcileAt' | 'lastHandledRetry'>;

/** Returns the status fields that mark the user's current evaluation and retry requests as handled. */
export function handledRequests({ requests: { evaluation, retry } }: Policy): HandledRequests {
  return {
    ...(evaluation !== undefined && { lastHandledReconcileAt: evaluation }),
    ...(retry !== undefined && { lastHandledRetry: retry }),
  };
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

/** If a user has approved a plan other than `planId` and that approval is unused, returns the approved ID. */
export function mismatchedApproval(policy: Policy, planId: string): string | undefined {
  const approval = pendingApproval(policy);
  return approval === planId ? undefined : approval;
}

function pendingApproval({ requests: { approval }, status }: Policy): string | undefined {
  return isPending(approval, status.lastHandledApproval) ? approval : undefined;
}

function isPending(request: string | undefined, lastHandled: string | undefined): boolean {
  return request !== undefined && request !== lastHandled;
}
