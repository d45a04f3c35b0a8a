import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import {
  type AbsentGuest,
  absentGuests,
  guestsDueToReturn,
  type Homes,
  homesOf,
} from '../homes/guest-homes.ts';
import { hasForgottenAbsentGuest } from '../homes/guest-places.ts';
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
  /** Whether no guest of the maintenance is away, including those that are not due to return. */
  readonly areAllHome: boolean;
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
  const areAllHome =
    absentGuests(homes, inventory.cluster).length === 0 && !hasForgottenAbsentGuest(record.status);
  return { node, cause, inventory, now: clock.now(), homes, returning, absent, areAllHome };
}

export function isAbsent({ absent }: ReturnState, { vmid }: { readonly vmid: number }): boolean {
  return absent.some((each) => each.vmid === vmid);
}
