import { accountMemory } from '../load/memory-account.ts';
import { type Cluster, examined as examinedGuest, type Guest, hasHugepages } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import type { BalanceSettings, Plan, PlannedMigration } from '../model/plan.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import { guestBlock } from './guest-block.ts';
import { hiddenMemoryBlock, ownTargetBlock } from './target-block.ts';
import { replicaFault } from './unknown-copies.ts';
import { copiedBytes } from './volumes.ts';

/** Planning assumes the best of a guest that has not been read. This file checks those assumptions afterwards. */

/**
 * Counts the examined guests whose configurations, now that they have been read, invalidate the plan. Only the planned
 * targets are checked. `besidesCopies` leaves out the guests that only have disks to copy.
 */
export function countRefutingGuests(
  plan: Plan,
  examinedVmids: ReadonlySet<number>,
  cluster: Cluster,
  settings: BalanceSettings,
): { readonly total: number; readonly besidesCopies: number } {
  const migrations = [...plan.migrations, ...(plan.nextRound ?? [])];
  const index = indexCluster(cluster, settings);
  const examinedGuests = cluster.guests.filter(({ vmid }) => examinedVmids.has(vmid));
  const lacksRoomForBalloons =
    examinedGuests.some(hasInflatedBalloon) && !fitsHiddenMemory(migrations, cluster, settings);
  const isRefuting = (vmid: number, migration: PlannedMigration) => {
    const guest = index.guest(vmid);
    if (guest === undefined || !canMigrateAsPlanned(guest, migration, index)) return true;
    const hasTieInDrain = isDrained(migration.source, settings.placement) && examinedGuest(guest)?.ties;
    return (
      hasTieInDrain || hasUndetectedHugepages(guest) || (lacksRoomForBalloons && hasInflatedBalloon(guest))
    );
  };
  const refutingVmids = migrations.flatMap((migration) =>
    [migration, ...migration.companions]
      .filter(({ vmid }) => examinedVmids.has(vmid) && isRefuting(vmid, migration))
      .map(({ vmid }) => vmid),
  );
  const copiedVmids = examinedGuests
    .filter((guest) => copiedBytes([guest], index).size > 0)
    .map(({ vmid }) => vmid);
  return {
    total: new Set([...refutingVmids, ...copiedVmids]).size,
    besidesCopies: new Set(refutingVmids).size,
  };
}

function canMigrateAsPlanned(
  guest: Guest,
  { source, target }: PlannedMigration,
  index: ClusterIndex,
): boolean {
  const node = index.node(target);
  return (
    node?.availability === 'Online' &&
    guestBlock(guest, index) === undefined &&
    ownTargetBlock({ ...guest, node: source }, node, index) === undefined &&
    replicaFault(guest, target) === undefined
  );
}

function hasInflatedBalloon(guest: Guest): boolean {
  return Boolean(examinedGuest(guest)?.balloonedBytes);
}

/** Whether the guest's configuration contradicts what its statistics have suggested about hugepages. */
function hasUndetectedHugepages(guest: Guest): boolean {
  return hasHugepages(guest) !== hasHugepages({ ...guest, examination: undefined });
}

/** Whether each target has room for the hidden memory of its arrivals, even if no guest leaves it. */
function fitsHiddenMemory(
  migrations: readonly PlannedMigration[],
  cluster: Cluster,
  settings: BalanceSettings,
): boolean {
  const index = indexCluster(accountMemory(cluster, settings), settings);
  return [...Map.groupBy(migrations, ({ target }) => index.node(target))].every(([node, arrivals]) => {
    const guests = arrivals
      .flatMap((each) => [each, ...each.companions])
      .flatMap(({ vmid }) => index.guest(vmid) ?? []);
    return node?.availability === 'Online' && hiddenMemoryBlock(guests, node, index) === undefined;
  });
}
