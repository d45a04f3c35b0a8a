import { isRestarted } from '../problem/problem.ts';
import { balancingThreshold } from '../problem/spread-goals.ts';
import { at } from '../problem/typed-arrays.ts';
import type { FoundAssignment } from '../search/best-assignment.ts';
import type { Assignment } from '../state/assignment.ts';
import { absorbsPeaks, contentionChange, migrationPrice, shortageChange } from './contention.ts';
import {
  type CpuRemedy,
  type CpuSearch,
  type CpuState,
  chooseRemedies,
  type Move,
  sequenceOf,
} from './cpu-moves.ts';
import { findLastingGaps, isHot, type LastingGap, MIN_NARROWING_FRACTION } from './lasting-gaps.ts';
import type { CpuUse } from './timeline.ts';

/** Finds migrations that narrow lasting gaps in CPU utilisation between nodes. */
export function narrowLastingGaps(search: CpuSearch): FoundAssignment | undefined {
  const threshold = balancingThreshold(search.settings, 'cpu');
  const lasting = findLastingGaps(search.timeline.nodes, threshold);
  const busyNodes = new Set(lasting.map(({ busy }) => busy.node));
  const gapsOf = ({ nodes }: CpuState) =>
    findLastingGaps(nodes, threshold).filter(({ busy }) => busyNodes.has(busy.node));
  return chooseRemedies(search, gapsOf, bestNarrowing);
}

const PURPOSES = { recent: 'resolves a CPU hot spot', day: 'evens out lasting CPU load' } as const;

function bestNarrowing({ assignment, candidatesOn }: CpuState, gap: LastingGap): CpuRemedy | undefined {
  const { problem } = assignment;
  const { busy, idle } = gap;
  const minGain = Math.max(problem.minimumGain, minGainFor(gap, problem.tolerance));
  const isTolerable = gap.size <= problem.tolerance;
  const before = gapAfter(gap, undefined);
  const purpose = { phrase: PURPOSES[gap.period], resource: 'cpu' } as const;
  let best: CpuRemedy | undefined;
  let bestScore = 0;
  for (const { unit, use } of candidatesOn(busy.node)) {
    if ((isTolerable && isRestarted(problem, unit)) || problem.saturated?.freesNoCpu[unit]) continue;
    const move = { unit, use, source: busy.node, target: idle.node };
    const surcharge = sequenceOf(assignment, [move])?.surcharge;
    if (surcharge === undefined) continue;
    const gain = before - gapAfter(gap, use);
    const justifiesFollowUp = isHot(busy) && !isTolerable && gain >= 2 * minGain;
    const score = gain / (migrationPrice(problem, unit) + surcharge);
    if (gain < minGain || score <= bestScore || (surcharge > 0 && !justifiesFollowUp)) continue;
    if (!doesNoHarm(assignment, move, gap)) continue;
    [best, bestScore] = [[{ ...move, purpose }], score];
  }
  return best;
}

/**
 * Whether the target can absorb the guests' peaks, the move prevents at least as much contention and memory
 * shortage as it causes, and the two nodes would not have been further apart over the whole day.
 */
function doesNoHarm(assignment: Assignment, { unit, use }: Move, gap: LastingGap): boolean {
  const { busy, idle } = gap;
  const harm =
    contentionChange(busy, use, -1) +
    contentionChange(idle, use, 1) +
    shortageChange(assignment, busy.node, unit, -1) +
    shortageChange(assignment, idle.node, unit, 1);
  const day = { ...gap, period: 'day' } as const;
  return harm <= 0 && absorbsPeaks(use, busy, idle) && gapAfter(day, use) <= gapAfter(day, undefined);
}

/** If the busy node is close to contention, a surge raises `minGainFor` to at most this value. */
const HOT_NODE_GAIN = 0.08;

/**
 * Returns the minimum amount by which a move must narrow the gap. Small guests do not move to offset a large
 * guest's load surge, because they would have to move back when the surge ends.
 */
function minGainFor({ busy, period }: LastingGap, tolerance: number): number {
  const halfSurge = period === 'day' ? 0 : busy.surge / busy.capacity / 2;
  return Math.max(
    MIN_NARROWING_FRACTION * tolerance,
    isHot(busy) ? Math.min(halfSurge, HOT_NODE_GAIN) : halfSurge,
  );
}

/**
 * Returns the gap after a move of guests with the CPU usage `use`. The gap is measured as a root mean square
 * over time, which favours moving guests with steady load.
 */
function gapAfter({ busy, idle, period }: LastingGap, use: CpuUse | undefined): number {
  const [high, low, moved] = [busy[period], idle[period], use?.[period]];
  let squares = 0;
  for (let age = 0; age < high.length; age += 1) {
    const cpus = moved?.[age] ?? 0;
    squares += ((at(high, age) - cpus) / busy.capacity - (at(low, age) + cpus) / idle.capacity) ** 2;
  }
  return Math.sqrt(squares / high.length);
}
