import { indexBy, sum, sumBy } from '../../../lib/collections.ts';
import { copiedBytes } from '../../constraints/volumes.ts';
import { MAX_BYTES, memoryDemandBytes } from '../../load/load.ts';
import type { Guest } from '../../model/cluster.ts';
import { compareGuests } from '../../model/order.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';

/**
 * The guests that migrate together: one guest, plus any companions that Proxmox HA moves with it because of a
 * resource affinity rule.
 */
export interface Unit {
  /** The guest for which the migration is requested. */
  readonly guest: Guest;
  readonly companions: readonly Guest[];
}

/**
 * Groups the guests that Proxmox HA moves together. `movable` always contains whole groups, because
 * `guestBlock` blocks either all guests of a group or none.
 */
export function formUnits(movable: readonly Guest[], index: ClusterIndex): readonly Unit[] {
  const byVmid = indexBy(movable, ({ vmid }) => vmid);
  const units: Unit[] = [];
  const joined = new Set<number>();
  // Sorting ensures that the input order does not decide which guest represents a unit.
  for (const guest of movable.toSorted(compareGuests)) {
    if (joined.has(guest.vmid)) continue;
    const others = guest.ha === undefined ? [] : index.movesWith(guest.vmid);
    for (const vmid of others) joined.add(vmid);
    units.push({ guest, companions: others.flatMap((vmid) => byVmid.get(vmid) ?? []) });
  }
  return units;
}

export function unitGuests({ guest, companions }: Unit): readonly Guest[] {
  return companions.length === 0 ? [guest] : [guest, ...companions];
}

/** The fixed cost of each migration, added to the bytes to copy, so that few large migrations beat many small ones. */
export const MIGRATION_COST_BYTES = 4 * 2 ** 30;

/**
 * The extra cost of migrating a running container, which has to restart. The search therefore prefers moving
 * a VM, unless the VM is larger than the container by more than this amount.
 */
const RESTART_COST_BYTES = 4 * 2 ** 30;

/** Whether the guest is down while it migrates. */
export function mustRestart({ type, status }: Guest): boolean {
  return type === 'lxc' && status !== 'stopped';
}

/** Returns the cost of the guest's migration: the bytes to copy, its downtime, and a fixed amount. */
export function migrationCostBytes(guest: Guest, index: ClusterIndex): number {
  const diskBytes = sum(copiedBytes([guest], index).values());
  const downtime = mustRestart(guest) ? RESTART_COST_BYTES : 0;
  return memoryDemandBytes(guest) + Math.min(MAX_BYTES, diskBytes) + downtime + MIGRATION_COST_BYTES;
}

/** Sums a value over the guests of each unit. */
export function sumsOf(units: readonly Unit[], amountOf: (guest: Guest) => number): Float64Array {
  // This is several times faster than `Float64Array.from`, and each plan needs ten of these sums.
  const sums = new Float64Array(units.length);
  units.forEach(({ guest, companions }, unit) => {
    sums[unit] = amountOf(guest) + (companions.length === 0 ? 0 : sumBy(companions, amountOf));
  });
  return sums;
}
