import type { HarmedGuest, Incident, WatchedGuest } from '../../../src/api/generated/pve-cluster.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import type { Inventory } from '../../../src/proxmox/inventory/inventory.ts';

/** Builds the entries of a watch record for table tests. Times are given in seconds since the guest's arrival. */

const ARRIVAL = Date.UTC(2026, 0, 5, 12);

export const msAt = (seconds: number) => ARRIVAL + seconds * 1_000;
export const timeAt = (seconds: number) => formatTime(msAt(seconds));

/** Returns VM 101, which a maintenance has migrated from pve1 to pve2. A change to undefined removes a field. */
export function watched(changes: object = {}): WatchedGuest {
  const place = { node: 'pve2', source: 'pve1', target: 'pve2', migration: 'm1' };
  const entry = { vmid: 101, type: 'qemu', name: 'web', ...place, startTime: timeAt(-30), since: timeAt(0) };
  return JSON.parse(JSON.stringify({ ...entry, ...changes }));
}

/** Like `watched`, for a guest that a policy has migrated. */
export function balanced(changes: object = {}): WatchedGuest {
  return watched({ balancing: true, hasRun: true, ...changes });
}

/** Returns VM 101, which was found stopped a minute after its arrival. */
export function harmed(changes: object = {}): HarmedGuest {
  return watched({ state: 'Stopped', harmTime: timeAt(60), ...changes }) as HarmedGuest;
}

/** Returns the incident of VM 100 on pve2, from 1,000 seconds before the arrival of VM 101. */
export function incident(changes: Partial<Incident> = {}): Incident {
  return { node: 'pve2', vmid: 100, type: 'qemu', time: timeAt(-1_000), ...changes };
}

/** Returns an inventory that has only online nodes, with these uptimes in seconds. */
export function inventoryAt(seconds: number, uptimes: Readonly<Record<string, number>>): Inventory {
  const nodes = Object.entries(uptimes).map(([name, uptimeSeconds]) => ({
    name,
    uptimeSeconds,
    availability: 'Online',
  }));
  return {
    proxmoxTime: msAt(seconds),
    quorate: true,
    cluster: { nodes, guests: [], unreadable: [] },
  } as unknown as Inventory;
}
