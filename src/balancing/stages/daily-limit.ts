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
  const allowance = settings.remainingDailyMigrations;
  const plan = next();
  if (allowance === undefined || plan.migrations.length === 0) return plan;
  const planAtMost = (maxMigrations: number) =>
    plan.migrations.length <= maxMigrations ? plan : next({ settings: { ...settings, maxMigrations } });
  const exemptPlan =
    settings.strategy === 'Cslb'
      ? exemptRelief(plan, planAtMost)
      : next({
          settings: { ...withoutGoal(settings, 'Balance'), reliefScope: settings.reliefScope ?? 'Overload' },
        });
  if (exemptPlan !== undefined && exemptPlan.migrations.length > 0) {
    const newPlan = plan.result.kind === 'Balanced' ? exemptPlan : { ...exemptPlan, result: plan.result };
    return { ...(allowance === 0 ? withPostponed(newPlan, plan) : newPlan), countsTowardsDailyLimit: false };
  }
  const limitedPlan = allowance === 0 ? withoutMigrations(plan) : planAtMost(allowance);
  return { ...withPostponed(limitedPlan, plan), countsTowardsDailyLimit: true };
}

/** Sets `postponed` to the guests that would migrate if there were no daily limit. */
function withPostponed(limitedPlan: Plan, fullPlan: Plan): Plan {
  const targets = targetsOf(limitedPlan.migrations);
  const postponed = [...targetsOf(fullPlan.migrations).keys()].filter((vmid) => !targets.has(vmid));
  if (postponed.length === 0) return limitedPlan;
  // A node whose relief only has to wait is not one that no migration could help.
  const { unrelievedNodes: _, ...rest } = limitedPlan;
  return { ...rest, postponed };
}

/** Returns the part of a Cslb plan that relieves full or overloaded nodes. Cslb puts those migrations first. */
function exemptRelief(plan: Plan, planAtMost: (count: number) => Plan): Plan | undefined {
  const overloads = overloadedNodes(plan);
  const reliefMoves = plan.migrations.filter(({ source }) => overloads.includes(source));
  const count = new Set([...migrationsOffFullNodes(plan), ...reliefMoves]).size;
  return count === 0 ? undefined : planAtMost(count);
}
