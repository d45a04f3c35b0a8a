import type { BalancePolicySpec, BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import type { StatusStore } from '../api/status-store.ts';

/** The input of a policy evaluation. It is built from a BalancePolicy object or by `cslb balance`. */
export interface Policy {
  /** The policy's unique ID, which goes into the IDs of its plans. */
  readonly uid: string;
  /** A number that increases whenever the spec may have changed. */
  readonly generation: number;
  readonly spec: BalancePolicySpec;
  readonly status: BalancePolicyStatus;
  readonly requests: PolicyRequests;
}

/** A user's latest requests. A request is pending until the status records its value as handled. */
export interface PolicyRequests {
  /** An opaque value that a user changes to request an immediate evaluation. */
  readonly evaluation?: string | undefined;
  /**
   * An opaque value that a user changes to allow migrations to the nodes in `status.failingTargets` again.
   */
  readonly retry?: string | undefined;
  /** The ID of the approved plan. */
  readonly approval?: string | undefined;
}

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
