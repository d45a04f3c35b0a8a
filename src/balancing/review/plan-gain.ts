import { sumBy } from '../../lib/collections.ts';
import { movedLoad, weighByCapacity } from '../cslb/real-use.ts';
import { normalizeWeights } from '../cslb/weight.ts';
import { comparedLoad, comparedNodeLoad, sumOfLoads } from '../load/load.ts';
import { type Guest, type Load, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isExcludedNode } from '../model/exclusions.ts';
import { type Plan, type PlannedMigration, type Resource, targetsOf } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

/**
 * Whether the migrations of an earlier plan make the present load more even. Those that the latest plan has too are known
 * to help, perhaps a rule instead of the load, so it is enough if the others do.
 *
 * @param index That of the present cluster, with its memory accounted.
 */
export function evensOutLoad(
  migrations: readonly PlannedMigration[],
  latest: Plan,
  index: ClusterIndex,
): boolean {
  const wanted = targetsOf(latest.migrations);
  const possible = migrations.filter(({ vmid, source }) => index.guest(vmid)?.node === source);
  const confirmed = possible.filter(({ vmid, target }) => wanted.get(vmid) === target);
  if (confirmed.length === possible.length) return true;
  const strain = strainAfter(possible, latest, index);
  return [[], confirmed].some((part) => strain < strainAfter(part, latest, index));
}

/**
 * Returns a figure that falls whenever load goes from a fuller node to an emptier one. The imbalance would not do,
 * because it may stay or rise when one of two heavy nodes gets lighter.
 */
function strainAfter(migrations: readonly PlannedMigration[], latest: Plan, index: ClusterIndex): number {
  const { strategy, weights, exclusions } = index.settings;
  const nodes = onlineNodes(index).filter(({ name }) => !isExcludedNode(name, exclusions));
  const moves = [...targetsOf(migrations)].flatMap(([vmid, target]) => {
    const guest = index.guest(vmid);
    return guest ? [{ guest, target }] : [];
  });
  const changeOn = ({ name }: OnlineNode, loadOf: (guest: Guest) => Load) =>
    sumOfLoads(
      moves.map(({ guest, target }) => {
        const sign = Number(target === name) - Number(guest.node === name);
        const { busyCpus, memoryBytes } = loadOf(guest);
        return { busyCpus: sign * busyCpus, memoryBytes: sign * memoryBytes };
      }),
    );
  if (strategy === 'Cslb')
    return weighByCapacity(nodes, (node) => changeOn(node, movedLoad), normalizeWeights(weights));
  const loadOn = (node: OnlineNode) => sumOfLoads([comparedNodeLoad(node), changeOn(node, comparedLoad)]);
  return sumBy(unevenResources(latest), (resource) => meanSquareOfUse(resource, nodes, loadOn));
}

/** Returns the resources that Optimize would even out now. If it has no migration for any, the widest spread counts. */
function unevenResources({ evenedResources = [], imbalance }: Plan): readonly Resource[] {
  if (evenedResources.length > 0) return evenedResources;
  return imbalance.resources.filter(({ spread }) => spread === imbalance.value).map(({ name }) => name);
}

/** Each node counts with its size, so that the result is lowest if unequal nodes are equally full. */
function meanSquareOfUse(
  resource: Resource,
  nodes: readonly OnlineNode[],
  loadOn: (node: OnlineNode) => Load,
): number {
  const sizeOf = ({ stats }: OnlineNode) =>
    Math.max(1, resource === 'cpu' ? stats.cpuThreads : stats.memoryTotalBytes);
  const usedOn = (node: OnlineNode) => loadOn(node)[resource === 'cpu' ? 'busyCpus' : 'memoryBytes'];
  return sumBy(nodes, (node) => usedOn(node) ** 2 / sizeOf(node)) / sumBy(nodes, sizeOf);
}
