import { describeLoss } from '../../balancing/capacity/failover-summary.ts';
import { findLostCapacity, judgeNodeLoss } from '../../balancing/capacity/node-loss.ts';
import type { Cluster } from '../../balancing/cluster.ts';
import type { BalanceSettings } from '../../balancing/plan.ts';
import { cpuTimeLimit, PLANNING_CPU_MS } from '../../planning/planning-time.ts';
import type { SeenCluster } from './cluster-source.ts';
import { examineRunning } from './explained-check.ts';

/**
 * Returns a warning if new guests use up the cluster's failover capacity. `breaksPolicy` is true if the
 * cluster satisfies the policy's `failures` only without the new guests.
 *
 * @param withNewGuests Adds the new guests to a cluster.
 */
export async function checkUsedCapacity(
  seen: SeenCluster,
  settings: BalanceSettings,
  withNewGuests: (cluster: Cluster) => Cluster,
): Promise<{ readonly note: string; readonly breaksPolicy: boolean } | undefined> {
  const { failures } = settings.placement;
  const compare = (cluster: Cluster) => {
    const { capacity } = judgeNodeLoss(cluster, settings, cpuTimeLimit(PLANNING_CPU_MS / 5));
    const loss =
      capacity &&
      findLostCapacity(withNewGuests(cluster), settings, capacity, cpuTimeLimit(PLANNING_CPU_MS / 2));
    return { hadCapacity: capacity !== undefined, loss };
  };
  // Examining every guest is slow. Without `failures`, that happens only if the inventory suggests a problem.
  if (failures === undefined && compare(seen.inventory.cluster).loss === undefined) return undefined;
  const { hadCapacity, loss } = compare(await examineRunning(seen));
  const wish = `placement.failures: ${failures}`;
  if (loss !== undefined) {
    const note = `This uses up the failover capacity${failures ? ` (${wish})` : ''}: if ${describeLoss(loss)} afterwards, no place is found for some guests.`;
    return { note, breaksPolicy: failures !== undefined };
  }
  if (hadCapacity || failures === undefined) return undefined;
  return {
    note: `Even without new guests, no capacity was found for ${wish}. \`cslb check\` says why.`,
    breaksPolicy: false,
  };
}
