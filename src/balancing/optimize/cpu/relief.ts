import { descending } from '../../../lib/collections.ts';
import { formatPercent } from '../../../lib/percent.ts';
import { limitsFor, purposeOf } from '../../constraints/target-limits.ts';
import { comparedNodeLoad } from '../../load/load.ts';
import { NOTICEABLE_CPU_SHARE } from '../../load/minimum-gain.ts';
import { pursues, relieves } from '../../model/goals.ts';
import type { BalanceSettings } from '../../model/plan.ts';
import { SHORT_SHARE } from '../../model/thresholds.ts';
import { at } from '../problem/typed-arrays.ts';
import type { FoundAssignment } from '../search/best-assignment.ts';
import type { Assignment } from '../state/assignment.ts';
import { fullResources, memoryShare } from '../state/full-nodes.ts';
import { type CpuRemedy, type CpuSearch, type CpuState, chooseRemedies, type Move } from './cpu-moves.ts';
import { bestExchange, type StrainedNode } from './exchange.ts';
import { latestLoad, type NodeTimeline } from './timeline.ts';

/** A burst is over once its node uses less than this fraction of its CPUs. */
const ENDED_SHARE = 0.5;

/**
 * Returns one entry for each node and resource that is strained, with the busiest node first.
 * - CPU is strained if the last five-minute interval exceeded `contentionThreshold`. Without that setting, the
 *   present and the average use must exceed `relieveAbove.cpu` too.
 * - Memory is strained if `relievesTightMemory` is set, and the node is nearly full both now and on average.
 *
 * If the settings have a `reliefScope`, only resources above their `relieveAbove` count.
 */
export function strainedNodes(
  assignment: Assignment,
  timelines: readonly NodeTimeline[],
  settings: BalanceSettings,
): readonly StrainedNode[] {
  if (!pursues(settings, 'Relief')) return [];
  const { problem, free } = assignment;
  const { relievesTightMemory } = settings;
  const strained = timelines.flatMap((timeline): readonly StrainedNode[] => {
    const online = problem.nodes[timeline.node];
    if (online === undefined) return [];
    const node = { name: online.name, timeline, isContended: true };
    const cpu = latestLoad(timeline);
    const usedShare = memoryShare(problem, timeline.node, at(free, timeline.node));
    const average = comparedNodeLoad(online).memoryBytes / online.stats.memoryTotalBytes;
    const isTight = relievesTightMemory && Math.min(usedShare, average) > problem.tightMemory;
    const contentionThreshold =
      settings.contentionThreshold ??
      fullResources(assignment, timeline.node).find((full) => full.resource === 'cpu' && !full.pressure)
        ?.relieveAbove ??
      Number.POSITIVE_INFINITY;
    // A burst that has just ended needs no relief. The present load would no longer show that one guest caused it alone.
    const hasEnded = online.stats.cpuUsedShare < Math.min(ENDED_SHARE, contentionThreshold);
    const found: StrainedNode[] = [];
    if (cpu > contentionThreshold && !hasEnded) {
      found.push({
        ...node,
        resource: 'cpu',
        usedShare: Math.min(1, cpu),
        relieveAbove: contentionThreshold,
      });
    }
    if (isTight) found.push({ ...node, resource: 'memory', usedShare, relieveAbove: problem.tightMemory });
    return found;
  });
  const isInScope = ({ timeline, resource }: StrainedNode) =>
    settings.reliefScope === undefined ||
    (relieves(settings, resource) &&
      fullResources(assignment, timeline.node).some((full) => full.resource === resource));
  return strained.filter(isInScope).sort(descending(({ timeline }) => latestLoad(timeline)));
}

/** Finds migrations that relieve strained nodes. What they prevent must outweigh their `migrationPrice`. */
export function relieveStrain(search: CpuSearch): FoundAssignment | undefined {
  const problem = { ...search.problem, allowsCpuExcess: true };
  const needsOf = ({ assignment, nodes }: CpuState) => strainedNodes(assignment, nodes, search.settings);
  return chooseRemedies({ ...search, problem }, needsOf, bestRelief);
}

function bestRelief(state: CpuState, strained: StrainedNode, maxMoves: number): CpuRemedy | undefined {
  const { name, resource, usedShare, timeline } = strained;
  const relief =
    resource === 'cpu'
      ? `relieves CPU contention on ${name} (${formatPercent(usedShare)} in the last 5m)`
      : `frees memory on ${name} (${formatPercent(usedShare)} used)`;
  const isFull = fullResources(state.assignment, timeline.node).some((full) => full.resource === resource);
  const isShort = isFull || (resource === 'cpu' && usedShare > SHORT_SHARE);
  const problem = { ...state.assignment.problem, limits: limitsFor(purposeOf(isShort ? [resource] : [])) };
  const moves = bestExchange({ ...state, assignment: { ...state.assignment, problem } }, strained, maxMoves);
  return moves?.map((move) => {
    const makesRoom = !isRelief(move, moves, strained);
    const phrase = makesRoom ? `makes room on ${problem.nodes[move.source]?.name} for another guest` : relief;
    return { ...move, purpose: { phrase, resource, makesRoom } };
  });
}

/** Whether a move relieves the strained node. A nearly idle guest that leaves it beside a busy one only makes room. */
function isRelief(move: Move, moves: readonly Move[], { timeline, resource }: StrainedNode): boolean {
  const leaves = ({ source }: Move) => source === timeline.node;
  const isBusy = ({ use }: Move) => at(use.day, 0) >= NOTICEABLE_CPU_SHARE * timeline.capacity;
  return leaves(move) && (resource === 'memory' || isBusy(move) || !moves.filter(leaves).some(isBusy));
}
