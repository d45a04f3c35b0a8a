import type { Load } from '../../src/balancing/model/cluster.ts';
import type { BalancerFactory } from './replay.ts';
import type { Demand } from './replayed-cluster.ts';

const BUSY_LOAD = 0.85;
const MIN_GAIN = 0.02;

/**
 * The baseline that a balancer must beat. If the busiest node is above 85 % of its CPU or memory, it makes the
 * one migration off that node which minimises the higher usage of source and target, provided that this gains
 * more than 2 points. It has no cooldown and no limit for the target, and it sees the true demand.
 */
export const simpleRule: BalancerFactory = async (cluster) => async (minute) => {
  const { nodes, guests } = cluster.demandAt(minute);
  const [source, ...targets] = nodes.toSorted((left, right) => usageOf(right) - usageOf(left));
  if (source === undefined || usageOf(source) <= BUSY_LOAD) return { moves: [] };
  const [best] = guests
    .filter(({ node }) => node === source.node.name)
    .flatMap(({ vmid, load }) =>
      targets.map((target) => ({
        move: { vmid, source: source.node.name, target: target.node.name },
        usage: Math.max(usageOf(source, load, -1), usageOf(target, load)),
      })),
    )
    .sort((left, right) => left.usage - right.usage);
  return { moves: best && usageOf(source) - best.usage > MIN_GAIN ? [best.move] : [] };
};

/** Returns the higher of the node's CPU and memory usage, with a guest's load added or removed. */
function usageOf({ node: { stats }, load }: Demand['nodes'][number], guest?: Load, sign = 1): number {
  return Math.max(
    (load.busyCpus + sign * (guest?.busyCpus ?? 0)) / stats.cpuThreads,
    (load.memoryBytes + sign * (guest?.memoryBytes ?? 0)) / stats.memoryTotalBytes,
  );
}
