import { needsMemoryRelief } from '../../balancing/constraints/headroom.ts';
import { isShortOf } from '../../balancing/cslb/real-use.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import { onlyRepairs } from '../../balancing/model/goals.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import type { MigrationRecord } from './migration-record.ts';

/**
 * Returns the nodes that need relief, and none of whose guests has failed to migrate while those of another node have.
 * That other node may be what is broken, so the backoffs after its failures must not hold up these nodes for hours.
 */
export function untriedReliefs(
  cluster: Cluster,
  { cooldowns = [] }: Pick<MigrationRecord, 'cooldowns'>,
  settings: BalanceSettings,
): readonly string[] {
  const vmids = new Set(cooldowns.flatMap(({ vmid, failures }) => (failures > 0 ? [vmid] : [])));
  const triedNodes = new Set(cluster.guests.flatMap(({ vmid, node }) => (vmids.has(vmid) ? [node] : [])));
  if (triedNodes.size === 0 || onlyRepairs(settings)) return [];
  const index = indexCluster(accountMemory(cluster, settings), settings);
  return onlineNodes(cluster)
    .filter((node) => needsMemoryRelief(node.name, index) || isShortOf('cpu', node))
    .map(({ name }) => name)
    .filter((name) => !triedNodes.has(name));
}
