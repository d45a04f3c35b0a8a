import { formatPercent } from '../../../lib/percent.ts';
import { pursues } from '../../model/goals.ts';
import type { BalanceSettings, FullNode } from '../../model/plan.ts';
import type { Migration } from '../order/migration-order.ts';
import type { Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import type { FoundAssignment } from '../search/best-assignment.ts';
import { isRestarted } from '../search/needless-restarts.ts';
import { type Assignment, currentAssignment, moveUnit, unpreferredChange } from '../state/assignment.ts';
import { mayMigrate } from '../state/may-move.ts';
import type { TimeCheck } from '../state/search-context.ts';
import { spreadOf, utilizationOf } from '../state/spread.ts';
import { absorbsPeaks, contentionChange, FOLLOW_UP_PRICE, migrationPrice } from './contention.ts';
import { findLastingGaps, isHot, type LastingGap } from './lasting-gaps.ts';
import { type CpuUse, latestLoad, type NodeTimeline, type Timeline, withUse } from './timeline.ts';

/**
 * Chooses migrations for a cluster with bursty CPU load, one at a time. Each candidate is rated by replaying
 * the CPU history as if the guest had run on the target node.
 */

export interface CpuSearch {
  readonly problem: Problem;
  readonly timeline: Timeline;
  readonly settings: BalanceSettings;
  readonly isTimeUp: TimeCheck;
}

/** The cluster after the migrations that were chosen so far. */
interface State {
  readonly assignment: Assignment;
  readonly timeline: Timeline;
}

interface Candidate {
  readonly unit: number;
  readonly use: CpuUse;
}

interface Move extends Candidate {
  readonly source: NodeTimeline;
  readonly target: NodeTimeline;
  readonly score: number;
  readonly purpose: string;
}

/**
 * Returns the contended nodes, busiest first. A node is contended if its CPU utilisation exceeded
 * `contentionThreshold` in the last five-minute interval.
 */
export function contendedNodes({ nodes }: Timeline, settings: BalanceSettings): readonly NodeTimeline[] {
  const { contentionThreshold } = settings;
  if (contentionThreshold === undefined || !pursues(settings, 'Relief')) return [];
  return nodes
    .filter((node) => latestLoad(node) > contentionThreshold)
    .sort((left, right) => latestLoad(right) - latestLoad(left));
}

/**
 * Finds migrations that relieve contended nodes. The contention that each migration prevents must outweigh
 * its `migrationPrice`.
 */
export function relieveContention(search: CpuSearch): (FoundAssignment & Relieved) | undefined {
  const { problem, timeline, settings } = search;
  const found = chooseMoves(search, (state) => contendedNodes(state.timeline, settings), bestRelief);
  if (found === undefined) return undefined;
  const nameOf = (node: number) => problem.nodes[node]?.name ?? '';
  return {
    ...found,
    relieved: contendedNodes(timeline, settings)
      .filter(({ node }) => found.migrations.some(({ source }) => source === node))
      .map((each) => ({
        name: nameOf(each.node),
        resource: 'cpu',
        usedShare: Math.min(1, latestLoad(each)),
        relieveAbove: settings.contentionThreshold ?? 1,
        isContended: true,
      })),
  };
}

interface Relieved {
  readonly relieved: readonly FullNode[];
}

/** Finds migrations that narrow lasting gaps in CPU utilisation between nodes, aiming for `targetSpread`. */
export function narrowLastingGaps(search: CpuSearch): FoundAssignment | undefined {
  const { targetSpread, tolerance, continues } = search.settings;
  const threshold = continues ? targetSpread : tolerance;
  const lasting = findLastingGaps(search.timeline.nodes, threshold);
  const busyNodes = new Set(lasting.map(({ busy }) => busy.node));
  const gapsOf = ({ timeline }: State) =>
    findLastingGaps(timeline.nodes, targetSpread).filter(({ busy }) => busyNodes.has(busy.node));
  return chooseMoves(search, gapsOf, bestNarrowing);
}

/**
 * Chooses moves one at a time. `needsOf` lists what should be fixed: contended nodes, or load gaps between
 * nodes. Each step makes the best move for the first entry that can be improved.
 */
function chooseMoves<Need>(
  { problem, timeline, settings, isTimeUp }: CpuSearch,
  needsOf: (state: State) => readonly Need[],
  bestMoveFor: (state: State, need: Need) => Move | undefined,
): FoundAssignment | undefined {
  const assignment = currentAssignment(problem);
  const migrations: Migration[] = [];
  let state: State = { assignment, timeline };
  const nextMove = () => {
    for (const need of needsOf(state)) {
      const move = bestMoveFor(state, need);
      if (move !== undefined || isTimeUp()) return move;
    }
    return undefined;
  };
  let move = nextMove();
  while (move !== undefined && migrations.length < settings.maxMigrations) {
    const { unit, use, source, target, purpose } = move;
    migrations.push({ unit, source: source.node, target: target.node, detour: false, purpose });
    moveUnit(assignment, unit, target.node);
    if (isTimeUp()) break;
    const nodes = state.timeline.nodes.map((node) =>
      node === source || node === target ? withUse(node, use, node === target ? 1 : -1) : node,
    );
    state = { assignment, timeline: { ...timeline, nodes } };
    move = nextMove();
  }
  if (migrations.length === 0) return undefined;
  return {
    migrations,
    reached: assignment,
    whole: assignment,
    isWhole: move === undefined,
    isPartial: false,
  };
}

function bestRelief(state: State, source: NodeTimeline): Move | undefined {
  const { assignment, timeline } = state;
  const purpose = `relieves CPU contention on ${assignment.problem.nodes[source.node]?.name} (${formatPercent(Math.min(1, latestLoad(source)))} in the last 5m)`;
  // Sort the targets by peak load, so that the lowest peak wins if several targets have the same score.
  const targets = timeline.nodes
    .filter((node) => node !== source)
    .map((node) => ({ node, peak: Math.max(...node.day) / node.capacity }))
    .sort((left, right) => left.peak - right.peak);
  let best: Move | undefined;
  for (const candidate of candidatesOn(state, source)) {
    const { unit, use } = candidate;
    const benefit = -contentionChange(source, use, -1) - migrationPrice(assignment.problem, unit);
    for (const { node: target } of targets) {
      if (benefit <= (best?.score ?? 0)) break;
      if (latestLoad(target) + at(use.day, 0) / target.capacity >= latestLoad(source)) continue;
      const score = benefit - contentionChange(target, use, 1) - surcharge(assignment, unit, target.node);
      if (score > (best?.score ?? 0)) best = { ...candidate, source, target, score, purpose };
    }
  }
  return best;
}

const PURPOSES = { recent: 'resolves a CPU hot spot', day: 'evens out lasting CPU load' } as const;

function bestNarrowing(state: State, gap: LastingGap): Move | undefined {
  const { assignment } = state;
  const { problem } = assignment;
  const { busy: source, idle: target } = gap;
  const minGain = Math.max(problem.minimumGain, minGainFor(gap));
  const isTolerable = gap.size <= problem.tolerance;
  let best: Move | undefined;
  for (const candidate of candidatesOn(state, source)) {
    const { unit, use } = candidate;
    if (isTolerable && isRestarted(problem, unit)) continue;
    const gain = narrowingBy(use, gap);
    if (gain < minGain || !absorbsPeaks(use, source, target)) continue;
    const extra = surcharge(assignment, unit, target.node);
    const score = gain / (migrationPrice(problem, unit) + extra);
    const justifiesFollowUp = !isTolerable && gain >= 2 * minGain;
    if (score <= (best?.score ?? 0) || (extra > 0 && !justifiesFollowUp)) continue;
    best = { ...candidate, source, target, score, purpose: PURPOSES[gap.period] };
  }
  return best;
}

/** If the busy node is close to contention, `minGainFor` returns at most this value. */
const HOT_NODE_GAIN = 0.08;

/**
 * Returns the minimum amount by which a move must narrow the gap. The minimum keeps small guests from moving
 * to offset a large guest's load surge, because they would have to move back when the surge ends.
 */
function minGainFor({ busy, period }: LastingGap): number {
  if (period === 'day') return 0;
  const halfSurge = busy.surge / busy.capacity / 2;
  return isHot(busy) ? Math.min(halfSurge, HOT_NODE_GAIN) : halfSurge;
}

/**
 * Returns by how much a move narrows the gap. The gap is measured as a root mean square over time, which
 * favours moving guests with steady load.
 */
function narrowingBy(use: CpuUse, { busy, idle, period }: LastingGap): number {
  const gapWith = (moved: 0 | 1) => {
    const squares = use[period].reduce((sum, cpus, age) => {
      const high = (at(busy[period], age) - moved * cpus) / busy.capacity;
      return sum + (high - (at(idle[period], age) + moved * cpus) / idle.capacity) ** 2;
    }, 0);
    return Math.sqrt(squares / use[period].length);
  };
  return gapWith(0) - gapWith(1);
}

/** Returns the node's units (groups of guests that migrate together) that the plan has not moved yet. */
function candidatesOn({ assignment, timeline }: State, { node }: NodeTimeline): readonly Candidate[] {
  const { problem, place } = assignment;
  return problem.units.flatMap((moved, unit) =>
    at(place, unit) === node && at(problem.origin, unit) === node
      ? [{ unit, use: timeline.useOf(moved) }]
      : [],
  );
}

/**
 * A migration for CPU load may raise the target's memory utilisation up to this value, or up to the source's
 * memory utilisation before the migration, whichever is higher.
 */
const MAX_TARGET_MEMORY = 0.85;

/**
 * Returns the extra price of migrating to this particular target:
 *
 * - Infinity if the target is not allowed.
 * - `FOLLOW_UP_PRICE` if further migrations would be needed to rebalance memory.
 * - 0 otherwise.
 */
function surcharge(assignment: Assignment, unit: number, target: number): number {
  const isAllowed = mayMigrate(assignment, unit, target) && unpreferredChange(assignment, unit, target) <= 0;
  if (!isAllowed) return Number.POSITIVE_INFINITY;
  const { problem, place } = assignment;
  const memory = problem.resources.findIndex(({ name }) => name === 'memory');
  if (memory === -1) return 0;
  const measure = (node: number) => ({
    used: utilizationOf(assignment, node)[memory] ?? 0,
    spread: spreadOf(assignment, memory),
  });
  const source = at(place, unit);
  const before = measure(source);
  moveUnit(assignment, unit, target);
  const after = measure(target);
  moveUnit(assignment, unit, source);
  if (after.used > Math.max(MAX_TARGET_MEMORY, before.used)) return Number.POSITIVE_INFINITY;
  return after.spread > Math.max(problem.tolerance, before.spread) ? FOLLOW_UP_PRICE : 0;
}
