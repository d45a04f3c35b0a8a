import type { HarmedGuest, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';

/**
 * Derives why a guest is watched, and the state of its entry, from the stored fields
 * (docs/development/architecture.md#watching-guests). This file does no I/O.
 */

export type WatchCause =
  /** A node's reboot has started the guest, or should have. */
  | 'Reboot'
  /** Our migration has brought the guest to its node, and nobody has started, reset or moved it since. */
  | 'Arrival'
  /** Our migration has left the guest on its source. */
  | 'FailedMigration'
  /** The guest has been restarted, moved or harmed since our migration. */
  | 'Disturbance';

export function causeOf(guest: WatchedGuest): WatchCause {
  if (guest.migration === undefined) return 'Reboot';
  if (guest.disturbed) return 'Disturbance';
  if (guest.node === guest.target) return 'Arrival';
  return guest.node === guest.source && !isWatchedAnew(guest) ? 'FailedMigration' : 'Disturbance';
}

/** Whether the watch has begun again, as it does once a harmed guest runs. */
function isWatchedAnew({ startTime, since }: WatchedGuest): boolean {
  return startTime === since;
}

/** The state of a harmed guest's entry. The stored field `state` only says what is wrong with the guest. */
export type HarmState = 'Harmed' | 'Retreating' | 'RunsElsewhere' | 'LostTarget' | 'Accepted';

export function harmStateOf(guest: HarmedGuest): HarmState {
  const { acceptedTime, lostTarget, retreat } = guest;
  if (acceptedTime !== undefined) return 'Accepted';
  if (lostTarget) return 'LostTarget';
  if (hasStartedElsewhere(guest) && !guest.nodeWentDown && !guest.locked) return 'RunsElsewhere';
  return retreat === 'Due' || retreat === 'Blocked' || retreat === 'Forbidden' ? 'Retreating' : 'Harmed';
}

/** Whether a start of the guest has failed. Only such harm has a `detail`, which is the error of the start task. */
export function hasFailedToStart({ detail }: { readonly detail?: string | undefined }): boolean {
  return detail !== undefined;
}

/** Whether the guest has failed to start on its target, and runs on another node. */
function hasStartedElsewhere(guest: HarmedGuest): boolean {
  return guest.state === 'Restarted' && hasFailedToStart(guest) && guest.node !== guest.target;
}

/** Whether a failed migration has left the container on its target, where it has not run yet. */
export function mayRetreat({ restart, node, target, proven }: WatchedGuest): boolean {
  return restart === 'Allowed' && node === target && !proven;
}

/** Whether the container has been migrated back, and is not known to run yet. An acceptance does not end that. */
export function isAfterRetreat({ retreat }: HarmedGuest): boolean {
  return retreat === 'Arrived' || retreat === 'Starting';
}

/** Returns the node that may have harmed the guest. A lock, or harm on the source, says nothing about a target. */
export function suspectedNode(guest: HarmedGuest): string | undefined {
  const isHarmedOnTarget = guest.node === guest.target && guest.state !== 'Locked';
  return isHarmedOnTarget || guest.retreat || hasStartedElsewhere(guest) ? guest.target : undefined;
}

/** Whether the watch spans the guest's arrival or boot on its node, which has left a start task there. */
export function spansStart(guest: WatchedGuest): boolean {
  return !isWatchedAnew(guest) && causeOf(guest) !== 'FailedMigration';
}

/**
 * Returns the time from which the guest's tasks on its node count. A migration is dated by the node that the guest has
 * left, whose clock may be ahead. The `startTime` of a reboot has that margin already.
 */
export function tasksCountFrom(guest: WatchedGuest): number {
  const hasMigrated = spansStart(guest) && !(causeOf(guest) === 'Reboot' && guest.node === guest.target);
  return Date.parse(guest.startTime) - (hasMigrated ? MAX_NODE_CLOCK_SKEW_MS : 0);
}
