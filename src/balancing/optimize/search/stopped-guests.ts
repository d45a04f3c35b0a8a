import { descending, sumBy } from '../../../lib/collections.ts';
import { type Migration, reachedBy, reachedIfPossible } from '../order/migration-order.ts';
import { type Problem, slotOf } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, moveUnit, unmetChange, unpreferredChange } from '../state/assignment.ts';
import { mayMoveUnit } from '../state/may-move.ts';
import { utilizationOf } from '../state/spread.ts';

/**
 * Chooses better targets for the stopped guests that the plan migrates. Each goes to the node that would have
 * the most headroom if all stopped guests were running. The main search picks their targets arbitrarily,
 * because stopped guests use no resources.
 */
export function redistributeStoppedGuests(
  problem: Problem,
  migrations: readonly Migration[],
): readonly Migration[] {
  const mayRetarget = ({ unit, detour }: Migration) => problem.memoryBudget.stopped[unit] === true && !detour;
  if (!migrations.some(mayRetarget)) return migrations;
  const outcome: PlanOutcome = {
    actual: reachedBy(problem, migrations),
    allRunning: reachedBy({ ...problem, ...problem.withStopped }, migrations),
  };
  const largestFirst = migrations
    .filter(mayRetarget)
    .sort(descending(({ unit }) => runningSize(problem, unit)));
  const targets = new Map<number, number>();
  for (const { unit } of largestFirst) {
    const target = emptiestTarget(outcome, unit);
    moveUnit(outcome.allRunning, unit, target);
    moveUnit(outcome.actual, unit, target);
    targets.set(unit, target);
  }
  const retargeted = migrations.map((each) =>
    mayRetarget(each) ? { ...each, target: targets.get(each.unit) ?? each.target } : each,
  );
  // A target that suits the end of the plan may not be allowed at the time of its migration.
  return reachedIfPossible(problem, retargeted) === undefined ? migrations : retargeted;
}

/** Two views of the cluster after the plan. Both have each unit on the same node. */
interface PlanOutcome {
  /** Stopped guests use nothing here. This view decides which targets are allowed. */
  readonly actual: Assignment;
  /** Stopped guests count as running here. This view decides which target is best. */
  readonly allRunning: Assignment;
}

/** Returns what a unit would use if it ran, as the sum of its shares of the first node's resources. */
function runningSize(problem: Problem, unit: number): number {
  const shareOf = (resource: number) =>
    at(problem.withStopped.demand, slotOf(problem, unit, resource)) / at(problem.capacity, resource);
  return sumBy(problem.resources.keys(), shareOf);
}

/**
 * Returns the allowed node that would be least full with the unit. The planned target wins a tie. This function tries the unit
 * on each node of `allRunning`, so the caller has to move it to its target afterwards.
 */
function emptiestTarget({ actual, allRunning }: PlanOutcome, unit: number): number {
  function fullnessAfterMoveTo(node: number): number {
    moveUnit(allRunning, unit, node);
    return Math.max(...utilizationOf(allRunning, node));
  }
  const planned = at(actual.place, unit);
  let best = { node: planned, fullness: fullnessAfterMoveTo(planned) };
  for (const node of actual.problem.nodes.keys()) {
    if (node === planned) continue;
    const fullness = fullnessAfterMoveTo(node);
    if (fullness >= best.fullness) continue;
    if (isAllowedTarget(actual, unit, node)) best = { node, fullness };
  }
  return best.node;
}

/** Whether the unit may go to the node, and breaks no further required or preferred rule there. */
function isAllowedTarget(assignment: Assignment, unit: number, node: number): boolean {
  return (
    mayMoveUnit(assignment, unit, node) &&
    unmetChange(assignment, unit, node) <= 0 &&
    unpreferredChange(assignment, unit, node) <= 0
  );
}
