import { describeGuestBlock, type GuestBlock } from '../model/block.ts';
import type { Cluster, Guest } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import { pursues } from '../model/goals.ts';
import type { BalanceSettings, SkippedGuest } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { companionsOf, guestBlock } from './guest-block.ts';

export interface PartitionedGuests {
  /** The movable guests by node name. */
  readonly movable: ReadonlyMap<string, readonly Guest[]>;
  readonly skipped: readonly SkippedGuest[];
}

/**
 * Partitions the guests into movable and skipped ones. Stopped guests are omitted, unless they should leave a
 * drained node.
 *
 * @param whyNotDrained If set, the guests of drained nodes are skipped with this reason.
 */
export function partitionGuests(
  cluster: Cluster,
  index: ClusterIndex,
  settings: BalanceSettings,
  whyNotDrained?: string,
): PartitionedGuests {
  const movable: Guest[] = [];
  const skipped: SkippedGuest[] = [];
  for (const guest of cluster.guests) {
    const isStopped = guest.status === 'stopped' && !guest.template;
    if (isStopped && !leavesForDrain(guest, index, settings)) continue;
    const block = guestBlock(guest, index, settings) ?? lastResortBlock(guest, index, settings);
    if (block !== undefined) skipped.push(skippedGuest(guest, block.kind, describeGuestBlock(block)));
    else if (whyNotDrained !== undefined && isDrained(guest.node, settings.placement))
      skipped.push(skippedGuest(guest, 'NoRoom', whyNotDrained));
    else movable.push(guest);
  }
  return { movable: Map.groupBy(movable, ({ node }) => node), skipped };
}

/** Whether the plan should move the guest because its node is drained. The guest may be unreadable. */
export function leavesForDrain(
  { vmid, node }: Pick<Guest, 'vmid' | 'node'>,
  index: ClusterIndex,
  settings: BalanceSettings,
): boolean {
  const { strategy, placement } = settings;
  if (strategy !== 'Optimize' || !pursues(settings, 'Drain') || !isDrained(node, placement)) return false;
  const guest = index.guest(vmid);
  if (!placement.leavesStoppedGuests || guest === undefined) return true;
  // HA moves a stopped guest along with its running companions.
  return [guest, ...companionsOf(guest, index)].some(({ status }) => status !== 'stopped');
}

/**
 * Blocks the guest if it is marked as hard to migrate, or if HA would move such a guest along with it. A
 * guest on a drained node is not blocked, nor one that is away from the node that it is tied to.
 */
function lastResortBlock(
  guest: Guest,
  index: ClusterIndex,
  { placement, usesLastResort }: BalanceSettings,
): GuestBlock | undefined {
  const until =
    guest.hardToMigrateUntil ??
    companionsOf(guest, index).find((each) => each.hardToMigrateUntil)?.hardToMigrateUntil;
  return until === undefined ||
    usesLastResort ||
    guest.homeNode !== undefined ||
    isDrained(guest.node, placement)
    ? undefined
    : { kind: 'HardToMigrate', until };
}

export function skippedGuest(guest: Guest, block: SkippedGuest['block'], reason: string): SkippedGuest {
  const { vmid, name, node } = guest;
  return { vmid, name, node, block, reason };
}
