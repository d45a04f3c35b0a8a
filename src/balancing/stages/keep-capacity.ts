import { evaluateNodeLoss, findLostCapacity } from '../capacity/node-loss.ts';
import { onlyUrgent } from '../model/goals.ts';
import { type Plan, targetsOf, withoutMigrations } from '../model/plan.ts';
import { hasUrgentNeed, migrationsOffFullNodes } from '../model/urgency.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';
import { predictCapacity } from '../prediction/predicted-cluster.ts';
import type { NextStage, StageInput } from './stage.ts';

/** The fraction of the planning timeout that the failover check may use. */
const NODE_LOSS_TIME_FRACTION = 0.1;
/**
 * The extra time for checking that a finished plan preserves failover capacity, as a fraction of the planning
 * timeout. Without it, a plan that used the whole timeout could not be checked and would be dropped.
 */
const RECHECK_TIME_FRACTION = 0.25;
const CAPACITY_REASON =
  'Migrations that even out the load would leave running guests without a place if nodes fail (placement.failures)';

/** Adds the result of the failover check to the plan, and passes on the capacity that the check has found. */
export function checkFailover({ cluster, settings, shouldStop }: StageInput, next: NextStage): Plan {
  if (settings.placement.failures === undefined) return next();
  const isCheckOver: TimeCheck = (fraction = 1) => shouldStop(fraction * NODE_LOSS_TIME_FRACTION);
  // The failover check runs first, because planning may use all the remaining time.
  const { nodeLoss, capacity } = evaluateNodeLoss(cluster, settings, isCheckOver);
  return { ...next({ capacity }), nodeLoss };
}

/**
 * Shortens a plan, if necessary, so that the cluster keeps its failover capacity. Only migrations for
 * `URGENT_GOALS` may use up that capacity.
 */
export function keepFailoverCapacity(input: StageInput, next: NextStage): Plan {
  const { cluster, settings, capacity } = input;
  if (capacity === undefined) return next();
  // A time check takes a fraction of the planning timeout.
  const shouldStop: TimeCheck = (fraction = 1) => input.shouldStop(1 + fraction * RECHECK_TIME_FRACTION);
  const plan = next();
  const { migrations } = plan;
  const survives = (part: Plan['migrations']) =>
    findLostCapacity(predictCapacity(cluster, targetsOf(part)), settings, capacity, shouldStop) === undefined;
  if (migrations.length === 0 || survives(migrations)) return plan;
  if (settings.strategy === 'Cslb') {
    // Cslb has no goals to choose from, but a shorter plan has the migrations off full nodes first.
    const maxMigrations = migrationsOffFullNodes(plan).length;
    if (maxMigrations > 0) {
      const limit = plan.relief ? ({ reliefScope: 'MemoryShortage' } as const) : { maxMigrations };
      return next({ settings: { ...settings, ...limit } });
    }
  } else if (hasUrgentNeed(plan)) {
    // Any urgent migration will do, because it may free capacity for a later plan that meets the need.
    const urgentPlan = next({ settings: onlyUrgent(settings) });
    return urgentPlan.migrations.length > 0 ? urgentPlan : withoutBalancing(plan, shouldStop);
  }
  // A binary search finds how many of the plan's first migrations can run without losing failover capacity.
  let [low, high] = [0, migrations.length];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (survives(migrations.slice(0, middle))) low = middle;
    else high = middle;
  }
  const shortPlan = low === 0 ? undefined : next({ settings: { ...settings, maxMigrations: low } });
  const isEmptyRelief = plan.relief !== undefined && shortPlan?.migrations.length === 0;
  return shortPlan !== undefined && !isEmptyRelief && survives(shortPlan.migrations)
    ? shortPlan
    : withoutBalancing(plan, shouldStop);
}

function withoutBalancing(plan: Plan, shouldStop: TimeCheck): Plan {
  return {
    ...withoutMigrations(plan),
    result:
      plan.result.kind === 'Imbalanced'
        ? { kind: 'Exhausted', reason: CAPACITY_REASON, keepsFailoverCapacity: true }
        : plan.result,
    // Report a timeout of the failover check too, because with more time it might have found enough capacity.
    cutShort: plan.cutShort || shouldStop(),
  };
}
