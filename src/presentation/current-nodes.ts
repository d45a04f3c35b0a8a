import { findCondition } from '../api/condition-updates.ts';
import type { NodeEntry } from '../api/generated/balance-policy.ts';
import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { isInMaintenance, isRebooting, traitsOfState } from '../api/node-states.ts';
import { type ExplainedNode, UNAVAILABLE_REASONS } from '../balancing/diagnostics/explained-guests.ts';
import { addTo } from '../lib/collections.ts';
import { movedGuests } from '../migrations/record/companions.ts';
import { wasRunning } from '../migrations/record/migration-record.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import { mergedMigrations } from './merged-history.ts';
import { nodesOfJob } from './stored-job.ts';

/** A node of `status.nodes`. It has no loads if it has changed since they were read. */
export interface CurrentNode extends Omit<NodeEntry, 'guests'> {
  readonly guests?: number;
}

/**
 * Returns the policy's nodes, corrected by what the probe, the maintenances and the histories have recorded since. The policy's
 * status lags behind them while guests migrate, and until the statistics have settled.
 */
export function currentNodes(facts: ClusterFacts): readonly CurrentNode[] {
  const { lastEvaluationTime = '' } = facts.policy?.status ?? {};
  const offline = offlineAtNewerProbe(facts);
  const changed = maintainedNames(facts, (node, { status }) => {
    const { name, since = '' } = node;
    const movesGuests = name === status?.node && traitsOfState(node).work === 'MovingGuests';
    return isInMaintenance(node) && (movesGuests || Date.parse(since) > Date.parse(lastEvaluationTime));
  });
  const down = maintainedNames(facts, (node) => isRebooting(node) || node.state === 'Failed');
  const arrivals = netArrivals(facts);
  return nodesOfJob(facts.policy?.status).map((node): CurrentNode => {
    const { name, role } = node;
    const guests = Math.max(0, node.guests + (arrivals.get(name) ?? 0));
    if (offline?.includes(name)) return { name, role: 'Offline' };
    if (role === 'Offline' && offline === undefined) return node;
    if (changed.includes(name))
      return { name, role: 'Maintenance', ...(role !== 'Offline' && !down.includes(name) && { guests }) };
    return role === 'Offline' ? { name, role: 'Unknown' } : { ...node, guests };
  });
}

/** Returns how many running guests each node has gained by the migrations since the last evaluation. A loss is negative. */
function netArrivals(facts: ClusterFacts): ReadonlyMap<string, number> {
  const evaluationTime = Date.parse(facts.policy?.status?.lastEvaluationTime ?? '');
  const moves = mergedMigrations(facts)
    .filter((entry) => entry.outcome === 'Succeeded' && wasRunning(entry))
    .filter(({ endTime }) => Date.parse(endTime) > evaluationTime)
    .flatMap((entry) => movedGuests(entry).map(({ vmid }) => ({ ...entry, vmid })));
  const arrivals = new Map<string, number>();
  const reported = (facts.reports ?? []).flatMap(({ guests }) => guests);
  for (const [vmid, [newest, ...earlier]] of Map.groupBy(moves, (move) => move.vmid)) {
    if (!newest) continue;
    // A guest is on its target before its migration ends, so the evaluation may have counted it there already.
    const countedOn =
      reported.find((guest) => guest.vmid === vmid)?.node ?? (earlier.at(-1) ?? newest).source;
    addTo(arrivals, countedOn, -1);
    addTo(arrivals, newest.target, 1);
  }
  return arrivals;
}

/** Returns the offline nodes if a probe has named them since the policy last read the cluster. */
export function offlineAtNewerProbe({ policy, cluster }: ClusterFacts): readonly string[] | undefined {
  const { nodes, lastProbeTime = '', conditions } = cluster?.status ?? {};
  // A failed probe leaves the old nodes in place. One that has found no quorum has not failed.
  const hasRead =
    findCondition(conditions, 'Ready')?.status === 'True' ||
    findCondition(conditions, 'Quorate')?.status === 'False';
  if (!nodes || !hasRead) return undefined;
  const readTime = policy?.status?.lastEvaluationTime;
  if (readTime !== undefined && !(Date.parse(lastProbeTime) > Date.parse(readTime))) return undefined;
  return nodes.offline ?? [];
}

/** Returns the nodes that take no guests at present, in the form of a GuestReport, which may not know of them yet. */
export function unavailableNodes(facts: ClusterFacts): readonly ExplainedNode[] {
  return currentNodes(facts).flatMap(({ name, role }) =>
    role === 'Offline' || role === 'Maintenance' || role === 'Unknown'
      ? { name, closed: UNAVAILABLE_REASONS[role], offline: role === 'Offline' }
      : [],
  );
}

export function offlineNames(nodes: readonly CurrentNode[] = []): readonly string[] {
  return nodes.filter(({ role }) => role === 'Offline').map(({ name }) => name);
}

/** Returns the names of the nodes whose entry in the status of any maintenance matches. */
export function maintainedNames(
  { maintenances }: ClusterFacts,
  matches: (node: MaintainedNode, maintenance: StoredMaintenance) => boolean,
): readonly string[] {
  return maintenances.flatMap((maintenance) =>
    (maintenance.status?.nodes ?? []).filter((node) => matches(node, maintenance)).map(({ name }) => name),
  );
}
