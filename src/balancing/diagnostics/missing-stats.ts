import { abbreviateList } from '../../lib/text/listing.ts';
import type { Cluster } from '../model/cluster.ts';
import { isExcludedNode } from '../model/exclusions.ts';
import { compareNames } from '../model/order.ts';
import type { Exclusions } from '../model/plan.ts';

/**
 * Returns a message if too few nodes have stats to evaluate the cluster. If some online nodes lack stats, at
 * least half of the online nodes must have stats, with a minimum of two. Excluded nodes do not count.
 */
export function describeMissingStats(cluster: Cluster, exclusions: Exclusions): string | undefined {
  const nodes = cluster.nodes.filter((node) => !isExcludedNode(node.name, exclusions));
  const known = nodes.filter((node) => node.availability === 'Online').length;
  const unknown = nodes
    .filter((node) => node.availability === 'Unknown')
    .map((node) => node.name)
    .sort(compareNames);
  const online = known + unknown.length;
  if (unknown.length === 0 || (known >= 2 && known * 2 >= online)) return undefined;
  const needed = Math.max(2, Math.ceil(online / 2));
  return `The load is known for only ${known} of ${online} online nodes, and at least ${needed} are needed. Not known: ${abbreviateList(unknown)}`;
}
