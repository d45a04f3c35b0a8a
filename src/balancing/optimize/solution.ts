import { describeSlightGain, isBelowMinimumGain } from '../load/minimum-gain.ts';
import type { BalanceSettings, FullNode } from '../model/plan.ts';
import { HARMLESS_LOAD } from '../model/thresholds.ts';
import { type CpuAssessment, withPeaks } from './cpu/cpu-assessment.ts';
import { MIN_NARROWING_FRACTION } from './cpu/lasting-gaps.ts';
import { narrowLastingGaps } from './cpu/narrowing.ts';
import { relieveStrain, strainedNodes } from './cpu/relief.ts';
import type { Timeline } from './cpu/timeline.ts';
import type { Problem } from './problem/problem.ts';
import { at } from './problem/typed-arrays.ts';
import { type FoundAssignment, findBestAssignment } from './search/best-assignment.ts';
import {
  withoutCpuRelief,
  withoutSlightRelief,
  withoutSmallGuests,
  withRelaxedTargets,
} from './search/relaxed-problem.ts';
import { URGENT_EXCEPTIONS } from './search/urgent-exceptions.ts';
import { currentAssignment } from './state/assignment.ts';
import { type AnnealingEffort, type Deadlines, deadlinesOf, type TimeCheck } from './state/deadlines.ts';
import { isOverfilledInSum, leavesHeadroom, overfullOf } from './state/full-nodes.ts';
import { isBetterIgnoringCost, isSatisfied, scoreOf, withoutBalance } from './state/objective.ts';
import { busiestCpuShare, ignoresSpreads, pursuedImbalance, withSmallestSizes } from './state/spread.ts';

/** The migrations of a plan, and the problem that they solve. */
export interface Solution {
  readonly problem: Problem;
  /** The search result, or undefined if no migration is worth making. */
  readonly found: FoundAssignment | undefined;
  /** The strained nodes that the plan relieves. Only set if the plan has no other purpose. */
  readonly relieved?: readonly FullNode[];
  /** Explains why the plan is empty. Only set if the best migrations gain less than `minimumGain`. */
  readonly slightGain?: string;
}

export interface SolveOptions {
  /**
   * Builds the input of the search. Strict mode has tighter overcommit limits (see `measureOvercommitment`).
   */
  readonly createProblem: (isStrictMode: boolean) => Problem;
  readonly settings: BalanceSettings;
  readonly cpu: CpuAssessment | undefined;
  /** Whether a single guest makes the CPU spread. */
  readonly hasBusyGuest: boolean;
  readonly isTimeUp: TimeCheck;
  readonly effort: AnnealingEffort;
}

/**
 * Finds the migrations for the most urgent goal. With steady CPU load, one search covers all goals. With
 * bursty CPU load, the goals are tried in this order:
 *
 * 1. Fix rule violations, drain nodes and relieve memory shortages.
 * 2. Relieve CPU contention and tight memory, where that pays off.
 * 3. Balance memory utilisation.
 * 4. Reduce long-lasting differences in CPU load between nodes.
 */
export function solve(options: SolveOptions): Solution {
  const { createProblem, settings, cpu, isTimeUp } = options;
  if (cpu === undefined) return search(options);
  const { timeline, isSteady, isLasting } = cpu;
  const present = currentAssignment(createProblem(true));
  const relieve = (): Solution | undefined => {
    const strained = strainedNodes(present, timeline.nodes, settings);
    if (strained.length === 0) return undefined;
    const problem = createProblem(false);
    const found = relieveStrain({ problem, timeline, settings, isTimeUp });
    const relieved = strained.flatMap(({ timeline: { node }, ...full }) =>
      found?.migrations.some(({ source }) => source === node) ? [full] : [],
    );
    return found && { problem, found, relieved };
  };
  const narrow = (): Solution | undefined => {
    if (!isLasting || ignoresSpreads(present)) return undefined;
    const problem = createProblem(false);
    const found = narrowLastingGaps({ problem, timeline, settings, isTimeUp });
    return found && { problem, found };
  };
  // If `contentionThreshold` is set, only `relieve` handles CPU overload, even above `relieveAbove`.
  const others = settings.contentionThreshold === undefined ? options : adjusted(options, withoutCpuRelief);
  const remaining = currentAssignment(others.createProblem(true));
  const isUrgent = remaining.unmet > 0 || overfullOf(remaining) > 0;
  const searchOthers = (): Solution => {
    if (isSatisfied(scoreOf(remaining))) return { problem: present.problem, found: undefined };
    return isSteady || isUrgent ? search(others) : searchWithBurstyLoad(others, timeline);
  };
  const relievesFirst = !isSteady && !isUrgent;
  const relief = relievesFirst ? relieve() : undefined;
  if (relief) return relief;
  const rest = searchOthers();
  const isSlight = hardlyNarrowsCpu(rest, options);
  const searched = { ...rest, problem: { ...rest.problem, threshold: present.problem.threshold } };
  if (searched.found && !isSlight) {
    // A plan that `maxMigrations` cuts short may leave a contended node to its later part.
    const { isWhole, reached } = searched.found;
    const staysContended = busiestCpuShare(reached) > (settings.contentionThreshold ?? 1);
    const delaysRelief = isSteady && !isUrgent && !isWhole && staysContended;
    return (delaysRelief ? relieve() : undefined) ?? searched;
  }
  // A part of a plan that gains too little may still be worth its migrations.
  const narrows = !isSteady || isSlight;
  const other = (relievesFirst ? undefined : relieve()) ?? (narrows ? narrow() : undefined);
  return other ?? { ...searched, found: undefined };
}

