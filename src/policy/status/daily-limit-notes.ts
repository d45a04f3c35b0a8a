import type { BalancePolicySpec, BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import { dailyTotal } from '../../migrations/record/daily-migrations.ts';
import type { Activity } from './activity.ts';

interface LimitFacts {
  readonly spec: BalancePolicySpec;
  readonly status: BalancePolicyStatus;
  readonly plan: Plan;
  readonly activity: Activity;
}

const EXEMPT_PURPOSES = 'rules, drains and overloaded nodes';

/** Says what `maxMigrationsPerDay` has let pass and what it postpones, because the limit is no hard cap. */
export function describeDailyLimit(
  { spec, status, plan, activity }: LimitFacts,
  now: number,
): readonly string[] {
  if (spec.maxMigrationsPerDay === undefined) return [];
  const limit = `spec.maxMigrationsPerDay (${spec.maxMigrationsPerDay})`;
  const exemptCount = dailyTotal(status.exemptMigrations, now);
  return present([
    describeExemptPlan(plan),
    exemptCount > 0 &&
      `In the last 24 hours, ${countOf(exemptCount, 'migration')} for ${EXEMPT_PURPOSES} ${exemptCount === 1 ? 'was' : 'were'} exempt from ${limit}.`,
    plan.postponed !== undefined &&
      activity.kind !== 'DailyLimitReached' &&
      `Because of ${limit}, ${countOf(plan.postponed.length, 'more guest')} must wait for a later day.`,
  ]);
}

/** Returns a note if the plan's migrations do not count towards the daily limit. */
export function describeExemptPlan({ countsTowardsDailyLimit, migrations }: Plan): string | undefined {
  if (countsTowardsDailyLimit !== false || migrations.length === 0) return undefined;
  return `The plan is exempt from maxMigrationsPerDay, which does not limit migrations for ${EXEMPT_PURPOSES}.`;
}
