import { countOf, present } from '../lib/text/listing.ts';
import type { Imbalance, Plan } from './model/plan.ts';
import { SPEC_TERMS } from './model/setting-terms.ts';

/** Whether the Cslb strategy plans no migration despite uneven load, a broken rule or an unfinished drain. */
export function isCslbStuck({ strategy, migrations, undecided, exhausted, violations = [] }: Plan): boolean {
  if (strategy !== 'Cslb' || undecided !== undefined || migrations.length > 0) return false;
  return exhausted !== undefined || violations.length > 0;
}

/**
 * Describes what switching to the Optimize strategy would achieve, or why it would not help either.
 *
 * @param plan Optimize's plan for the same cluster and policy.
 */
export function describeOptimizePlan(plan: Plan, terms = SPEC_TERMS): string {
  const { migrations, undecided, unmet } = plan;
  if (undecided !== undefined) return `Optimize cannot be compared yet. ${undecided}.`;
  if (migrations.length === 0) return describeEmptyPlan(plan);
  const [before, after] = [points(plan.imbalance), points(plan.predicted)];
  const effects = present([
    (before !== after || unmet.before === 0) && `the spread from ${before} to ${after} points`,
    unmet.before > 0 && `the number of misplaced guests from ${unmet.before} to ${unmet.after}`,
  ]).join(' and ');
  const count = countOf(migrations.length, 'migration');
  return `Optimize would take ${effects} with ${count}${describeRemainder(plan)}: ${terms.chooseOptimize}.`;
}

function describeEmptyPlan({ exhausted, countsTowardsDailyLimit, cpuSpread, imbalance }: Plan): string {
  if (exhausted !== undefined) return `Optimize is stuck too. ${exhausted}.`;
  if (countsTowardsDailyLimit) return 'Optimize has a plan, but maxMigrationsPerDay is used up.';
  if (cpuSpread === undefined) {
    return `Optimize would migrate nothing either: it accepts the spread of ${points(imbalance)} points.`;
  }
  switch (cpuSpread) {
    case 'Unknown':
      return 'Optimize cannot be compared yet: it needs more CPU history.';
    case 'Harmless':
    case 'NotWorthwhile':
      return 'Optimize would migrate nothing either: evening out the CPU load would not pay off';
    case 'Burst':
      return 'Optimize would migrate nothing either: the CPU spread is a burst.';
  }
}

function describeRemainder({ evensOut, predicted: { value = 0, tolerance } }: Plan): string {
  if (evensOut === 'InPart') return ' in its first run';
  return value > tolerance ? ', still above the tolerance' : '';
}

function points({ value = 0 }: Imbalance): number {
  return Math.round(value * 100);
}
