import { formatPercent } from '../../lib/percent.ts';
import type { BalanceSettings, Imbalance } from '../model/plan.ts';

const EPSILON = 1e-9;

/** A migration off a node that stays too full must free at least this fraction of the node's capacity. */
export const MIN_RELIEF = 0.01;
/** A node that is short of CPU does not notice the loss of less than this fraction of its CPUs. */
export const NOTICEABLE_CPU_SHARE = 0.05;

/** Cheaper migrations replace a costly one if together they achieve this fraction of its gain. */
export const COMPARABLE_GAIN = 0.8;

/**
 * Whether Cslb behaves like pve-cslb, which `minimumGain: 0%` asks for. It then trusts and shows that tool's weights,
 * spares no containers, ignores the time for disk copies and the target's CPU limit, and asks Optimize for no relief.
 */
export function followsPveCslb({
  strategy,
  minimumGain,
}: Pick<BalanceSettings, 'strategy' | 'minimumGain'>): boolean {
  return strategy === 'Cslb' && minimumGain === 0;
}

/** Whether Cslb's own moves go by the real use of CPUs. Optimize has averages of its own, and pve-cslb has load averages. */
export function decidesByUse(settings: Pick<BalanceSettings, 'strategy' | 'minimumGain'>): boolean {
  return settings.strategy === 'Cslb' && !followsPveCslb(settings);
}

function gainOf(before: Imbalance, after: Imbalance): number {
  return (before.value ?? 0) - (after.value ?? 0);
}

/** Whether a plan lowers the imbalance by less than `minimumGain`. */
export function isBelowMinimumGain(before: Imbalance, after: Imbalance, minimumGain: number): boolean {
  return minimumGain > 0 && gainOf(before, after) < minimumGain - EPSILON;
}

/** Explains that the best plan gains too little. The message has no final period. */
export function describeSlightGain(before: Imbalance, after: Imbalance, minimumGain: number): string {
  const points = Math.max(0, gainOf(before, after)) * 100;
  return `The best plan would bring the imbalance from ${formatPercent(before.value)} to ${formatPercent(after.value)}, which gains ${points.toFixed(1)} points, less than stabilization.minimumGain (${formatPercent(minimumGain)})`;
}
