import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { windowState } from '../../policy/windows.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { guestsAwayByHa } from '../homes/away-guests.ts';
import {
  type AbsentGuest,
  absentGuests,
  filterHomes,
  guestsDueToReturn,
  type Homes,
  homesOf,
  isTied,
  isTiedGuest,
} from '../homes/guest-homes.ts';
import { hasForgottenAbsentGuest } from '../homes/guest-places.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { isMovedSinceFailure } from './moved-guests.ts';

/**
 * Why guests return.
 * - `Reboot`: their node is back.
 * - `Release`: the window has no time left for the reboot of a half-drained node. Only tied guests return.
 * - `Request`: a user has asked for the return of all guests, even if they are hard to migrate.
 */
export type ReturnCause = 'Reboot' | 'Release' | 'Request';

/** How far a return has come, at the start of one step. */
export interface ReturnState {
  /** The active node. */
  readonly node: MaintainedNode;
  readonly cause: ReturnCause;
  readonly inventory: Inventory;
  /** When the step began, on the operator's clock. */
  readonly now: number;
  /** The home of every guest that the maintenance has recorded. */
  readonly homes: Homes;
  /** The homes of the guests that are due to return now. */
  readonly returning: Homes;
  /** The guests that are due to return, and are not at home. */
  readonly absent: readonly AbsentGuest[];
  /** The guests that would be due, but stay because somebody has moved them since their first attempt. */
  readonly movedGuests: readonly AbsentGuest[];
  /** Whether further guests are due, but wait for the next window. */
  readonly awaitsWindow: boolean;
  /** Whether a guest may migrate now, be it to its home or to make room. */
  mayMigrate(guest: { readonly vmid: number }): boolean;
  /** Whether no guest of the maintenance is away, including those that are not due to return. */
  readonly areAllHome: boolean;
}

export function returnStateOf(
  { record, clock, scratch }: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
  cause: ReturnCause,
): ReturnState {
  const { cluster } = inventory;
  const now = clock.now();
  const homes = homesOf(record.status);
  const isWindowClosed =
    cause !== 'Request' && windowState(record.object.spec.windows, now).kind === 'Closed';
  const liveVmids = new Set(
    cluster.guests
      .filter(({ type, status }) => type === 'qemu' && status !== 'stopped')
      .map(({ vmid }) => vmid),
  );
  const dueHomes = {
    Reboot: guestsDueToReturn(record.object),
    Release: filterHomes(homes, isTied),
    Request: homes,
  }[cause];
  const movedGuests = absentGuests(dueHomes, cluster).filter((guest) =>
    isMovedSinceFailure(guest, record.status.history ?? [], scratch.retried?.ids),
  );
  const mayMigrate = ({ vmid }: { readonly vmid: number }) =>
    !movedGuests.some((guest) => guest.vmid === vmid) &&
    (!isWindowClosed || liveVmids.has(vmid) || isTiedGuest(homes, vmid));
  const returning = filterHomes(dueHomes, mayMigrate);
  const absent = absentGuests(returning, cluster);
  const awaitsWindow = absentGuests(dueHomes, cluster).length > absent.length + movedGuests.length;
  const awayGuests = [...absentGuests(homes, cluster), ...guestsAwayByHa(node.name, cluster, record.status)];
  const areAllHome = awayGuests.length === 0 && !hasForgottenAbsentGuest(record.status);
  return {
    node,
    cause,
    inventory,
    now,
    homes,
    returning,
    absent,
    movedGuests,
    awaitsWindow,
    mayMigrate,
    areAllHome,
  };
}

export function isAbsent({ absent }: ReturnState, { vmid }: { readonly vmid: number }): boolean {
  return absent.some((each) => each.vmid === vmid);
}
