import type { Cluster } from '../world/cluster.ts';
import type { Guest } from '../world/guest.ts';
import { isHaManaged } from './service.ts';

/** The weights of mean CPU load, highest CPU load, mean memory load and highest memory load. */
const WEIGHTS = [1, 2, 5, 10];

/**
 * Scores the available nodes as targets for a guest, whether its node has failed or shuts down. Lower is better
 * (docs/development/proxmox-api.md §10.6). The simulator treats PVE's `dynamic` scheduler mode as `static`.
 *
 * @param nodesOf Returns the nodes that an HA guest occupies.
 */
export function scoreNodes(
  cluster: Cluster,
  guest: Guest,
  available: readonly string[],
  nodesOf: (service: Guest) => readonly string[],
): readonly number[] {
  // A manager whose release has automatic rebalancing also counts the guests that HA does not manage.
  const { master } = cluster.ha;
  const countsAll = master !== undefined && cluster.node(master).profile.features.has('haAutoRebalance');
  const nodes = available.map((name) => ({
    size: cluster.node(name),
    guests: [...cluster.guests.values()].filter((each) =>
      isHaManaged(cluster, each)
        ? nodesOf(each).includes(name)
        : countsAll && each.node === name && each.status === 'running',
    ),
  }));
  if ((cluster.options.part('crs', 'ha') ?? 'basic') === 'basic')
    return nodes.map(({ guests }) => guests.length);
  const alternatives = nodes.map((target) =>
    (['cpus', 'memoryBytes'] as const).flatMap((resource) => {
      const loads = nodes.map(
        (node) =>
          node.guests.reduce((sum, each) => sum + each[resource], node === target ? guest[resource] : 0) /
          node.size[resource],
      );
      // Sort the loads, so that floating-point rounding gives identical nodes identical scores.
      return [1 + Math.hypot(...loads.sort()) / Math.sqrt(loads.length), 1 + Math.max(...loads)];
    }),
  );
  const distance = (alternative: readonly number[], ideal: (...values: number[]) => number) =>
    Math.hypot(
      ...WEIGHTS.map((weight, criterion) => {
        const column = alternatives.map((each) => each[criterion] ?? 0);
        return (weight * ((alternative[criterion] ?? 0) - ideal(...column))) / Math.hypot(...column);
      }),
    );
  return alternatives.map(
    (each) => distance(each, Math.min) / (distance(each, Math.min) + distance(each, Math.max)) || 0,
  );
}
