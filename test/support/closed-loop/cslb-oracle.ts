import type { StartedMigration } from './balanced-cluster.ts';
import type { EverydayCluster } from './everyday-cluster.ts';
import { MARGIN, movableGuests, neededBytes, points } from './outcome-oracle.ts';
import type { SteadyCluster } from './steady-cluster.ts';
import type { TrueNode } from './true-loads.ts';

/** Judges `Cslb` by the simulator's true loads. It shares no code with the planner. */

/** The documented defaults: how full a migration may make its target, and above which use a node is full. */
const TARGET_LIMIT = 0.9;
const FULL = 0.92;
/** While a node uses more of a resource than this, its relief may fill a target up to `FULL`. */
const SHORT = 0.9;
/** A node has room up to this memory use. Two such nodes put a full node's weight out of the default tolerance. */
const ROOMY = 0.8;
/** A guest that frees this fraction of its node's memory is certainly worth a migration. */
const WORTHWHILE = 0.02;

/** Returns a fault if the migration takes its target above the limit, and above what its source keeps. */
export function overfilledTarget({ vmid, source, target, highestUse }: StartedMigration): readonly string[] {
  const guest = source.guests.find((each) => each.vmid === vmid);
  if (guest === undefined) return [`${vmid} was not on its source ${source.name}`];
  const filled = target.memory + guest.hostBytes / target.memoryBytes;
  const kept = source.memory - guest.freedBytes / source.memoryBytes;
  if (filled <= Math.max(TARGET_LIMIT, kept) + MARGIN) return [];
  if (highestUse > SHORT && filled <= FULL) return [];
  return [
    `${vmid} took ${target.name} to ${points(filled)}% memory, and ${source.name} kept ${points(kept)}%`,
  ];
}

/** Names each full node that keeps a guest although two other nodes have room, and that guest fits on either. */
export function unrelievedNodes(nodes: readonly TrueNode[], cluster: SteadyCluster): readonly string[] {
  const roomy = nodes.filter(({ memory }) => memory <= ROOMY);
  if (roomy.length < 2) return [];
  return nodes
    .filter(({ memory }) => memory > FULL + MARGIN)
    .flatMap((source) => {
      const guest = movableGuests(source, cluster)
        .filter(({ freedBytes }) => freedBytes >= WORTHWHILE * source.memoryBytes)
        .find((each) =>
          roomy.some(
            ({ memory, memoryBytes }) =>
              memory + neededBytes(each, cluster) / memoryBytes <= TARGET_LIMIT - MARGIN,
          ),
        );
      if (guest === undefined) return [];
      return [
        `${source.name} stays at ${points(source.memory)}% memory, although ${guest.vmid} fits elsewhere`,
      ];
    });
}

/** Returns a fault if balancing has not given the cluster what it needed, or has taken too many migrations for it. */
export function unmetNeed(
  { need, isLarge }: EverydayCluster,
  [before, after]: readonly [readonly TrueNode[], readonly TrueNode[]],
  migrations: number,
): readonly string[] {
  const spreadOf = (nodes: readonly TrueNode[]) => {
    const shares = nodes.map(({ memory, merged }) => memory + merged);
    return Math.max(...shares) - Math.min(...shares);
  };
  const isMet = {
    EvenMemory: spreadOf(after) < spreadOf(before) - 0.1,
    CpuRelief: after.every(({ cpu }) => cpu < 0.9) && migrations <= (isLarge ? 25 : 5),
    Nothing: migrations <= 1,
  }[need];
  const loads = after.map(({ cpu, memory }) => `${points(cpu)}% CPU and ${points(memory)}% memory`);
  return isMet ? [] : [`${migrations} migrations have left the nodes at ${loads.join(', ')}`];
}
