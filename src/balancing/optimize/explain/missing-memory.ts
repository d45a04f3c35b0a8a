import { minBy } from '../../../lib/collections.ts';
import { MIN_RELIEF } from '../../load/minimum-gain.ts';
import type { MemoryEstimate } from '../../model/plan-findings.ts';
import { neededOn, type Problem, resourceIndex, slotOf, takenOn } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import type { Assignment } from '../state/assignment.ts';
import { fullResources, halfwayRoomBytes, memoryShare } from '../state/full-nodes.ts';
import { mayMigrateGivenRoom } from '../state/may-move.ts';

/** Estimates how much memory is missing for the move or the swap that would relieve a node that is out of CPU. */

/** More nodes than this would not fit into a message, and each costs a further plan. */
const MAX_NODES = 2;

/** The bytes that one node lacks. They are 0 or less if it has enough. */
interface Lack {
  readonly node: number;
  readonly bytes: number;
  readonly countsPeaks?: boolean;
}

/** A unit leaves the busy node for the target, and another may come back. */
interface Cure {
  readonly source: number;
  readonly target: number;
  readonly leaving: number;
  readonly arriving: number | undefined;
}

/** Returns an entry for each node above its CPU threshold whose cheapest cure fails only for lack of memory. */
export function estimateMissingMemory(present: Assignment, mayExchange: boolean): readonly MemoryEstimate[] {
  const { problem } = present;
  const isOutOfCpu = (node: number) =>
    fullResources(present, node).some(({ resource, pressure }) => resource === 'cpu' && !pressure);
  return [...problem.nodes.keys()]
    .filter((node) => isOutOfCpu(node) && !problem.saturated?.isSaturated[node])
    .slice(0, MAX_NODES)
    .flatMap((source) => {
      const rated = curesFor(present, source, mayExchange).map((cure) => ({
        cure,
        lacks: lacksOf(present, cure),
      }));
      const best = minBy(rated, ({ lacks }) => lacks.reduce((sum, { bytes }) => sum + bytes, 0));
      if (best === undefined || best.lacks.length === 0) return [];
      const nameOf = (node: number) => problem.nodes[node]?.name ?? '';
      return {
        node: nameOf(source),
        isExchange: best.cure.arriving !== undefined,
        lacks: best.lacks.map(({ node, bytes }) => ({ node: nameOf(node), bytes })),
        countsPeaks: best.lacks.some(({ countsPeaks }) => countsPeaks),
      };
    });
}

/** Returns the moves and swaps that take the node below its CPU threshold, and leave the other node below its own. */
function curesFor(present: Assignment, source: number, mayExchange: boolean): readonly Cure[] {
  const { problem, used } = present;
  const cpu = resourceIndex(problem, 'cpu');
  const cpusOf = (unit: number | undefined) =>
    unit === undefined ? 0 : at(problem.demand, slotOf(problem, unit, cpu));
  const spareCpus = (node: number) =>
    at(problem.threshold, slotOf(problem, node, cpu)) - at(used, slotOf(problem, node, cpu));
  const leastCpus = Math.max(
    -spareCpus(source),
    MIN_RELIEF * at(problem.capacity, slotOf(problem, source, cpu)),
  );
  const byNode = Map.groupBy(problem.units.keys(), (unit) => at(problem.origin, unit));
  const mayGo = (from: number, to: number) =>
    (byNode.get(from) ?? []).filter((unit) => mayMigrateGivenRoom(present, unit, to));
  return [...problem.nodes.keys()]
    .filter((target) => target !== source)
    .flatMap((target) => {
      const returning = [undefined, ...(mayExchange ? mayGo(target, source) : [])];
      return mayGo(source, target).flatMap((leaving) =>
        returning
          .filter((arriving) => {
            const cpus = cpusOf(leaving) - cpusOf(arriving);
            return cpus >= leastCpus && cpus <= spareCpus(target);
          })
          .map((arriving) => ({ source, target, leaving, arriving })),
      );
    });
}

/** Returns the nodes that lack memory at the end of a cure, or halfway through its better order. */
function lacksOf(present: Assignment, { source, target, leaving, arriving }: Cure): readonly Lack[] {
  const atTarget = lackAtEnd(present, target, source, leaving, arriving);
  if (arriving === undefined) return [atTarget].filter(({ bytes }) => bytes > 0);
  const atSource = lackAtEnd(present, source, target, arriving, leaving);
  const orders = [
    [withFirstArrival(present, atTarget, leaving), atSource],
    [atTarget, withFirstArrival(present, atSource, arriving)],
  ].map((lacks) => lacks.filter(({ bytes }) => bytes > 0));
  return minBy(orders, (lacks) => lacks.reduce((sum, { bytes }) => sum + bytes, 0)) ?? [];
}

/** Returns what a node lacks to satisfy `leavesHeadroom` and its threshold once one unit has come and another has gone. */
function lackAtEnd(
  { problem, hidden }: Assignment,
  node: number,
  from: number,
  comes: number,
  goes: number | undefined,
): Lack {
  const { memoryBudget, tightMemory, nodes } = problem;
  const shareOf = (each: number) => memoryShare(problem, each, at(memoryBudget.free, each));
  const limit = Math.max(
    shareOf(node),
    Math.min(Math.max(tightMemory, shareOf(from)), memoryThreshold(problem, node)),
  );
  const roomBytes = (limit - shareOf(node)) * (nodes[node]?.stats.memoryTotalBytes ?? 0);
  const freedBytes = goes === undefined ? 0 : takenOn(problem, goes, node);
  const bytes = Math.max(
    at(memoryBudget.taken, comes) - roomBytes,
    neededOn(problem, hidden, comes, node) - at(memoryBudget.free, node),
  );
  return { node, bytes: bytes - freedBytes };
}

/** Raises a node's lack to what it lacks if the unit arrives before any other has left. */
function withFirstArrival({ problem, hidden }: Assignment, { node, bytes }: Lack, unit: number): Lack {
  const { memoryBudget, nodes } = problem;
  const freeBytes = at(memoryBudget.free, node);
  const belowThreshold = memoryThreshold(problem, node) - memoryShare(problem, node, freeBytes);
  const usualLack =
    at(memoryBudget.taken, unit) - belowThreshold * (nodes[node]?.stats.memoryTotalBytes ?? 0);
  const halfwayLack = -halfwayRoomBytes(problem, node, freeBytes, [unit]);
  const freeLack = neededOn(problem, hidden, unit, node) - freeBytes;
  const countsPeaks = halfwayLack > 0 && halfwayLack < usualLack;
  return { node, bytes: Math.max(bytes, Math.min(usualLack, halfwayLack), freeLack), countsPeaks };
}

function memoryThreshold(problem: Problem, node: number): number {
  const memory = resourceIndex(problem, 'memory');
  if (memory === -1) return 1;
  const slot = slotOf(problem, node, memory);
  return Math.min(1, at(problem.threshold, slot) / at(problem.capacity, slot));
}
