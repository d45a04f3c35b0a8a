import { addTo, descending } from '../../../lib/collections.ts';
import { guestBlock } from '../../constraints/guest-block.ts';
import { availableMemoryBytes, targetBlock } from '../../constraints/target-block.ts';
import { memoryDemandBytes } from '../../load/load.ts';
import { type Cluster, type OnlineNode, onlineNodes, requiredMemoryBytes } from '../../model/cluster.ts';
import type { BalanceSettings } from '../../model/plan.ts';
import { indexCluster } from '../../rules/cluster-index.ts';
import type { PriorMigration } from './verdict.ts';
import { withGuestsMoved } from './what-if.ts';

/**
 * Simulates migrations off the nodes whose guests need more memory than the node has. Each guest goes to the
 * node with the most free memory. Guests that are subject to a rule are not moved: each migration is checked
 * in isolation, so two of them could together violate the rule.
 */
export function spillOver(cluster: Cluster, settings: BalanceSettings) {
  const index = indexCluster(cluster, settings);
  const nodes = onlineNodes(cluster);
  const free = new Map(nodes.map((node) => [node, availableMemoryBytes(node, index)]));
  const freeOn = (node: OnlineNode) => free.get(node) ?? 0;
  const largestFirst = cluster.guests.toSorted(descending(requiredMemoryBytes));
  const migrations: PriorMigration[] = [];
  for (const { name, stats } of nodes) {
    let excessBytes = stats.memoryUsedBytes - stats.memoryTotalBytes;
    for (const guest of largestFirst) {
      if (excessBytes <= 0) break;
      if (guest.node !== name || guest.status !== 'running' || guestBlock(guest, index)) continue;
      if (index.hasRules(guest.vmid)) continue;
      const target = nodes
        .filter((node) => freeOn(node) >= requiredMemoryBytes(guest))
        .sort(descending(freeOn))
        .find((node) => targetBlock(guest, node, index) === undefined);
      if (target === undefined) continue;
      migrations.push({ guest, source: name, target: target.name });
      addTo(free, target, -memoryDemandBytes(guest));
      excessBytes -= memoryDemandBytes(guest);
    }
  }
  const targets = new Map(migrations.map(({ guest, target }) => [guest.vmid, target]));
  return { cluster: withGuestsMoved(cluster, targets), migrations };
}
