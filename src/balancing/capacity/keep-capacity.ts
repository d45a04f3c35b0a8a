import type { Cluster } from '../model/cluster.ts';
import { onlyUrgent } from '../model/goals.ts';
import {
  type BalanceSettings,
  type Plan,
  type PlannedMigration,
  targetsOf,
  withoutMigrations,
} from '../model/plan.ts';
import { hasUrgentNeed, migrationsOffFullNodes } from '../model/urgency.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';
import { withGuestsMoved } from './model/what-if.ts';
import { type FailoverCapacity, findLostCapacity } from './node-loss.ts';

const CAPACITY_REASON =
  'Migrations that even out the load would leave running guests without a place if nodes fail (placement.failures)';

/**
 * Shortens a plan, if necessary, so that the cluster keeps its failover capacity. Only migrations for
 * `URGENT_GOALS` may use up that capacity.
 */
export function keepFailoverCapacity(
  plan: Plan,
  { cluster, settings }: { readonly cluster: Cluster; readonly settings: BalanceSettings },
  capacity: FailoverCapacity,
  replan: (cluster: Cluster, settings: BalanceSettings) => Plan,
  shouldStop: TimeCheck,
): Plan {
  const { migrations } = plan;
  const survives = (made: readonly PlannedMigration[]) =>
    findLostCapacity(withGuestsMoved(cluster, targetsOf(made)), settings, capacity, shouldStop) === undefined;
  if (migrations.length === 0 || survives(migrations)) return plan;
  if (settings.strategy === 'Cslb') {
    // Cslb has no goals to choose from, but a shorter plan has the migrations off full nodes first.
    const { length: maxMigrations } = migrationsOffFullNodes(plan);
    if (maxMigrations > 0) return replan(cluster, { ...settings, maxMigrations });
  } else if (hasUrgentNeed(plan)) {
    // Do not require the plan to lower `unmet`, because it might just free capacity for a later plan that does.
    const needed = replan(cluster, onlyUrgent(settings));
    return needed.migrations.length > 0 ? needed : withoutBalancing(plan, shouldStop);
  }
  // Use a binary search to find how many of the plan's first migrations can run without losing failover
  // capacity.
  let [kept, lost] = [0, migrations.length];
  while (lost - kept > 1) {
    const middle = Math.floor((kept + lost) / 2);
    if (survives(migrations.slice(0, middle))) kept = middle;
    else lost = middle;
  }
  const shorter = kept === 0 ? undefined : replan(cluster, { ...settings, maxMigrations: kept });
  return shorter !== undefined && survives(shorter.migrations) ? shorter : withoutBalancing(plan, shouldStop);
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
