import { sumBy } from '../../lib/collections.ts';
import type { Cluster, Guest } from '../model/cluster.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { memoryDemandBytes } from './load.ts';

/**
 * Halfway through an exchange, a node may exceed `relieveAbove.memory`, if it stays below a higher limit even when all
 * its guests return to their recent peaks (docs/development/decisions/exchanges.md#halfway-memory).
 */

/** Returns that limit as a fraction of a node's memory. Without a load history there is none, because no peak is known. */
export function halfwayLimit(
  { cpuHistory, unsettledLoad }: Cluster,
  settings: BalanceSettings,
): number | undefined {
  const hasLoadHistory = cpuHistory !== undefined && unsettledLoad === undefined;
  return hasLoadHistory ? settings.halfwayMemory : undefined;
}

/** Returns how much more memory the guests may need at any moment. One that has just started may grow to its full size. */
export function expectedGrowthBytes(guests: readonly Guest[]): number {
  return sumBy(guests, (guest) => {
    if (guest.status === 'stopped') return 0;
    const { startCooldownUntil, memoryMaxBytes, memoryBelowPeakBytes = 0 } = guest;
    const unusedBytes = startCooldownUntil === undefined ? 0 : memoryMaxBytes - memoryDemandBytes(guest);
    return Math.max(memoryBelowPeakBytes, unusedBytes);
  });
}
