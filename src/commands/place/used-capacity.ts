import { describeLoss } from '../../balancing/capacity/failover-summary.ts';
import { evaluateNodeLoss, findLostCapacity } from '../../balancing/capacity/node-loss.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { cpuTimeLimit, PLANNING_CPU_MS } from '../../plan-worker/planning-time.ts';
import { examineRunning } from '../check/explained-check.ts';
import type { LoadedCluster } from '../plan/cluster-source.ts';

/**
 * Returns a warning if new guests use up the cluster's failover capacity. `breaksPolicy` is true if the
 * cluster satisfies `placement.failures` now, but would not after the guests are added.
 *
 * @param withNewGuests Adds the new guests to a cluster.
 */
export async function checkUsedCapacity(
  loaded: LoadedCluster,
  settings: BalanceSettings,
  withNewGuests: (cluster: Cluster) => Cluster,
): Promise<{ readonly note: string; readonly breaksPolicy: boolean } | undefined> {
  const { failures } = settings.placement;
  const compare = (cluster: Cluster) => {
    const { capacity } = evaluateNodeLoss(cluster, settings, cpuTimeLimit(PLANNING_CPU_MS / 5));
    const loss =
      capacity &&
      findLostCapacity(withNewGuests(cluster), settings, capacity, cpuTimeLimit(PLANNING_CPU_MS / 2));
    return { hadCapacity: capacity !== undefined, loss };
  };
  // Reading every guest's configuration is slow. Skip it if `placement.failures` is unset and a quick check
  // without the configurations finds no problem.
  if (failures === undefined && compare(loaded.inventory.cluster).loss === undefined) return undefined;
  const { hadCapacity, loss } = compare(await examineRunning(loaded));
  const setting = `placement.failures: ${failures}`;
  if (loss !== undefined) {
    const note = `This uses up the failover capacity${failures ? ` (${setting})` : ''}: if ${describeLoss(loss)} afterwards, no place is found for some guests.`;
    return { note, breaksPolicy: failures !== undefined };
  }
  if (hadCapacity || failures === undefined) return undefined;
  return {
    note: `Even without new guests, no capacity was found for ${setting}. \`cslb check\` says why.`,
    breaksPolicy: false,
  };
}
