import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList, countOf } from '../../lib/text/listing.ts';
import { type Plan, targetsOf } from './plan.ts';

/**
 * Returns the imbalance that a plan announces. The imbalance of Cslb is relative to the mean weight, so it can rise when
 * one of several heavy nodes gets lighter. Such a figure says nothing about the plan's use, and is not announced.
 */
export function announcedImbalance({ strategy, imbalance, predicted }: Plan): number | undefined {
  const isMisleading = strategy === 'Cslb' && (predicted.value ?? 0) > (imbalance.value ?? 0);
  return isMisleading ? undefined : predicted.value;
}

/** Describes the imbalance before and after a plan, as in `41.0% → 18.5%`. */
export function describeImbalanceChange(plan: Plan): string {
  const after = announcedImbalance(plan);
  return `${formatPercent(plan.imbalance.value)}${after === undefined ? ' at present' : ` → ${formatPercent(after)}`}`;
}

/** Whether another plan will follow this one, under either strategy. */
export function isPartialPlan({ leavesWork, evensOut }: Plan): boolean {
  return leavesWork === true || evensOut === 'InPart';
}

/** Says that a plan is not, or may not be, the last one. Returns undefined if it covers the job, or if that is unknown. */
export function describeRemainingWork({ leavesWork, unreadInForecast = 0 }: Plan): string | undefined {
  if (leavesWork) return 'More migrations will follow in a further plan.';
  if (unreadInForecast === 0) return undefined;
  return `The forecast of later rounds leaves out ${countOf(unreadInForecast, 'guest')} that could not be read.`;
}

/** Warns that a plan's predictions rest on an estimate of the CPU demand, if they do. */
export function describeEstimate({ estimatedNodes, leavesWork, forecast }: Plan): string | undefined {
  if (estimatedNodes === undefined) return undefined;
  const outlook = leavesWork || forecast?.migrations.length ? '' : ' Another plan may follow.';
  return `The predictions are estimates, because the CPUs of ${abbreviateList(estimatedNodes)} are saturated.${outlook}`;
}

/** Returns a plan together with its forecast, which is what people are shown. Nothing executes the result. */
export function wholeJob({ forecast, ...plan }: Plan): Plan {
  if (forecast === undefined) return plan;
  const moved = targetsOf(forecast.migrations);
  const { postponed: _, ...findings } = plan;
  return {
    ...findings,
    ...forecast,
    migrations: [...plan.migrations, ...forecast.migrations],
    skipped: plan.skipped.filter(({ vmid }) => !moved.has(vmid)),
  };
}

/** Says how many migrations are expected after a plan, and to which imbalance they lead. */
export function describeForecast(plan: Plan): string | undefined {
  const count = plan.forecast?.migrations.length ?? 0;
  if (count === 0) return undefined;
  const after = announcedImbalance(wholeJob(plan));
  const result = after === undefined ? '' : `, and to bring the imbalance to ${formatPercent(after)}`;
  return `Later plans are expected to add ${countOf(count, 'migration')}${result}.`;
}