/** Returns the options with a change to the problem, in both modes. */
function adjusted(options: SolveOptions, change: (problem: Problem) => Problem): SolveOptions {
  return { ...options, createProblem: (isStrictMode) => change(options.createProblem(isStrictMode)) };
}

/**
 * Whether all that a plan achieves is to take a few points off a CPU spread that stays above the tolerance. If one guest
 * makes that spread and no node is short of CPU, each migration has to gain those points, as it must under bursty load.
 */
function hardlyNarrowsCpu(solution: Solution, { hasBusyGuest }: SolveOptions): boolean {
  const gain = gainInBalance(solution);
  if (gain === undefined || solution.found === undefined) return false;
  const { problem, place } = solution.found.whole;
  const isHarmless = hasBusyGuest && busiestCpuShare(currentAssignment(problem)) <= HARMLESS_LOAD;
  const count = isHarmless ? place.filter((node, unit) => node !== at(problem.origin, unit)).length : 1;
  const { value: before = 0, resources, tolerance } = gain.before;
  const { value: after = 0 } = gain.after;
  return (
    resources.every(({ name, spread }) => name === 'cpu' || spread <= tolerance) &&
    after > tolerance &&
    before - after < Math.max(1, count) * MIN_NARROWING_FRACTION * tolerance
  );
}

/**
 * Returns the imbalance before and after a complete plan, if balance is the plan's only benefit. If the sizes of VMs are
 * known only within bounds, the bound that gains less counts, because the search favours moves that an error flatters.
 */
function gainInBalance({ problem, found }: Solution) {
  if (found === undefined || found.isPartial) return undefined;
  const present = currentAssignment(problem);
  if (isBetterIgnoringCost(withoutBalance(scoreOf(found.whole)), withoutBalance(scoreOf(present))))
    return undefined;
  const ifLargest = pursuedImbalance(found.whole);
  const ifSmallest = pursuedImbalance(withSmallestSizes(found.whole));
  const assumesSmallest = (ifSmallest.value ?? 0) > (ifLargest.value ?? 0);
  return {
    before: pursuedImbalance(present),
    after: assumesSmallest ? ifSmallest : ifLargest,
    assumesSmallest,
  };
}

/**
 * Searches for migrations in a cluster with bursty CPU load. Small guests move only if moving the larger ones
 * is not enough. Fine-tuning the balance is pointless, because the next migration that relieves CPU
 * contention would undo it.
 */
function searchWithBurstyLoad(options: SolveOptions, timeline: Timeline): Solution {
  const bursty = adjusted(options, (problem) => withPeaks(problem, timeline));
  const coarse = search(adjusted(bursty, withoutSmallGuests));
  if (coarse.found) return coarse;
  const { intolerable, unpreferred } = scoreOf(currentAssignment(coarse.problem));
  return intolerable + unpreferred === 0 ? coarse : search(bursty);
}

/**
 * The fraction of the planning timeout that is spent searching with strict overcommit limits. If that search
 * finds no solution, the remaining time is spent searching with the normal limits.
 */
const STRICT_TIME_FRACTION = 0.6;
/**
 * The search that keeps headroom replaces all earlier results, so its deadline is later than theirs. Without time of its
 * own, it would return its first move as a partial plan, which need not reach `minimumGain`.
 */
const HEADROOM_TIME_FRACTION = 1.15;

