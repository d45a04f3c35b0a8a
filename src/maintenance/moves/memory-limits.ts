import { memoryChanges } from '../../balancing/load/load.ts';
import {
  accountMemory,
  nonGuestBytes,
  possibleCacheGrowthBytes,
} from '../../balancing/load/memory-account.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { addTo } from '../../lib/collections.ts';
import type { MemoryLimit } from '../../migrations/migration-scratch.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { movedGuests } from '../../migrations/record/companions.ts';

/**
 * Says how full a maintenance's plan may make its targets (docs/development/decisions/drain-memory.md). This module
 * does no I/O.
 */

/** By how much a node's memory use may waver without invalidating a plan, as a fraction of the node's memory. */
export const MEMORY_WAVER = 0.02;

/** A migration with its target's memory. The shares are fractions of the target's memory. */
interface Arrival extends Pick<MemoryLimit, 'hostBytes'> {
  readonly migration: PlannedMigration;
  readonly totalBytes: number;
  /** The target's use right after this migration. */
  readonly share: number;
  /** The target's use after the whole plan, without the recent growth of what may be an unreported ZFS cache. */
  readonly finalShare: number;
  /** Whether the whole plan leaves the target fuller than it is now. */
  readonly fillsTarget: boolean;
}

/** Returns the most bytes that each migration's target may use with its guest. `overfill: Allow` sets no limits. */
export function memoryLimits(live: LivePlan): ReadonlyMap<PlannedMigration, MemoryLimit> {
  const threshold = live.settings.relieveAbove.memory;
  return new Map(
    limitedArrivals(live).map(({ migration, share, totalBytes, hostBytes }) => [
      migration,
      { bytes: Math.max(threshold, share + MEMORY_WAVER) * totalBytes, hostBytes },
    ]),
  );
}

/**
 * Returns the share of its memory to which HA may fill a target, or undefined with `overfill: Allow`. Once guests have
 * left their node, neither wavering use nor the growth of an unreported ZFS cache may stop its reboot.
 *
 * @param present The cluster as it is. In a prediction, planned arrivals would look like such growth.
 */
export function memoryLimitForHa(
  present: ClusterIndex,
  hasTurnBegun: boolean,
): ((node: string) => number) | undefined {
  const { placement, relieveAbove } = present.settings;
  if (!placement.waitsForCapacity) return undefined;
  return (name) => {
    const node = present.node(name);
    if (!hasTurnBegun || node?.availability !== 'Online') return relieveAbove.memory;
    const growthShare = possibleCacheGrowthBytes(node, present.cluster) / node.stats.memoryTotalBytes;
    return relieveAbove.memory + MEMORY_WAVER + growthShare;
  };
}

/** Returns how far the plan fills a target above `relieveAbove.memory`, as a fraction of that target's memory, or 0. */
export function presentExcess(live: LivePlan): number {
  const arrivals = limitedArrivals(live).filter(({ fillsTarget }) => fillsTarget);
  return Math.max(0, ...arrivals.map(({ finalShare }) => finalShare - live.settings.relieveAbove.memory));
}

/** Predicts the arrivals from the present memory use, which the preflight check reads too. A plan may use averages. */
function limitedArrivals({ plan, cluster, settings }: LivePlan): readonly Arrival[] {
  if (!settings.placement.waitsForCapacity || plan.migrations.length === 0) return [];
  const index = indexCluster(accountMemory(cluster, settings), settings);
  const addedBytes = new Map<string, number>();
  const steps = plan.migrations.map((migration) => {
    const { source, target } = migration;
    const guests = movedGuests(migration).flatMap(({ vmid }) => index.guest(vmid) ?? []);
    // A guest may migrate twice, so it is not always on the node where the cluster has it.
    const moves = guests.map((guest) => ({ guest: { ...guest, node: source }, target }));
    for (const [node, bytes] of memoryChanges(moves)) addTo(addedBytes, node, bytes);
    return { migration, stepBytes: addedBytes.get(target) ?? 0 };
  });
  return [...Map.groupBy(steps, ({ migration }) => migration.target)].flatMap(([name, arrivals]) => {
    const target = index.node(name);
    if (target?.availability !== 'Online') return [];
    const { memoryUsedBytes, memoryTotalBytes: totalBytes } = target.stats;
    const finalBytes = addedBytes.get(name) ?? 0;
    const hostBytes = nonGuestBytes(target, index.cluster);
    const growthBytes = possibleCacheGrowthBytes(target, index.cluster);
    return arrivals.map(({ migration, stepBytes }) => ({
      migration,
      totalBytes,
      hostBytes,
      share: (memoryUsedBytes + index.incomingBytes(name) + stepBytes) / totalBytes,
      finalShare: (memoryUsedBytes - growthBytes + finalBytes) / totalBytes,
      fillsTarget: finalBytes > 0,
    }));
  });
}
