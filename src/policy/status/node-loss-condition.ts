import type { ConditionUpdate } from '../../api/condition-updates.ts';
import type { NodeEntry } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Reason } from '../../api/reasons.ts';
import type { NodeLoss, NodeVerdict } from '../../balancing/model/failover-verdict.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import type { Policy } from '../policy.ts';

/**
 * Builds the `SurvivesNodeLoss` condition. Admins rely on it to know that the cluster has enough failover
 * capacity, so the condition is True only if that capacity is proven.
 */

const TYPE = 'SurvivesNodeLoss';
const ABSENT = { type: TYPE, status: 'Absent' } as const;

const STATUSES = { Yes: 'True', No: 'False', Unknown: 'Unknown' } as const;
const REASONS: Readonly<Record<NonNullable<NodeLoss['cause']>, Reason>> = {
  Quorum: 'QuorumAtRisk',
  Ceph: 'CephUnhealthy',
  Storage: 'GuestsStayDown',
  Placement: 'NoRoomForFailures',
  NoRestart: 'GuestsStayDown',
  Data: 'DataIncomplete',
  Search: 'SearchCutShort',
};

/**
 * Returns the `SurvivesNodeLoss` condition. `loss` is undefined unless `spec.placement.failures` is set.
 *
 * @param maintainedNode The node that a maintenance works on. A remedy would then be for a half-drained cluster.
 */
export function nodeLossCondition(
  { placement: { failures } }: Policy['spec'],
  loss: NodeLoss | undefined,
  maintainedNode?: string,
): ConditionUpdate {
  if (failures === undefined || loss === undefined) return ABSENT;
  const { survives, cause, message, effect } = loss;
  return {
    type: TYPE,
    status: STATUSES[survives],
    reason: cause ? REASONS[cause] : 'RoomForFailures',
    message:
      maintainedNode && effect
        ? `${effect} That may end with the maintenance of ${maintainedNode}.`
        : message,
  };
}

/**
 * Sets `SurvivesNodeLoss` to Unknown for a policy that could not be evaluated. The reason is copied from the
 * `Balanced` condition.
 */
export function withUnknownNodeLoss(
  updates: readonly ConditionUpdate[],
  { spec }: Pick<Policy, 'spec'>,
): readonly ConditionUpdate[] {
  const balance = updates.find(({ type }) => type === 'Balanced');
  if (spec.placement.failures === undefined) return [...updates, ABSENT];
  if (balance === undefined || balance.status === 'Absent') return updates;
  return [...updates, { ...balance, type: TYPE, status: 'Unknown' }];
}

/** Converts the result of simulating one node's failure to `status.nodes[].failover`. */
export function nodeFailoverStatus(verdict: NodeVerdict): NonNullable<NodeEntry['failover']> {
  const { answer, message, guests, restartedByHa, startedByHand } = verdict;
  const guestsDown = guests - restartedByHa - startedByHand;
  return {
    survives: STATUSES[answer],
    message: shorten(message, POLICY_LIMITS['nodes[].failover.message']),
    ...(answer === 'Yes' && guestsDown > 0 && { guestsDown }),
  };
}
