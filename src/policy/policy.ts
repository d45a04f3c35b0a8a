import type { BalancePolicySpec, BalancePolicyStatus } from '../api/generated/balance-policy.ts';

/** A policy as its evaluation sees it, whether it comes from a BalancePolicy or from `cslb balance`. */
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
  /** The token of a request to evaluate the cluster now. */
  readonly evaluation?: string | undefined;
  /** The token of a request to use failing target nodes again. */
  readonly retry?: string | undefined;
  /** The ID of the approved plan. */
  readonly approval?: string | undefined;
}

type StatusChange = (status: BalancePolicyStatus) => BalancePolicyStatus;

/** The storage of a policy's status: the API server, or a state file. */
export interface PolicyStore {
  /** The policy as last read or stored. */
  readonly policy: Policy;
  readonly status: BalancePolicyStatus;
  /** Writes the change once. Throws `Conflict` if another client has written since the last read. */
  store(change: StatusChange): Promise<void>;
  /** Writes the change, and retries until it is stored. */
  storeWithRetry(change: StatusChange): Promise<void>;
}

/** Returns the status with an updated `inFlight` count, which `kubectl get` shows as a column. */
export function withInFlightCount(status: BalancePolicyStatus): BalancePolicyStatus {
  return status.migrations ? { ...status, inFlight: status.migrations.length } : status;
}
