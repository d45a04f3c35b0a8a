import { type Guest, guestRoomBytes, hasHugepages } from '../cluster.ts';
import type { ClusterIndex } from '../cluster-index.ts';
import { copiedBytes } from '../disk-room.ts';
import { compareGuests } from '../order.ts';

/** What one migration moves: a guest, with its companions where Proxmox HA moves some along. */
export interface Unit {
  /** The one that the migration is requested for. */
  readonly guest: Guest;
  readonly companions: readonly Guest[];
}

/** Joins guests that Proxmox HA moves together. If one of them may move, all of them may (see `guestBlock`). */
export function formUnits(movable: readonly Guest[], index: ClusterIndex): readonly Unit[] {
  const byVmid = new Map(movable.map((guest) => [guest.vmid, guest]));
  const units: Unit[] = [];
  const joined = new Set<number>();
  // Sorted, so that the order of the guests does not decide which one represents the others.
  for (const guest of [...movable].sort(compareGuests)) {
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

/** The cost of a migration in addition to the bytes that it copies (docs/guides/policy.md, Optimize). */
export const MIGRATION_COST_BYTES = 4 * 2 ** 30;

/** The price of a container's downtime: a VM that is larger by less than this migrates in its place. */
const RESTART_COST_BYTES = 4 * 2 ** 30;

/** Whether the guest is down while it migrates. */
export function mustRestart({ type, status }: Guest): boolean {
  return type === 'lxc' && status !== 'stopped';
}

/** Beyond any machine; keeps sums finite whatever a cluster says. */
const MOST_BYTES = 1e18;

/** The memory that the guest frees on its node and takes on its target. A stopped guest takes none. */
export function memoryDemandBytes(guest: Guest): number {
  if (guest.status === 'stopped') return 0;
  if (hasHugepages(guest)) return roomDemandBytes(guest);
  return Math.min(MOST_BYTES, guest.memoryHostBytes > 0 ? guest.memoryHostBytes : guest.memoryBytes);
}

/** What the target must have free. */
export function roomDemandBytes(guest: Guest): number {
  return guest.status === 'stopped' ? 0 : Math.min(MOST_BYTES, guestRoomBytes(guest));
}

/** What the guest's migration costs: the bytes to be copied, its downtime, and a fixed price. */
export function migrationCostBytes(guest: Guest, index: ClusterIndex): number {
  const diskBytes = [...copiedBytes([guest], index).values()].reduce((sum, bytes) => sum + bytes, 0);
  const downtime = mustRestart(guest) ? RESTART_COST_BYTES : 0;
  return memoryDemandBytes(guest) + Math.min(MOST_BYTES, diskBytes) + downtime + MIGRATION_COST_BYTES;
}

/** By unit: the sum of a figure of its guests. */
export function sumsOf(units: readonly Unit[], figureOf: (guest: Guest) => number): Float64Array {
  return Float64Array.from(units, (unit) =>
    unitGuests(unit).reduce((sum, guest) => sum + figureOf(guest), 0),
  );
}
