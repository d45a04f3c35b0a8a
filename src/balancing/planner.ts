import { keepFailoverCapacity } from './capacity/keep-capacity.ts';
import { evaluateNodeLoss } from './capacity/node-loss.ts';
import { confirmMissingMemory } from './confirm-memory.ts';
import { planCslb } from './cslb/cslb.ts';
import { planWithinDailyLimit } from './daily-limit.ts';
import { planKeepingTies, withHomeRules } from './keep-ties.ts';
import { planCslbWithLastResort, planWithLastResort } from './last-resort.ts';
import { withUrgentMemory } from './load/average-load.ts';
import { accountMemory } from './load/memory-account.ts';
import { withRunningMigrations } from './load/running-migrations.ts';
import type { Cluster } from './model/cluster.ts';
import { onlyRepairs } from './model/goals.ts';
import { sortCluster } from './model/order.ts';
import type { BalanceSettings, Plan } from './model/plan.ts';
import { planOptimize } from './optimize/optimize.ts';
import type { TimeCheck } from './optimize/state/deadlines.ts';

/** The fraction of the planning timeout that the failover check may use. */
const NODE_LOSS_TIME_FRACTION = 0.1;
/**
 * The extra time for checking that a finished plan preserves failover capacity, as a fraction of the planning
 * timeout. Without it, a plan that used the whole timeout could not be checked and would be dropped.
 */
const RECHECK_TIME_FRACTION = 0.25;

/**
 * Makes a plan with the configured strategy. `shouldStop` is polled during planning. Once it returns true,
 * the best plan so far is returned.
 */
export function makePlan(
  cluster: Cluster,
  settings: BalanceSettings,
  shouldStop: TimeCheck = () => false,
): Plan {
  const planFor = (given: Cluster, isTimeUp: TimeCheck) => planWithinLimits(given, settings, isTimeUp);
  return confirmMissingMemory(planFor(cluster, shouldStop), cluster, planFor, shouldStop);
}

/** Makes a plan that keeps the daily limit, the guests' ties and the failover capacity. */
function planWithinLimits(cluster: Cluster, settings: BalanceSettings, shouldStop: TimeCheck): Plan {
  const replan = (given: Cluster, wanted: BalanceSettings): Plan =>
    planWithinDailyLimit(accountMemory(given, wanted), wanted, (each, limited) =>
      planKeepingTies(
        each,
        limited,
        (tied, isTimeUp) => planByStrategy(tied, withHomeRules(tied, limited), isTimeUp),
        shouldStop,
      ),
    );
  if (settings.placement.failures === undefined) return replan(cluster, settings);
  // The failover check runs first, because planning may use all the remaining time.
  const { nodeLoss, capacity } = evaluateNodeLoss(cluster, settings, (fraction = 1) =>
    shouldStop(fraction * NODE_LOSS_TIME_FRACTION),
  );
  const plan = replan(cluster, settings);
  if (capacity === undefined) return { ...plan, nodeLoss };
  const isOvertimeUp: TimeCheck = (fraction = 1) => shouldStop(1 + fraction * RECHECK_TIME_FRACTION);
  return { ...keepFailoverCapacity(plan, { cluster, settings }, capacity, replan, isOvertimeUp), nodeLoss };
}

function planByStrategy(cluster: Cluster, settings: BalanceSettings, shouldStop: TimeCheck): Plan {
  const known = sortCluster(cluster);
  if (settings.strategy === 'Cslb')
    return planCslbWithLastResort(known, settings, (each) => planCslb(known, each));
  const present = withUrgentMemory(known, settings);
  // A maintenance must not rely on a migration that may still fail.
  const loaded = onlyRepairs(settings) ? present : withRunningMigrations(present);
  return planWithLastResort(loaded, settings, (each) => planOptimize(loaded, each, shouldStop));
}
