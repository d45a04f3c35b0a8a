import { matchesAnyGlob } from '../../../lib/text/glob.ts';
import type { Cluster } from '../../model/cluster.ts';
import { byName, compareNames } from '../../model/order.ts';
import type { Placement } from '../../model/placement.ts';

/** A failure scenario: a set of nodes that fail at the same time. */
export interface Loss {
  /** The name of the node, the pair of nodes or the failure domain. */
  readonly name: string;
  readonly nodes: readonly string[];
}

/** Returns one loss for each node that is not offline, sorted by name. */
export function singleNodes({ nodes }: Pick<Cluster, 'nodes'>): readonly Loss[] {
  return nodes
    .filter(({ availability }) => availability !== 'Offline')
    .map(({ name }) => ({ name, nodes: [name] }))
    .sort(byName);
}

/** Returns one loss for each pair of nodes. */
function twoNodes(cluster: Pick<Cluster, 'nodes'>): readonly Loss[] {
  const singles = singleNodes(cluster);
  return singles.flatMap((one, position) =>
    singles.slice(position + 1).map((other) => ({
      name: `${one.name} and ${other.name}`,
      nodes: [one.name, other.name],
    })),
  );
}

/** Returns one loss for each of the policy's failure domains. */
export function wholeDomains(
  { nodes }: Pick<Cluster, 'nodes'>,
  { domains = [] }: Pick<Placement, 'domains'>,
): readonly Loss[] {
  const names = nodes.map(({ name }) => name).sort(compareNames);
  const domainOf = (name: string) => domains.find((domain) => matchesAnyGlob(domain.nodes, name));
  return domains
    .map((domain) => ({ name: domain.name, nodes: names.filter((name) => domainOf(name) === domain) }))
    .filter((loss) => loss.nodes.length > 0);
}

/**
 * Returns the losses to check for a policy. The loss of each single node is always checked. If
 * `placement.failures` is set, each failure domain is checked too, unless it covers the whole cluster. With
 * `failures: 2`, every pair of nodes is checked as well.
 */
export function policyLosses(cluster: Pick<Cluster, 'nodes'>, placement: Placement): readonly Loss[] {
  if (placement.failures === undefined) return singleNodes(cluster);
  const domains = wholeDomains(cluster, placement).filter(
    ({ nodes }) => nodes.length > 1 && nodes.length < cluster.nodes.length,
  );
  return [...singleNodes(cluster), ...domains, ...(placement.failures === 1 ? [] : twoNodes(cluster))];
}

export function isDomain({ name, nodes }: Loss): boolean {
  return name !== nodes.join(' and ');
}

export function isPair(loss: Loss): boolean {
  return loss.nodes.length > 1 && !isDomain(loss);
}
