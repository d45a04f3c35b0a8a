import { withoutGoal } from '../model/goals.ts';
import { type Plan, targetsOf, withoutMigrations } from '../model/plan.ts';
import { migrationsOffFullNodes, overloadedNodes } from '../model/urgency.ts';
import type { NextStage, StageInput } from './stage.ts';

/**
 * Makes a plan that respects `remainingDailyMigrations`. Migrations that repair a rule, drain a node or
 * relieve a node above `relieveAbove` are exempt from the limit. If any are needed, the plan contains only
 * those. Balancing and optional relief count, and are then left to a later plan.
 */
export function keepDailyLimit({ settings }: StageInput, next: NextStage): Plan {
  const remaining = settings.remainingDailyMigrations;
  const plan = next();
  if (remaining === undefined || plan.migrations.length === 0) return plan;
  const firstOf = (maxMigrations: number) =>
    plan.migrations.length <= maxMigrations ? plan : next({ settings: { ...settings, maxMigrations } });
  const exempt =
    settings.strategy === 'Cslb'
      ? reliefOf(plan, firstOf)
      : next({
          settings: { ...withoutGoal(settings, 'Balance'), reliefScope: settings.reliefScope ?? 'Overload' },
        });
  if (exempt !== undefined && exempt.migrations.length > 0) {
    const urgent = plan.result.kind === 'Balanced' ? exempt : { ...exempt, result: plan.result };
    return { ...(remaining === 0 ? withPostponed(urgent, plan) : urgent), countsTowardsDailyLimit: false };
  }
  const limited = remaining === 0 ? withoutMigrations(plan) : firstOf(remaining);
  return { ...withPostponed(limited, plan), countsTowardsDailyLimit: true };
}

/** Sets `postponed` to the guests that would migrate if there were no daily limit. */
function withPostponed(limited: Plan, unlimited: Plan): Plan {
  const moved = targetsOf(limited.migrations);
  const postponed = [...targetsOf(unlimited.migrations).keys()].filter((vmid) => !moved.has(vmid));
  if (postponed.length === 0) return limited;
  // A node whose relief only has to wait is not one that no migration could help.
  const { unrelievedNodes: _, ...rest } = limited;
  return { ...rest, postponed };
}

/** Returns the part of a Cslb plan that relieves full or overloaded nodes. Cslb puts those migrations first. */
function reliefOf(plan: Plan, firstOf: (count: number) => Plan): Plan | undefined {
  const overloaded = overloadedNodes(plan);
  const offOverloaded = plan.migrations.filter(({ source }) => overloaded.includes(source));
  const count = new Set([...migrationsOffFullNodes(plan), ...offOverloaded]).size;
  return count === 0 ? undefined : firstOf(count);
}
