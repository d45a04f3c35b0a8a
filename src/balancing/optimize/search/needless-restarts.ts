import { isBelowMinimumGain } from '../../load/minimum-gain.ts';
import { type Migration, reachedBy, reachedIfPossible } from '../order/migration-order.ts';
import { isRestarted, type Problem } from '../problem/problem.ts';
import { type Assignment, currentAssignment, mustLeave } from '../state/assignment.ts';
import { isBetterIgnoringCost, scoreOf } from '../state/objective.ts';
import { isWithinTolerance, pursuedImbalance } from '../state/spread.ts';

/**
 * Removes the container migrations that are not worth their downtime, since a running container has to
 * restart to migrate. A migration is removed if it only lowers an imbalance that is already within the
 * tolerance. However, it is kept if the plan needs it to reach `minimumGain`.
 */
export function withoutNeedlessRestarts(
  problem: Problem,
  migrations: readonly Migration[],
): readonly Migration[] {
  const restarts = migrations.filter(({ unit }) => isRestarted(problem, unit));
  if (restarts.length === 0) return migrations;
  const score = (reached: Assignment) => ({ ...scoreOf(reached), excess: 0 });
  const now = pursuedImbalance(currentAssignment(problem));
  const isSlight = (reached: Assignment) =>
    isBelowMinimumGain(now, pursuedImbalance(reached), problem.minimumGain);
  let kept = migrations;
  const whole = reachedBy(problem, migrations);
  const needed = score(whole);
  for (const { unit } of restarts.reverse()) {
    const others = kept.filter((each) => each.unit !== unit);
    const reached = reachedIfPossible(problem, others);
    if (reached === undefined || isBetterIgnoringCost(needed, score(reached))) continue;
    if (isWithinTolerance(now) || isSlight(whole) || !isSlight(reached)) kept = others;
  }
  return kept;
}

/**
 * Returns a copy of `Problem.held` that also marks running containers as immovable. A container stays movable
 * if it has a migration in `allowed` or must leave its node.
 */
export function holdContainers(problem: Problem, allowed: readonly Migration[]): Uint8Array {
  const free = new Set(allowed.map(({ unit }) => unit));
  return problem.held.map((value, unit) =>
    isRestarted(problem, unit) && !free.has(unit) && !mustLeave(problem, unit) ? 1 : value,
  );
}
