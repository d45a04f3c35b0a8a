import { saturatedNodes } from '../constraints/saturated-nodes.ts';
import { describeMissingStats } from '../diagnostics/missing-stats.ts';
import { accountMemory } from '../load/memory-account.ts';
import { onlineNodes } from '../model/cluster.ts';
import { exclusionOf } from '../model/exclusions.ts';
import { type Plan, type PlannedMigration, type StrategyName, targetsOf } from '../model/plan.ts';
import { buildProblem } from '../optimize/problem/problem.ts';
import { formUnits } from '../optimize/problem/unit.ts';
import { currentAssignment, moveUnit } from '../optimize/state/assignment.ts';
import { plannedSharesOf, predictedImbalance } from '../optimize/state/spread.ts';
import { preparedCluster } from '../planner.ts';
import { indexCluster } from '../rules/cluster-index.ts';
import { type PredictedLoads, type PresentInput, withPrediction } from './predicted-loads.ts';
import { predictScores } from './predicted-scores.ts';

/** Predicts what the migrations of an earlier plan would do to the present loads. */

type Predictor = (migrations: readonly PlannedMigration[], present: PresentInput) => PredictedLoads;

const PREDICTORS: Readonly<Record<StrategyName, Predictor>> = {
  Cslb: predictScores,
  Optimize: predictSpreads,
};

/** Replaces a plan's predictions. It has none if the load of one of its nodes or guests cannot be read. */
export function withPresentPredictions(plan: Plan, present: PresentInput): Plan {
  const outstanding = outstandingMigrations(plan.migrations, present);
  const prediction = hasLoadsFor(plan.migrations, present)
    ? PREDICTORS[plan.strategy](outstanding, present)
    : undefined;
  return withPrediction(plan, prediction);
}

function hasLoadsFor(migrations: readonly PlannedMigration[], { cluster, settings }: PresentInput): boolean {
  const online = new Set(onlineNodes(cluster).map(({ name }) => name));
  const moved = targetsOf(migrations);
  return (
    describeMissingStats(cluster, settings.exclusions) === undefined &&
    migrations.every(({ source, target }) => online.has(source) && online.has(target)) &&
    !cluster.unreadable.some(({ vmid }) => vmid !== undefined && moved.has(vmid))
  );
}

/** Leaves out the migrations that a run would skip, because their guest has left its source or has been excluded. */
function outstandingMigrations(
  migrations: readonly PlannedMigration[],
  { cluster, settings }: PresentInput,
): readonly PlannedMigration[] {
  const index = indexCluster(cluster, settings);
  const possible = migrations.filter(({ vmid, source }) => {
    const guest = index.guest(vmid);
    return guest?.node === source && exclusionOf(guest, settings, cluster) === undefined;
  });
  // A plan may move a guest twice, and the second migration then starts on the target of the first.
  const vmids = new Set(possible.map(({ vmid }) => vmid));
  return migrations.filter(({ vmid }) => vmids.has(vmid));
}

/** Rates the assignment that the migrations lead to, as the search of Optimize does. */
function predictSpreads(migrations: readonly PlannedMigration[], present: PresentInput): PredictedLoads {
  const { settings } = present;
  const cluster = preparedCluster(accountMemory(present.cluster, settings), settings);
  const index = indexCluster(cluster, settings);
  const targets = targetsOf(migrations);
  // The load of a guest that is already migrating counts on its target.
  const moved = cluster.guests.filter(({ vmid, migratingTo }) => targets.has(vmid) && !migratingTo);
  const searched = { ...settings, saturations: saturatedNodes(index) };
  const problem = buildProblem(cluster, formUnits(moved, index), index, searched);
  const assignment = currentAssignment(problem);
  for (const [unit, { guest }] of problem.units.entries()) {
    const target = problem.nodes.findIndex(({ name }) => name === targets.get(guest.vmid));
    if (target !== -1) moveUnit(assignment, unit, target);
  }
  const loads = problem.nodes.map(
    ({ name }, node) => [name, { ...plannedSharesOf(assignment, node), weight: undefined }] as const,
  );
  return { imbalance: predictedImbalance(assignment), loads: new Map(loads) };
}
