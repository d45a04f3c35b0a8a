import { descending, sumBy } from '../../../lib/collections.ts';
import { type Migration, reachedBy, reachedIfPossible } from '../order/migration-order.ts';
import { type Problem, slotOf } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { moveUnit, unmetChange, unpreferredChange } from '../state/assignment.ts';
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
  const isFree = ({ unit, detour }: Migration) => problem.memoryBudget.stopped[unit] === true && !detour;
  if (!migrations.some(isFree)) return migrations;
  const reached = reachedBy(problem, migrations);
  const later = reachedBy({ ...problem, ...problem.withStopped }, migrations);
  const fullnessOn = (node: number, unit: number) => {
    moveUnit(later, unit, node);
    return Math.max(...utilizationOf(later, node));
  };
  const sizeOf = ({ unit }: Migration) =>
    sumBy(
      problem.resources.keys(),
      (each) => at(problem.withStopped.demand, slotOf(problem, unit, each)) / at(problem.capacity, each),
    );
  const targets = new Map<number, number>();
  for (const { unit } of migrations.filter(isFree).sort(descending(sizeOf))) {
    const here = at(reached.place, unit);
    let [best, minFullness] = [here, fullnessOn(here, unit)];
    for (const node of problem.nodes.keys()) {
      const fullness = node === here ? minFullness : fullnessOn(node, unit);
      if (fullness >= minFullness || !mayMoveUnit(reached, unit, node)) continue;
      if (unmetChange(reached, unit, node) > 0 || unpreferredChange(reached, unit, node) > 0) continue;
      [best, minFullness] = [node, fullness];
    }
    moveUnit(later, unit, best);
    moveUnit(reached, unit, best);
    targets.set(unit, best);
  }
  const changed = migrations.map((each) =>
    isFree(each) ? { ...each, target: targets.get(each.unit) ?? each.target } : each,
  );
  return reachedIfPossible(problem, changed) === undefined ? migrations : changed;
}
