import { exceeds } from '../../constraints/budget.ts';
import { type CustomLimit, limitsThatHold, type TargetLimit } from '../../constraints/target-limits.ts';
import { hasDiskSpace } from '../problem/copied-disks.ts';
import { neededOn, type Problem, spentOn, takenOn } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, leastFreeBytes, mustLeave, unmetChange, unpreferredChange } from './assignment.ts';
import { brokenChange, keepsApart, rulesOf } from './counted-rules.ts';
import { isFromFullNode, leavesHeadroom, memoryShare, staysWithinThresholds } from './full-nodes.ts';

/** The rounding tolerance for memory amounts, which accumulate floating-point errors. */
const SLACK_BYTES = 1;
/** The limits that a unit of a full node may exceed in every search, whichever resource that node lacks. */
const RELIEF_EXCEPTIONS = limitsThatHold('IfPossible', 'CpuRelief');

/** How the search keeps each limit that is no budget. `isRoomy` or `isSuitable` has to ask for each of them. */
const KEEPS_LIMIT: Readonly<
  Record<CustomLimit, (assignment: Assignment, unit: number, target: number) => boolean>
> = {
  Headroom: keepsHeadroom,
  Saturation: avoidsSaturation,
  Cpu: staysWithinThresholds,
};

/**
 * Whether the search may assign a unit to the target node. Affinity rules are not checked here. `mayMigrate`
 * checks them later, when the migrations are ordered.
 */
export function mayMoveUnit(assignment: Assignment, unit: number, target: number): boolean {
  const { problem, free, place } = assignment;
  if (target === at(problem.origin, unit)) {
    if (at(place, unit) === target) return true;
    // A unit may return to its initial node even if that node was already short of memory, provided that the
    // shortage does not grow.
    const freeBytes = at(free, target) - takenOn(problem, unit, target);
    return (
      !mustLeave(problem, unit) &&
      freeBytes >= leastFreeBytes(assignment, target) - SLACK_BYTES &&
      // Other units may have arrived meanwhile, and relied on the memory that this unit had freed.
      (!problem.keepsHeadroom ||
        leavesHeadroom(problem, { source: target, target }, freeBytes + SLACK_BYTES)) &&
      leavesRoom(assignment, unit, target) &&
      keepsSeparations(assignment, unit, target)
    );
  }
  if (!fits(assignment, unit, target)) return false;
  if (isSuitable(assignment, unit, target)) return true;
  // An urgent move may violate the soft constraints, but only if no node satisfies them.
  return mayBeUnsuitable(assignment, unit, target) && !hasSuitableTarget(assignment, unit);
}

/** Whether the unit may be on the target, ignoring free memory. */
export function isAllowedIgnoringMemory(assignment: Assignment, unit: number, target: number): boolean {
  const { problem, place } = assignment;
  if (!keepsSeparations(assignment, unit, target)) return false;
  if (target === at(problem.origin, unit)) return !mustLeave(problem, unit);
  return (
    problem.allowedTargets.allows(unit, target) &&
    keepsControlPlanesApart(assignment, unit, target) &&
    hasDiskSpace(problem.copiedDisks, place, unit, target)
  );
}

/** Whether the unit meets the hard constraints on the target node. */
function fits(assignment: Assignment, unit: number, target: number): boolean {
  const { problem, place } = assignment;
  return (
    hasFreeMemory(assignment, unit, target) &&
    (isRoomy(assignment, unit, target) || isNecessary(assignment, unit, target)) &&
    problem.allowedTargets.allows(unit, target) &&
    keepsSeparations(assignment, unit, target) &&
    keepsControlPlanesApart(assignment, unit, target) &&
    hasDiskSpace(problem.copiedDisks, place, unit, target)
  );
}

/** Whether the target is not too full with the unit. */
function isRoomy(assignment: Assignment, unit: number, target: number): boolean {
  return KEEPS_LIMIT.Cpu(assignment, unit, target) && KEEPS_LIMIT.Headroom(assignment, unit, target);
}

function keepsHeadroom({ problem, free }: Assignment, unit: number, target: number): boolean {
  const { memoryCeiling, memoryBudget } = problem;
  if (
    memoryCeiling !== undefined &&
    memoryShare(problem, target, at(free, target) - at(memoryBudget.demand, unit)) > memoryCeiling
  )
    return false;
  if (!problem.keepsHeadroom) return true;
  const freeBytes = at(free, target) - at(memoryBudget.taken, unit);
  return leavesHeadroom(problem, { source: at(problem.origin, unit), target }, freeBytes);
}

/** Whether the unit meets the soft constraints on the target. Only urgent migrations may ignore them. */
function isSuitable(assignment: Assignment, unit: number, target: number): boolean {
  return (
    isWelcome(assignment, unit, target) &&
    leavesRoom(assignment, unit, target) &&
    KEEPS_LIMIT.Saturation(assignment, unit, target)
  );
}

