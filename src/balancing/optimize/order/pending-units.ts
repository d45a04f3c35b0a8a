import { at } from '../problem/typed-arrays.ts';
import { unmetChange } from '../state/assignment.ts';
import { rulesOf } from '../state/counted-rules.ts';
import { relievedBy, staysWithinThresholds } from '../state/full-nodes.ts';
import { type BalancingState, reliefOf } from '../state/load-goal.ts';
import { mayMigrate } from '../state/may-move.ts';

interface MoveEffect {
  readonly possible: boolean;
  /** How much the unit's departure relieves a full node. */
  readonly relieved: number;
  /** How much the migration lowers the number of guests that violate a required rule or must be drained. */
  readonly restored: number;
  readonly relief: number;
}

/**
 * Tracks the units that have not reached their desired node yet, each with the effect that migrating it now
 * would have. After a migration it re-evaluates only the affected units, because a large plan has thousands.
 *
 * @param wanted The desired node of each unit.
 */
export function createPendingUnits(balancing: BalancingState, wanted: Int16Array) {
  const { assignment: reached } = balancing;
  const { problem, place } = reached;
  const units = new Map<number, MoveEffect>();
  wanted.forEach((target, unit) => {
    if (target !== at(problem.origin, unit)) evaluate(unit);
  });

  function evaluate(unit: number): void {
    const target = at(wanted, unit);
    units.set(unit, {
      possible: mayMigrate(reached, unit, target),
      relieved: relievedBy(reached, unit),
      restored: -unmetChange(reached, unit, target),
      relief: reliefOf(balancing, unit, target),
    });
  }

  function bestOf(isCandidate: (unit: number) => boolean): number | undefined {
    let best: number | undefined;
    let bestEffect: MoveEffect | undefined;
    for (const [unit, effect] of units) {
      const isBetter = effect.possible && (bestEffect === undefined || isMoreUseful(effect, bestEffect));
      if (!isBetter || !isCandidate(unit)) continue;
      best = unit;
      bestEffect = effect;
    }
    return best;
  }

  /**
   * Returns the most useful unit that can migrate now. Relieving a full node ranks highest, then rules and
   * drains, then load balance. If the best unit would push its target node above a threshold, a unit that is
   * waiting to leave that node is returned instead.
   */
  function next(): number | undefined {
    const best = bestOf(() => true);
    if (best === undefined) return undefined;
    const target = at(wanted, best);
    if (staysWithinThresholds(reached, best, target)) return best;
    return bestOf((unit) => at(place, unit) === target) ?? best;
  }

  /** Records that a unit has migrated, either to its desired node or to a temporary one. */
  function migrated(unit: number, source: number, target: number): void {
    if (target === at(wanted, unit)) units.delete(unit);
    // Also re-evaluate the units that share a rule with the moved unit, whichever node they are on.
    const rules = [...rulesOf(reached.rules.affinities, unit), ...rulesOf(reached.rules.separations, unit)];
    const related = new Set(rules.flatMap(({ rule }) => rule.units));
    const isChanged = (node: number) => node === source || node === target;
    for (const other of units.keys()) {
      if (isChanged(at(place, other)) || isChanged(at(wanted, other)) || related.has(other)) evaluate(other);
    }
  }

  return { units, next, migrated };
}

function isMoreUseful(one: MoveEffect, baseline: MoveEffect): boolean {
  if (one.relieved !== baseline.relieved) return one.relieved > baseline.relieved;
  return one.restored !== baseline.restored ? one.restored > baseline.restored : one.relief > baseline.relief;
}
