import { matchesShortened } from '../../lib/text/shortened-text.ts';
import { accountMemory } from '../load/memory-account.ts';
import { describeGuestBlock, describeTargetBlock, type TargetBlock } from '../model/block.ts';
import {
  type Cluster,
  examined as examinedGuest,
  type Guest,
  hasHugepages,
  type OnlineNode,
} from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import type { BalanceSettings, Companion, Plan, PlannedMigration } from '../model/plan.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import { controlPlaneBlock } from './control-planes.ts';
import { companionsOf, guestBlock } from './guest-block.ts';
import { headroomBlock, remainingMemoryShare } from './headroom.ts';
import { saturatedNodes, saturationBlock } from './saturated-nodes.ts';
import { hiddenMemoryBlock, ownTargetBlock, targetBlock } from './target-block.ts';
import { copiedBytes } from './volumes.ts';

/**
 * Returns why a planned migration must not start now, or undefined if it may. This checks only safety, not
 * whether the migration still improves the balance.
 */
export function whyNoLongerPossible(
  migration: PlannedMigration,
  given: Cluster,
  settings: BalanceSettings,
): string | undefined {
  const cluster = accountMemory(given, settings);
  const guest = cluster.guests.find(({ vmid }) => vmid === migration.vmid);
  if (!guest) return 'the guest is gone, or the operator cannot read it';
  if (!isSameGuest(guest, migration)) {
    return `VMID ${guest.vmid} is now another guest (${guest.type} '${guest.name}')`;
  }
  if (guest.node !== migration.source) return `the guest is now on ${guest.node}`;
  const index = indexCluster(cluster, settings);
  const block = guestBlock(guest, index);
  if (block) return describeGuestBlock(block);
  const target = index.node(migration.target);
  if (!target) return `${migration.target} is no longer in the cluster`;
  const companions = companionsOf(guest, index);
  if (!isSameGroup(companions, migration)) return 'Proxmox HA would now move other guests along';
  const targetsBlock =
    targetBlock(guest, target, index, companions) ??
    controlPlaneBlock([guest, ...companions], target.name, index) ??
    (target.availability === 'Online'
      ? (headroomBlock([guest], target, index) ?? saturatedTargetBlock([guest, ...companions], target, index))
      : undefined);
  return targetsBlock && describeTargetBlock(targetsBlock, target.name);
}

/**
 * Rejects a target that a guest has come to saturate since the plan, unless the migration may be urgent. The host's own
 * load does not count, because a guest that has just left looks like it.
 */
function saturatedTargetBlock(
  moved: readonly Guest[],
  target: OnlineNode,
  index: ClusterIndex,
): TargetBlock | undefined {
  const { placement, relieveAbove, strategy } = index.settings;
  const saturations = saturatedNodes(index);
  if (saturations.get(target.name)?.guest === undefined) return undefined;
  const mayBeUrgent = ({ vmid, node, homeNode }: Guest) => {
    const source = index.node(node);
    const isFull =
      source?.availability === 'Online' && remainingMemoryShare(source, index) > relieveAbove.memory;
    const mayRepair =
      isDrained(node, placement) || homeNode !== undefined || index.requiredRulesOf(vmid).length > 0;
    return isFull || (strategy === 'Optimize' && mayRepair);
  };
  return moved.some(mayBeUrgent) ? undefined : saturationBlock(moved, target, saturations);
}

function isSameGroup(companions: readonly Guest[], migration: PlannedMigration): boolean {
  const { companions: planned } = migration;
  const isPlanned = (guest: Guest) =>
    planned.some((each) => each.vmid === guest.vmid && isSameGuest(guest, each));
  return companions.length === planned.length && companions.every(isPlanned);
}

/** Whether the guest has the planned type and name. A plan stored for approval may have a truncated name. */
function isSameGuest({ type, name }: Guest, planned: Companion): boolean {
  return planned.type === type && matchesShortened(planned.name, name);
}

/**
 * Counts the `examined` guests whose configurations, now that they have been read, invalidate the plan. Planning
 * assumed that these guests can migrate, have no ties, no local disks to copy, no inflated balloon and no
 * undetected hugepages. Only the planned targets are checked.
 */
export function countRefutingGuests(
  { migrations }: Plan,
  examined: ReadonlySet<number>,
  cluster: Cluster,
  settings: BalanceSettings,
): number {
  const index = indexCluster(cluster, settings);
  const findsBalloon = cluster.guests.some(
    (guest) => examined.has(guest.vmid) && examinedGuest(guest)?.balloonedBytes,
  );
  const lacksRoomForBalloons = findsBalloon && !fitsHiddenMemory(migrations, cluster, settings);
  const isAsAssumed = (vmid: number, { source, target }: PlannedMigration) => {
    const [guest, node] = [index.guest(vmid), index.node(target)];
    return (
      guest !== undefined &&
      node?.availability === 'Online' &&
      guestBlock(guest, index) === undefined &&
      ownTargetBlock({ ...guest, node: source }, node, index) === undefined &&
      !(isDrained(source, settings.placement) && examinedGuest(guest)?.ties) &&
      !(lacksRoomForBalloons && examinedGuest(guest)?.balloonedBytes) &&
      copiedBytes([guest], index).size === 0 &&
      hasHugepages(guest) === hasHugepages({ ...guest, examination: undefined })
    );
  };
  const refuting = migrations.flatMap((migration) =>
    [migration, ...migration.companions]
      .filter(({ vmid }) => examined.has(vmid) && !isAsAssumed(vmid, migration))
      .map(({ vmid }) => vmid),
  );
  return new Set(refuting).size;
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
