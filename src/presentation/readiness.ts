import type { Condition } from '../api/generated/condition.ts';
import { APPROVE_ADVICE } from '../controllers/balance-policy/status/activity.ts';
import { findCondition } from '../controllers/conditions.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../controllers/resources.ts';

type Conditioned = Pick<StoredPolicy | StoredCluster | StoredMaintenance, 'kind' | 'status'>;

const NOUNS = { BalancePolicy: 'policy', PveCluster: 'cluster', NodeMaintenance: 'maintenance' } as const;

/** Returns the Ready condition, or a placeholder if no operator has reconciled the object. */
export function readyOf({ kind, status }: Conditioned): Pick<Condition, 'status' | 'reason' | 'message'> {
  return (
    findCondition(status?.conditions, 'Ready') ?? {
      status: 'Unknown',
      reason: 'Unseen',
      message: `No operator has looked at this ${NOUNS[kind]} yet. Does one run, and does it watch this namespace?`,
    }
  );
}

/**
 * Returns the Ready message without its trailing kubectl command, because callers offer an easier way to
 * approve.
 */
export function whyOf(policy: StoredPolicy): string {
  return readyOf(policy).message.split(` ${APPROVE_ADVICE} `)[0] ?? '';
}
