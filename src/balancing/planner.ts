import { saturatedNodes } from './constraints/saturated-nodes.ts';
import { planCslb } from './cslb/cslb.ts';
import { withUrgentMemory } from './load/average-load.ts';
import { accountMemory } from './load/memory-account.ts';
import { withRunningMigrations } from './load/running-migrations.ts';
import type { Cluster } from './model/cluster.ts';
import { onlyRepairs } from './model/goals.ts';
import { compareNames, sortCluster } from './model/order.ts';
import type { BalanceSettings, Plan } from './model/plan.ts';
import { planOptimize } from './optimize/optimize.ts';
import type { TimeCheck } from './optimize/state/deadlines.ts';
import { confirmMissingMemory } from './stages/confirm-memory.ts';
import { keepDailyLimit } from './stages/daily-limit.ts';
import { joinControlPlanesLast } from './stages/join-control-planes.ts';
import { keepFailoverCapacity } from './stages/keep-capacity.ts';
import { keepTies, takeGuestsHome } from './stages/keep-ties.ts';
import { useLastResort } from './stages/last-resort.ts';
import { shareRelief } from './stages/shared-relief.ts';
import { spareContainers } from './stages/spare-containers.ts';
import type { NextStage, StageInput } from './stages/stage.ts';

/** The stages around a strategy, the outermost first. Each may change the input, plan again, or amend the plan. */
const STAGES: readonly ((input: StageInput, next: NextStage) => Plan)[] = [
  nameSaturations,
  confirmMissingMemory,
  keepFailoverCapacity,
  joinControlPlanesLast,
  spareContainers,
  shareRelief,
  countMemory,
  keepDailyLimit,
  keepTies,
  takeGuestsHome,
  prepareCluster,
  useLastResort,
];

/**
 * Makes a plan with the configured strategy. `shouldStop` is polled during planning. Once it returns true,
 * the best plan so far is returned.
 */
export function makePlan(
  cluster: Cluster,
  settings: BalanceSettings,
  shouldStop: TimeCheck = () => false,
): Plan {
  return runStages(STAGES, { cluster, settings, shouldStop });
}

function runStages([stage, ...later]: typeof STAGES, input: StageInput): Plan {
  if (stage) return stage(input, (changes) => runStages(later, { ...input, ...changes }));
  const { cluster, settings, shouldStop } = input;
  if (settings.strategy === 'Cslb') return planCslb(cluster, settings);
  return planOptimize(cluster, settings, shouldStop);
}

/** More saturated nodes than this would not fit into a message. */
const MAX_NAMED_SATURATIONS = 2;

function nameSaturations(input: StageInput, next: NextStage): Plan {
  const saturations = [...saturatedNodes(input).values()]
    .sort((left, right) => compareNames(left.node, right.node))
    .slice(0, MAX_NAMED_SATURATIONS);
  return { ...next(), ...(saturations.length > 0 && input.settings.weights.cpu > 0 && { saturations }) };
}

function countMemory({ cluster, settings }: StageInput, next: NextStage): Plan {
  return next({ cluster: accountMemory(cluster, settings) });
}

/** Sorts the cluster. For Optimize, it also adds the loads that the averages do not show yet. */
function prepareCluster({ cluster, settings }: StageInput, next: NextStage): Plan {
  if (settings.strategy === 'Cslb') return next({ cluster: sortCluster(cluster) });
  const current = withUrgentMemory(sortCluster(cluster), settings);
  // A maintenance must not rely on a migration that may still fail.
  return next({ cluster: onlyRepairs(settings) ? current : withRunningMigrations(current) });
}
