import { formatPercent } from '../../lib/percent.ts';
import type { Plan } from './plan.ts';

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
  return `${formatPercent(plan.imbalance.value)}${after === undefined ? '' : ` → ${formatPercent(after)}`}`;
}

/** Says that a plan is not the last one. Returns undefined if it covers the job, or if that is unknown. */
export function describeRemainingWork({ leavesWork }: Pick<Plan, 'leavesWork'>): string | undefined {
  return leavesWork ? 'More migrations will follow in a further plan.' : undefined;
}
