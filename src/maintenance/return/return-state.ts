import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import {
  type AbsentGuest,
  absentGuests,
  guestsDueToReturn,
  type Homes,
  homesOf,
  isTied,
} from '../homes/guest-homes.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';

/** `Request` means that a user has asked for the return of all guests, even if they are hard to migrate. */
export type ReturnCause = 'Reboot' | 'Request';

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
  /** The absent guests that a reboot has moved despite their ties, on the promise of a return. */
  readonly absentTied: readonly AbsentGuest[];
}

export function returnStateOf(
  { record, clock }: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
  cause: ReturnCause,
): ReturnState {
  const homes = homesOf(record.status);
  const returning = cause === 'Request' ? homes : guestsDueToReturn(record.object);
  const absent = absentGuests(returning, inventory.cluster);
  const absentTied = cause === 'Reboot' ? absent.filter(isTied) : [];
  return { node, cause, inventory, now: clock.now(), homes, returning, absent, absentTied };
}

export function isAbsent({ absent }: ReturnState, { vmid }: { readonly vmid: number }): boolean {
  return absent.some((each) => each.vmid === vmid);
}