/** Whether the move may ignore the soft constraints. For a full node, the problem decides on room and saturations. */
function mayBeUnsuitable(assignment: Assignment, unit: number, target: number): boolean {
  return (
    isNecessary(assignment, unit, target) ||
    (isFromFullNode(assignment, unit) &&
      leavesRoom(assignment, unit, target, RELIEF_EXCEPTIONS) &&
      KEEPS_LIMIT.Saturation(assignment, unit, target))
  );
}

function avoidsSaturation({ problem, place }: Assignment, unit: number, target: number): boolean {
  return problem.allowsSaturatedTargets === true || !problem.saturated?.rejects(unit, target, place);
}

/** Whether the target stays within the budgets of the problem's limits with the unit on it. */
function leavesRoom(
  { problem, room, place }: Assignment,
  unit: number,
  target: number,
  exceptions?: readonly TargetLimit[],
): boolean {
  return problem.budgets.every((budget, position) => {
    const amount = spentOn(problem, budget, unit, target);
    const left = (room[position]?.[target] ?? 0) + (at(place, unit) === target ? amount : 0);
    return (
      !exceeds(amount, left) || !problem.limits.includes(budget.limit) || exceptions?.includes(budget.limit)
    );
  });
}

/** Whether the unit meets the soft constraints that do not depend on what else the target runs. */
function isWelcome(assignment: Assignment, unit: number, target: number): boolean {
  const { problem } = assignment;
  if (problem.isLastResort[unit] === true) return false;
  return !isAvoided(problem, unit, target) || unpreferredChange(assignment, unit, target) < 0;
}

/** Whether the unit has left the target recently, or the target cannot absorb the unit's CPU peaks. */
export function isAvoided({ left, absorbsPeaks }: Problem, unit: number, target: number): boolean {
  return left[unit]?.includes(target) === true || absorbsPeaks?.(unit, target) === false;
}

/** Whether a rule or a drain requires the move, as opposed to load balancing alone. */
function isNecessary(assignment: Assignment, unit: number, target: number): boolean {
  return mustLeave(assignment.problem, unit) || unmetChange(assignment, unit, target) < 0;
}

/** Whether the unit moves for one of the `URGENT_GOALS`. */
function isUrgentMove(assignment: Assignment, unit: number, target: number): boolean {
  return isFromFullNode(assignment, unit) || isNecessary(assignment, unit, target);
}

function hasSuitableTarget(assignment: Assignment, unit: number): boolean {
  const { problem, place } = assignment;
  const [home, here] = [at(problem.origin, unit), at(place, unit)];
  return problem.mayReceive.some(
    (_, node) =>
      node !== home && isSuitable(assignment, unit, node) && (node === here || fits(assignment, unit, node)),
  );
}

/**
 * Whether the unit can migrate to the target next, without violating a rule. `reached` is the assignment
 * after the plan's earlier migrations.
 */
export function mayMigrate(reached: Assignment, unit: number, target: number): boolean {
  return (
    fits(reached, unit, target) &&
    (isSuitable(reached, unit, target) || mayBeUnsuitable(reached, unit, target)) &&
    reached.problem.allowedTargets.allowsFrom(unit, at(reached.place, unit), target) &&
    keepsControlPlanesApart(reached, unit, target, at(reached.place, unit)) &&
    keepsAffinities(reached, unit, target)
  );
}

/** Whether the unit could migrate to the target once other guests have made room there. */
export function mayMigrateGivenRoom(reached: Assignment, unit: number, target: number): boolean {
  return (
    isAllowedIgnoringMemory(reached, unit, target) &&
    (isWelcome(reached, unit, target) || isUrgentMove(reached, unit, target)) &&
    keepsAffinities(reached, unit, target)
  );
}

/** Whether the node has enough memory for the unit. Stopped guests need none, so they always fit. */
function hasFreeMemory({ problem, free, hidden }: Assignment, unit: number, target: number): boolean {
  const demand = neededOn(problem, hidden, unit, target);
  return at(free, target) >= demand || (demand === 0 && problem.memoryBudget.stopped[unit] === true);
}

/** Whether all required anti-affinity and Spread rules allow the unit on the target. */
function keepsSeparations({ rules, place }: Assignment, unit: number, target: number): boolean {
  return keepsApart(rules.separations, unit, at(place, unit), target);
}

/** Whether the unit concentrates no control plane on the target, or does so for a drain or a rule. */
function keepsControlPlanesApart(
  assignment: Assignment,
  unit: number,
  target: number,
  source = at(assignment.problem.origin, unit),
): boolean {
  return (
    !assignment.problem.allowedTargets.joinsControlPlane(unit, source, target, assignment.place) ||
    isNecessary(assignment, unit, target) ||
    unpreferredChange(assignment, unit, target) < 0
  );
}

/** Whether the unit can move without adding a violation to any required Affinity rule. */
function keepsAffinities(assignment: Assignment, unit: number, target: number): boolean {
  const source = at(assignment.place, unit);
  return rulesOf(assignment.rules.affinities, unit).every(
    (rule) => brokenChange(rule, unit, source, target) <= 0,
  );
}
