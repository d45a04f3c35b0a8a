import { MIN_RELIEF } from '../../load/minimum-gain.ts';
import { type Problem, slotOf } from '../problem/problem.ts';
import { EPSILON } from '../problem/spread-goals.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, currentAssignment, mustLeave } from '../state/assignment.ts';
import { countBroken } from '../state/counted-rules.ts';
import { overfullOf } from '../state/full-nodes.ts';
import { scoreOf } from '../state/objective.ts';
import { spreadOf } from '../state/spread.ts';

/** Functions that relax a problem's goals, to avoid migrations that gain little. */

/**
 * How much worse than the best result a spread may be if that saves migrations. The value is a fraction of
 * the tolerance.
 */
const RELAXATION_FRACTION = 0.1;

/**
 * Raises a resource's `targetSpread` if the plan missed it but still got within the tolerance. Returns
 * undefined if no target changes.
 *
 * Within the tolerance, marginal gains are not worth extra migrations. The original target may also be
 * unreachable, for example if the cluster has only a few large guests.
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
 * Accepts the preferred rules that are broken now. The search still keeps the others, and those that choose the
 * target of a guest that has to move.
 */
export function withoutBrokenPreferences(problem: Problem): Problem {
  const rules = currentAssignment(problem).rules.preferred.rules.map((counted) => ({
    ...counted.rule,
    restore: countBroken(counted) === 0 || counted.rule.units.some((unit) => mustLeave(problem, unit)),
  }));
  return { ...problem, rules: { ...problem.rules, preferred: { ...problem.rules.preferred, rules } } };
}

/** Accepts the CPU load that nodes have now. Their thresholds still limit what they receive. */
export function withoutCpuRelief(problem: Problem): Problem {
  const { resources, pressure, used } = problem;
  const threshold = problem.threshold.map((limit, slot) =>
    resources[slot % resources.length]?.name === 'cpu' && !pressure[slot]?.needsRelief
      ? Math.max(limit, at(used, slot))
      : limit,
  );
  return { ...problem, threshold };
}

/**
 * Marks small guests as immovable if their node would still be too full after the plan. Small guests stay
 * movable if their migrations together bring the node below its thresholds.
 *
 * @param whole The assignment after all migrations of the plan.
 */
export function withoutSlightRelief(problem: Problem, whole: Assignment): Problem {
  if (overfullOf(whole) === 0 || scoreOf(currentAssignment(problem)).intolerable > 0) return problem;
  const held = problem.held.map((value, unit) =>
    isSlightRelief(problem, whole, unit) && !mustLeave(problem, unit) ? 1 : value,
  );
  return held.some((value, unit) => value !== problem.held[unit]) ? { ...problem, held } : problem;
}

/** Whether the unit's initial node is too full after the plan, but only in resources that the unit hardly uses. */
export function isSlightRelief(problem: Problem, whole: Assignment, unit: number): boolean {
  const full = [...problem.resources.keys()].filter((resource) => {
    const slot = slotOf(problem, at(problem.origin, unit), resource);
    return at(whole.used, slot) > at(problem.threshold, slot) + EPSILON;
  });
  return full.length > 0 && full.every((resource) => usesLess(problem, unit, resource, MIN_RELIEF));
}

/** A guest is small if it uses less than these fractions of its node's capacity. */
const SMALL_GUEST = { cpu: MIN_RELIEF, memory: 0.02 };

/**
 * Marks small guests as immovable. If the load is already balanced, also raises each `targetSpread` to the
 * tolerance.
 */
export function withoutSmallGuests(problem: Problem): Problem {
  const { resources, tolerance } = problem;
  const isSmall = (unit: number) =>
    resources.every(({ name }, resource) => usesLess(problem, unit, resource, SMALL_GUEST[name]));
  const isEven = scoreOf(currentAssignment(problem)).excess === 0;
  return {
    ...problem,
    held: problem.held.map((value, unit) => (isSmall(unit) ? 1 : value)),
    resources: isEven
      ? resources.map((each) => ({ ...each, targetSpread: Math.max(each.targetSpread, tolerance) }))
      : resources,
  };
}

/** Whether the unit uses less than this fraction of its initial node's capacity. */
function usesLess(problem: Problem, unit: number, resource: number, fraction: number): boolean {
  const capacity = at(problem.capacity, slotOf(problem, at(problem.origin, unit), resource));
  return at(problem.demand, slotOf(problem, unit, resource)) < fraction * capacity;
}
