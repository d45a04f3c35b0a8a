import type { HarmedGuest, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';

/** Whether a watched or harmed guest is listed because a node's reboot has started it, and not for a migration. */
export function isStartedByReboot({ migration }: Pick<WatchedGuest, 'migration'>): boolean {
  return migration === undefined;
}

/**
 * Whether the guest is watched for a migration that has left it on its source. A harmed guest that runs again may be on
 * its source too, but is watched anew with `startTime` equal to `since`, and does not count.
 */
export function hasNeverArrived({ node, source, disturbed, startTime, since }: WatchedGuest): boolean {
  return node === source && !disturbed && startTime !== since;
}

/** Whether the guest has failed to start on its target, and runs on another node. Only that target needs a repair. */
export function hasStartedElsewhere({ state, detail, node, target }: HarmedGuest): boolean {
  return state === 'Restarted' && detail !== undefined && node !== target;
}

/** Whether the watch spans the guest's arrival or boot on its node, which has left a start task there. */
export function spansStart(guest: WatchedGuest): boolean {
  return guest.startTime !== guest.since && !hasNeverArrived(guest);
}

/**
 * Returns the time from which the guest's tasks on its node count. A migration is dated by the node that the guest has
 * left, whose clock may be ahead. The `startTime` of a reboot has that margin already.
 */
export function tasksCountFrom(guest: WatchedGuest): number {
  const hasMigrated = spansStart(guest) && !(isStartedByReboot(guest) && guest.node === guest.target);
  return Date.parse(guest.startTime) - (hasMigrated ? MAX_NODE_CLOCK_SKEW_MS : 0);
}
