import { findCondition } from '../api/condition-updates.ts';
import type { NodeEntry } from '../api/generated/balance-policy.ts';
import type { ClusterFacts } from './cluster-facts.ts';

/** A node of `status.nodes`. It has no numbers if it has changed since they were read. */
export interface CurrentNode extends Omit<NodeEntry, 'guests'> {
  readonly guests?: number;
}

/**
 * Returns the policy's nodes, corrected by what the probe and the maintenances have found since. The policy's
 * status lags behind them while guests migrate, and until the statistics have settled.
 */
export function currentNodes(facts: Partial<ClusterFacts>): readonly CurrentNode[] {
  const { nodes = [], lastEvaluationTime = '' } = facts.policy?.status ?? {};
  const offline = offlineAtNewerProbe(facts);
  const changed = (facts.maintenances ?? []).flatMap(({ status }) =>
    (status?.nodes ?? [])
      .filter(({ name, state, since = '' }) => {
        if (state === 'Waiting' || state === 'Done') return false;
        const movesGuests = name === status?.node && (state === 'Draining' || state === 'Returning');
        return movesGuests || Date.parse(since) > Date.parse(lastEvaluationTime);
      })
      .map(({ name }) => name),
  );
  return nodes.map((node): CurrentNode => {
    const { name, role } = node;
    if (offline?.includes(name)) return { name, role: 'Offline' };
    if (role === 'Offline' && offline === undefined) return node;
    if (changed.includes(name)) return { name, role: 'Maintenance' };
    return role === 'Offline' ? { name, role: 'Unknown' } : node;
  });
}

/** Returns the offline nodes if a probe has named them since the policy last read the cluster. */
export function offlineAtNewerProbe({
  policy,
  cluster,
}: Partial<ClusterFacts>): readonly string[] | undefined {
  const { nodes, lastProbeTime = '', conditions } = cluster?.status ?? {};
  // A failed probe leaves the old nodes in place.
  if (!nodes || findCondition(conditions, 'Ready')?.status !== 'True') return undefined;
  const readTime = policy?.status?.lastEvaluationTime;
  if (readTime !== undefined && !(Date.parse(lastProbeTime) > Date.parse(readTime))) return undefined;
  // An older operator only counts the nodes.
  return nodes.online === nodes.total ? [] : nodes.offline;
}