function search({ createProblem, settings, isTimeUp, effort }: SolveOptions): Solution {
  const attempt = (problem: Problem, timeFraction = 1): Solution => {
    const deadlines = deadlinesOf((fraction = 1) => isTimeUp(Math.min(1, fraction * timeFraction)), effort);
    return { problem, found: findPlan(problem, settings, deadlines) };
  };
  const { isStopped } = deadlinesOf(isTimeUp);
  const initial = createProblem(true);
  const strict = attempt(initial, initial.isStrict ? STRICT_TIME_FRACTION : 1);
  const reached = strict.found?.whole ?? currentAssignment(strict.problem);
  // Looser overcommit limits cannot help if the memory in use is too much.
  const isEnough = isSatisfied(scoreOf(reached)) || (reached.unmet === 0 && isOverfilledInSum(reached));
  // If the retry times out, keep the result of the earlier search.
  const retry = (earlier: Solution, problem: () => Problem): Solution => {
    if (earlier.found && isStopped()) return earlier;
    const later = attempt(problem());
    return earlier.found && isStopped() && later.found?.isPartial !== false ? earlier : later;
  };
  const first = isEnough || !strict.problem.isStrict ? strict : retry(strict, () => createProblem(false));
  const relaxedProblem = first.found ? withoutSlightRelief(first.problem, first.found.whole) : first.problem;
  const best = relaxedProblem === first.problem ? first : retry(first, () => relaxedProblem);
  const roomy = fillsMemory(best)
    ? attempt({ ...best.problem, keepsHeadroom: true }, HEADROOM_TIME_FRACTION)
    : best;
  return withoutSlightGain(withExceptions(roomy, retry), settings);
}

/**
 * Searches again with each exception that an unmet urgent goal may need. Such a search does not balance, so that it
 * uses the exception for nothing else. It counts only if it does more for those goals.
 */
function withExceptions(
  solution: Solution,
  retry: (earlier: Solution, problem: () => Problem) => Solution,
): Solution {
  const { problem } = solution;
  return URGENT_EXCEPTIONS.reduce((best, exceptionFor) => {
    const end = best.found?.whole ?? currentAssignment(problem);
    const urgent = exceptionFor(problem, end);
    const found = urgent && retry(best, () => urgent).found;
    if (found === undefined) return best;
    // The result is judged and reported by the goals of the whole plan.
    const [reached, whole] = [
      { ...found.reached, problem },
      { ...found.whole, problem },
    ];
    const helps = (whole.unmet - end.unmet || overfullOf(whole) - overfullOf(end)) < 0;
    return helps ? { problem, found: { ...found, reached, whole } } : best;
  }, solution);
}

/**
 * Whether a plan that serves no rule and no drain leaves a node nearly out of memory, in the end or where
 * `maxMigrations` cuts it off.
 */
function fillsMemory({ problem, found }: Solution): boolean {
  if (found === undefined || found.whole.unmet < currentAssignment(problem).unmet) return false;
  const steps = found.migrations.filter(({ detour }) => !detour);
  return [found.reached, found.whole].some(({ free }) =>
    steps.some((step) => !leavesHeadroom(problem, step, at(free, step.target))),
  );
}

/**
 * Finds the best assignment of guests to nodes. If even that assignment does not reach `targetSpread`,
 * searches again with a higher `targetSpread`, which may need fewer migrations.
 */
function findPlan(
  problem: Problem,
  { maxMigrations }: BalanceSettings,
  deadlines: Deadlines,
): FoundAssignment | undefined {
  const find = (wanted: Problem) => findBestAssignment(wanted, deadlines, maxMigrations);
  const closest = find(problem);
  if (closest === undefined || closest.isPartial) return closest;
  const worthwhile = withRelaxedTargets(problem, closest.whole);
  if (worthwhile === undefined) return closest;
  if (isSatisfied(scoreOf(currentAssignment(worthwhile)))) return undefined;
  const cheaper = deadlines.isStopped() ? undefined : find(worthwhile);
  return cheaper === undefined || cheaper.isPartial ? closest : cheaper;
}

/** Drops the migrations if their only benefit is to lower the imbalance by less than `minimumGain`. */
function withoutSlightGain(solution: Solution, { minimumGain }: BalanceSettings): Solution {
  const gain = gainInBalance(solution);
  if (gain === undefined || !isBelowMinimumGain(gain.before, gain.after, minimumGain)) return solution;
  const dropped = { ...solution, found: undefined };
  if (solution.found?.migrations.length === 0) return dropped;
  const caveat = gain.assumesSmallest ? ', if its VMs use less memory than estimated' : '';
  return { ...dropped, slightGain: `${describeSlightGain(gain.before, gain.after, minimumGain)}${caveat}` };
}
