import { formatTime } from '../../lib/timestamp.ts';
import { describeGuestBlock, type GuestBlock } from '../model/block.ts';
import type { Guest } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import { pursues } from '../model/goals.ts';
import { isStoppedAtRest } from '../model/guest-activity.ts';
import { areWaitsWaived, isWaived } from '../model/impasse.ts';
import type { SkippedGuest } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { companionsOf, guestBlock } from './guest-block.ts';

/**
 * Partitions the guests into movable and skipped ones. Stopped guests are omitted, unless they should leave a
 * drained node.
 *
 * @param whyNotDrained If set, the guests of drained nodes are skipped with this reason.
 */
export function partitionGuests(
  index: ClusterIndex,
  whyNotDrained?: string,
  guests = index.cluster.guests,
): { readonly movable: readonly Guest[]; readonly skipped: readonly SkippedGuest[] } {
  const { settings } = index;
  const movable: Guest[] = [];
  const skipped: SkippedGuest[] = [];
  for (const guest of guests) {
    const isStopped = guest.status === 'stopped' && !guest.template;
    if (isStopped && !leavesForDrain(guest, index)) continue;
    const block = guestBlock(guest, index) ?? lastResortBlock(guest, index);
    if (block)
      skipped.push({ ...skippedGuest(guest, block.kind, describeGuestBlock(block)), ...endOf(block) });
    else if (whyNotDrained !== undefined && isDrained(guest.node, settings.placement))
      skipped.push(skippedGuest(guest, 'NoRoom', whyNotDrained));
    else movable.push(guest);
  }
  return { movable, skipped };
}

/** Returns the time after which the block's description is no longer true. */
function endOf(block: GuestBlock): Pick<SkippedGuest, 'until'> {
  if (block.kind === 'BusyWithTask' && block.due) return { until: formatTime(block.due.startTime) };
  return 'until' in block ? { until: block.until } : {};
}

/** Whether the plan should move the guest because its node is drained. The guest may be unreadable. */
export function leavesForDrain({ vmid, node }: Pick<Guest, 'vmid' | 'node'>, index: ClusterIndex): boolean {
  const { strategy, placement } = index.settings;
  if (strategy !== 'Optimize' || !pursues(index.settings, 'Drain') || !isDrained(node, placement))
    return false;
  const guest = index.guest(vmid);
  if (!placement.leavesStoppedGuests || guest === undefined) return true;
  // HA moves a stopped guest along with its running companions.
  return [guest, ...companionsOf(guest, index)].some((each) => !isStoppedAtRest(each));
}

/**
 * Blocks the guest if it keeps being moved back, is hard to migrate or has started recently, or if HA would
 * move such a guest along with it. A guest on a drained node is not blocked, nor one that is away from the node
 * that it is tied to.
 */
export function lastResortBlock(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  const movedGuests = [guest, ...companionsOf(guest, index)];
  const movedBack = movedGuests.find((each) => each.movedBack)?.movedBack;
  const hardUntil = movedGuests.find((each) => each.hardToMigrateUntil)?.hardToMigrateUntil;
  if ((movedBack ?? hardUntil) !== undefined && !movesRegardless(guest, index)) {
    if (movedBack !== undefined) return { kind: 'MovedBack', ...movedBack };
    if (hardUntil !== undefined && !index.settings.usesLastResort)
      return { kind: 'HardToMigrate', until: hardUntil };
  }
  return recentStartBlock(guest, movedGuests, index);
}

/**
 * Blocks the guest if it has started recently, for a new plan and for a waiting one alike.
 *
 * @param movedGuests The guest, and those that HA would move along.
 */
export function recentStartBlock(
  guest: Guest,
  movedGuests: readonly Guest[],
  index: ClusterIndex,
): GuestBlock | undefined {
  const until = movedGuests
    .flatMap((each) => each.startCooldownUntil ?? [])
    .sort()
    .at(-1);
  if (until === undefined || movesRegardless(guest, index)) return undefined;
  return index.settings.startedGuestsMayLeave?.includes(guest.node)
    ? undefined
    : { kind: 'CoolingDown', until, isAfterStart: true };
}

function movesRegardless(guest: Guest, { settings }: ClusterIndex): boolean {
  if (isWaived(guest, settings) || areWaitsWaived(guest, settings)) return true;
  return guest.homeNode !== undefined || isDrained(guest.node, settings.placement);
}

/** @param target The node that has rejected the guest. */
export function skippedGuest(
  guest: Guest,
  block: SkippedGuest['block'],
  reason: string,
  target?: string,
): SkippedGuest {
  const { vmid, name, node } = guest;
  return { vmid, name, node, block, reason, ...(block === 'NoRoom' && target !== undefined && { target }) };
}
