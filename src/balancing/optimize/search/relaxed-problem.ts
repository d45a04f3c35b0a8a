import type { Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, currentAssignment, mustLeave } from '../state/assignment.ts';
import { overfullOf } from '../state/full-nodes.ts';
import { scoreOf } from '../state/objective.ts';
import { EPSILON, spreadOf } from '../state/spread.ts';

/** Functions that relax a problem's goals, to avoid migrations that gain little. */

/** How far a spread may exceed the best one found to save migrations, as a fraction of the tolerance. */
const RELAXATION_FRACTION = 0.1;

/**
 * Raises each target spread that the plan missed, provided that the spread is within the tolerance. Returns
 * undefined if no target changes. Marginal gains below the tolerance are not worth a migration each, and with
 * a few large guests a target may be unreachable.
 */
export function withRelaxedTargets(problem: Problem, reached: Assignment): Problem | undefined {
  const { tolerance } = problem;
  let isMissed = false;
  const resources = problem.resources.map((resource, position) => {
    const spread = spreadOf(reached, position);
    if (spread <= resource.targetSpread + EPSILON || spread > tolerance + EPSILON) return resource;
    isMissed = true;
    return { ...resource, targetSpread: Math.min(tolerance, spread + RELAXATION_FRACTION * tolerance) };
  });
  return isMissed ? { ...problem, resources } : undefined;
}

/**
 * The minimum relief that justifies a migration off a node that stays too full, as a fraction of its
 * capacity.
 */
const MIN_RELIEF = 0.01;

/**
 * Holds small guests in place on nodes that the plan leaves too full anyway. Many small migrations are still
 * allowed if together they bring a node below its thresholds.
 *
 * @param whole The assignment after all migrations of the plan.
 */
export function withoutSlightRelief(problem: Problem, whole: Assignment): Problem {
  if (overfullOf(whole) === 0 || scoreOf(currentAssignment(problem)).intolerable > 0) return problem;
  const { origin, resources, threshold, demand, capacity } = problem;
  const count = resources.length;
  const isSlight = (unit: number) => {
    const node = at(origin, unit) * count;
    const full = [...resources.keys()].filter(
      (each) => at(whole.used, node + each) > at(threshold, node + each) + EPSILON,
    );
    return (
      full.length > 0 &&
      full.every((each) => at(demand, unit * count + each) < MIN_RELIEF * at(capacity, node + each))
    );
  };
  const held = problem.held.map((value, unit) => (isSlight(unit) && !mustLeave(problem, unit) ? 1 : value));
  return held.some((value, unit) => value !== problem.held[unit]) ? { ...problem, held } : problem;
}

/** A guest is small if it uses less than these fractions of its node. */
const SMALL_GUEST = { cpu: MIN_RELIEF, memory: 0.02 };

/** Holds small guests in place. If the load is already even, spreads may widen up to the tolerance. */
export function withoutSmallGuests(problem: Problem): Problem {
  const { origin, resources, demand, capacity, tolerance } = problem;
  const count = resources.length;
  const isSmall = (unit: number) =>
    resources.every(
      ({ name }, each) =>
        at(demand, unit * count + each) < SMALL_GUEST[name] * at(capacity, at(origin, unit) * count + each),
    );
  const isEven = scoreOf(currentAssignment(problem)).excess === 0;
  return {
    ...problem,
    held: problem.held.map((value, unit) => (isSmall(unit) ? 1 : value)),
    resources: isEven
      ? resources.map((each) => ({ ...each, targetSpread: Math.max(each.targetSpread, tolerance) }))
      : resources,
  };
}
