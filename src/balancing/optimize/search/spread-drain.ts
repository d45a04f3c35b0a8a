import { type Migration, reachedBy, reachedIfPossible } from '../order/migration-order.ts';
import type { Problem } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, mustLeave } from '../state/assignment.ts';
import type { Deadlines } from '../state/deadlines.ts';
import { findLoadGoal } from '../state/load-goal.ts';
import { isBetterIgnoringCost, scoreOf } from '../state/objective.ts';
import { EPSILON, ignoresSpreads } from '../state/spread.ts';

/**
 * Chooses the targets of a drain so that the other nodes end up as even as possible. This is needed only if
 * the search ignores spreads, because all targets then have the same score. The same guests migrate as
 * before, and the score never gets worse.
 */
export function spreadDrain(
  problem: Problem,
  found: readonly Migration[],
  deadlines: Deadlines,
): readonly Migration[] {
  let reached = reachedBy(problem, found);
  if (!ignoresSpreads(reached)) return found;
  const { weight } = findLoadGoal(problem);
  const detours = new Set(found.flatMap(({ unit, detour }) => (detour ? unit : [])));
  const leaving = found
    .filter(
      ({ unit, source }) => mustLeave(problem, unit) && !problem.isCounted[source] && !detours.has(unit),
    )
    .map(({ unit }) => unit);
  let migrations = found;

  /** Sends `unit` to `target` if that helps. If `other` is given, it goes the opposite way. */
  function retarget(unit: number, target: number, other?: number): boolean {
    if (unevennessChange(reached, weight, { unit, target, other }) > -EPSILON) return false;
    const source = at(reached.place, unit);
    const changed = migrations.map((each) => {
      if (each.unit === unit) return { ...each, target };
      return each.unit === other ? { ...each, target: source } : each;
    });
    const next = reachedIfPossible(problem, changed);
    if (next === undefined || isBetterIgnoringCost(scoreOf(reached), scoreOf(next))) return false;
    [migrations, reached] = [changed, next];
    return true;
  }

  for (let hasChanged = true; hasChanged; ) {
    hasChanged = false;
    for (const unit of leaving) {
      if (deadlines.isStopped()) return migrations;
      for (const node of problem.nodes.keys()) {
        if (problem.allowedTargets.allows(unit, node) && retarget(unit, node)) hasChanged = true;
      }
      for (const other of leaving) if (retarget(unit, at(reached.place, other), other)) hasChanged = true;
    }
  }
  return migrations;
}

/**
 * Returns how a move or an exchange changes the weighted sum of the nodes' squared utilisations. That sum is
 * lowest if all nodes are equally full.
 */
function unevennessChange(
  { problem: { demand, capacity }, place, used }: Assignment,
  weight: Float64Array,
  { unit, target, other }: { unit: number; target: number; other: number | undefined },
): number {
  const source = at(place, unit);
  if (source === target) return 0;
  return weight.reduce((sum, price, resource) => {
    const slotOf = (position: number) => position * weight.length + resource;
    const amount = at(demand, slotOf(unit)) - (other === undefined ? 0 : at(demand, slotOf(other)));
    const change = (slot: number, added: number) =>
      (added * (2 * at(used, slot) + added)) / at(capacity, slot);
    return sum + price * (change(slotOf(source), -amount) + change(slotOf(target), amount));
  }, 0);
}
