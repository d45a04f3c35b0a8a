import type { PlannerCase } from '../../../bench/planner/case.ts';
import { createAdditiveCluster } from '../../../bench/planner/oracle/additive-cluster.ts';
import { evaluatePlan, type OracleMigration } from '../../../bench/planner/oracle/verdict.ts';
import { isWithinTolerance } from '../../../bench/planner/score.ts';

/**
 * Returns migrations that the oracle accepts and that meet the tolerance and all other goals, or undefined if
 * none exist. The search is exhaustive, so it only suits a handful of guests.
 */
export function findPathToTolerance(plannerCase: PlannerCase): readonly OracleMigration[] | undefined {
  const { cluster, settings } = plannerCase;
  const start: readonly OracleMigration[] = [];
  const seen = new Set([keyOf(plannerCase, start)]);
  let frontier = [start];
  while (frontier.length > 0) {
    const next: (readonly OracleMigration[])[] = [];
    for (const way of frontier) {
      const verdict = evaluatePlan(cluster, settings, way);
      if (
        isWithinTolerance(plannerCase, verdict) &&
        verdict.violations.after + verdict.undrained.after === 0
      ) {
        return way;
      }
      for (const migration of migrationsFrom(plannerCase, way)) {
        const longer = [...way, migration];
        const key = keyOf(plannerCase, longer);
        if (seen.has(key)) continue;
        const { worsened, overRoom, forbidden } = evaluatePlan(cluster, settings, longer);
        if (worsened.length + overRoom.length + forbidden.length > 0) continue;
        seen.add(key);
        next.push(longer);
      }
    }
    frontier = next;
  }
  return undefined;
}

function migrationsFrom(
  { cluster }: PlannerCase,
  way: readonly OracleMigration[],
): readonly OracleMigration[] {
  const state = createAdditiveCluster(cluster);
  for (const { vmid, target } of way) state.move(vmid, target);
  return cluster.guests.flatMap(({ vmid }) => {
    const source = state.nodeOf(vmid) ?? '';
    return cluster.nodes.flatMap(({ name }) => (name === source ? [] : [{ vmid, source, target: name }]));
  });
}

function keyOf({ cluster }: PlannerCase, way: readonly OracleMigration[]): string {
  const ends = new Map(way.map(({ vmid, target }) => [vmid, target]));
  return cluster.guests.map(({ vmid, node }) => ends.get(vmid) ?? node).join();
}
