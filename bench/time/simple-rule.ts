import type { Load, OnlineNode } from '../../src/balancing/model/cluster.ts';
import type { BalancerFactory } from './replay.ts';

/** What the rule sees of a cluster: the true demand of the online nodes, and of the guests. */
interface SeenDemand {
  readonly nodes: readonly SeenNode[];
  readonly guests: readonly { readonly vmid: number; readonly node: string; readonly load: Load }[];
}

interface SeenNode {
  readonly node: {
    readonly name: string;
    readonly stats: Pick<OnlineNode['stats'], 'cpuThreads' | 'memoryTotalBytes'>;
  };
  readonly load: Load;
}

const BUSY_LOAD = 0.85;
const MIN_GAIN = 0.02;

/**
 * The baseline that a balancer must beat. If the busiest node is above 85 % of its CPU or memory, it makes the
 * one migration off that node which minimises the higher usage of source and target, provided that this gains
 * more than 2 points. It has no cooldown and no limit for the target, and it sees the true demand.
 */
export function movesOfSimpleRule({ nodes, guests }: SeenDemand) {
  const [source, ...targets] = nodes.toSorted((left, right) => usageOf(right) - usageOf(left));
  if (source === undefined || usageOf(source) <= BUSY_LOAD) return [];
  const [best] = guests
    .filter(({ node }) => node === source.node.name)
    .flatMap(({ vmid, load }) =>
      targets.map((target) => ({
        move: { vmid, source: source.node.name, target: target.node.name },
        usage: Math.max(usageOf(source, load, -1), usageOf(target, load)),
      })),
    )
    .sort((left, right) => left.usage - right.usage);
  return best && usageOf(source) - best.usage > MIN_GAIN ? [best.move] : [];
}

export const simpleRule: BalancerFactory = async (cluster) => async (minute) => ({
  moves: movesOfSimpleRule(cluster.demandAt(minute)),
});

/** Returns the higher of the node's CPU and memory usage, with a guest's load added or removed. */
function usageOf({ node: { stats }, load }: SeenNode, guest?: Load, sign = 1): number {
  return Math.max(
    (load.busyCpus + sign * (guest?.busyCpus ?? 0)) / stats.cpuThreads,
    (load.memoryBytes + sign * (guest?.memoryBytes ?? 0)) / stats.memoryTotalBytes,
  );
}
