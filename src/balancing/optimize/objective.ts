import { LEAST_CPUS } from '../overcommitment.ts';
import type { Assignment } from './assignment.ts';
import { countBroken } from './counted-rules.ts';
import { at } from './figures.ts';
import { HALF_POINTS, overfullOf } from './full-nodes.ts';
import type { CountedResource, Problem } from './problem.ts';
import { isIdle, ROUNDING, spreadOf } from './spread.ts';

/** The score of an assignment. Scores are compared field by field in this order, and lower is better. */
export interface Worth {
  /** The number of guests that must leave their node or that break required rules. */
  readonly unmet: number;
  /** How far nodes exceed `relieveAbove`, in half percentage points, rounded up. */
  readonly overfull: number;
  /** The committed GiB and CPUs above the overcommit limits. Only urgent migrations can raise this value. */
  readonly overcommitted: number;
  /**
   * How far spreads exceed the tolerance, in half percentage points, rounded up. A smaller difference is not
   * worth a migration.
   */
  readonly intolerable: number;
  /** The number of guests that break preferred rules. */
  readonly unpreferred: number;
  /** How far spreads exceed their targets, in half percentage points, rounded up. */
  readonly excess: number;
  /** The cost of the migrations, in bytes. */
  readonly cost: number;
}

/** The penalty for a spread above `Problem.ceiling`. It outweighs the sum of all spreads. */
const TOO_WIDE = 1_000_000;

export function worthOf(assignment: Assignment): Worth {
  const excess = excessOf(assignment, ({ aim }) => aim);
  return {
    unmet: assignment.unmet,
    overfull: overfullOf(assignment),
    overcommitted: overcommittedOf(assignment),
    intolerable: excess === 0 ? 0 : intolerableOf(assignment),
    unpreferred: assignment.rules.preferred.rules.reduce((sum, counted) => sum + countBroken(counted), 0),
    excess,
    cost: assignment.cost,
  };
}

export function isBetter(worth: Worth, than: Worth): boolean {
  if (worth.unmet !== than.unmet) return worth.unmet < than.unmet;
  if (worth.overfull !== than.overfull) return worth.overfull < than.overfull;
  if (worth.overcommitted !== than.overcommitted) return worth.overcommitted < than.overcommitted;
  if (worth.intolerable !== than.intolerable) return worth.intolerable < than.intolerable;
  if (worth.unpreferred !== than.unpreferred) return worth.unpreferred < than.unpreferred;
  if (worth.excess !== than.excess) return worth.excess < than.excess;
  return worth.cost < than.cost - 1;
}

/** Returns the score without its balance components. */
export function withoutBalance(worth: Worth): Worth {
  return { ...worth, intolerable: 0, excess: 0 };
}

export function isBetterWhateverItCosts(worth: Worth, than: Worth): boolean {
  return isBetter({ ...worth, cost: 0 }, { ...than, cost: 0 });
}

/** Whether an improvement may justify a plan. A plan that only balances must gain at least `minimumGain`. */
export function isWorthwhile(worth: Worth, than: Worth, { minimumGain }: Problem): boolean {
  if (!isBetterWhateverItCosts(worth, than)) return false;
  const isMore = isBetterWhateverItCosts(withoutBalance(worth), withoutBalance(than));
  // Rounding can hide up to one half point of gain for each of the two resources.
  return isMore || than.excess - worth.excess + 2 >= minimumGain * HALF_POINTS;
}

/** Whether only the cost could still be lower. */
export function isSatisfied({ unmet, overfull, overcommitted, unpreferred, excess }: Worth): boolean {
  return unmet + overfull + overcommitted + unpreferred + excess === 0;
}

const GIB = 2 ** 30;

function overcommittedOf({ problem: { counts }, claimable, claimableCpus }: Assignment): number {
  const beyond = (left: number) => Math.max(0, Math.ceil(-left - ROUNDING));
  return counts.reduce(
    (sum, counted, node) =>
      counted ? sum + beyond(at(claimable, node) / GIB) + beyond(at(claimableCpus, node) + LEAST_CPUS) : sum,
    0,
  );
}

/** Whether no node is too full and no spread exceeds its target. */
export function isWithinAims(assignment: Assignment): boolean {
  return overfullOf(assignment) === 0 && excessOf(assignment, ({ aim }) => aim) === 0;
}

/**
 * Whether no node is too full, and every spread is within the tolerance or as low as any plan could get it.
 */
export function isTolerable(assignment: Assignment): boolean {
  return overfullOf(assignment) === 0 && intolerableOf(assignment) === 0;
}

function intolerableOf(assignment: Assignment): number {
  return excessOf(assignment, ({ aim }) => Math.max(aim, assignment.problem.tolerance));
}

function excessOf(assignment: Assignment, limitOf: (resource: CountedResource) => number): number {
  const { resources, ceiling } = assignment.problem;
  if (isIdle(assignment)) return 0;
  return resources.reduce((sum, counted, resource) => {
    const spread = spreadOf(assignment, resource);
    const beyond = spread - limitOf(counted);
    if (beyond <= ROUNDING) return sum;
    const wider = spread > ceiling + ROUNDING ? TOO_WIDE : 0;
    return sum + wider + Math.ceil(beyond * HALF_POINTS - ROUNDING);
  }, 0);
}
