import type {
  BalancePolicyStatus,
  HistoryEntry,
  MigrationEntry,
} from '../../../src/api/generated/balance-policy.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { MAX_COOLDOWNS } from '../../../src/migrations/record/cooldowns.ts';
import type { WatchRecord } from '../../../src/migrations/watch/watch-record.ts';
import { holdPoolOf } from '../../../src/proxmox/inventory/hold-pools.ts';
import { describeLock } from '../../../src/proxmox/nodes/reboot-lock.ts';
import type { FakeProxmoxCluster } from '../proxmox-cluster/fake-proxmox-cluster.ts';

/** What earlier work may have left on the small cluster: records in a status, watched guests, and locks. */

/** Returns a time on the operator's clock, so many seconds from now. */
export function operatorTime(proxmox: FakeProxmoxCluster, seconds: number): string {
  return formatTime(proxmox.now() - proxmox.aheadMs + seconds * 1_000);
}

export function proxmoxTime(proxmox: FakeProxmoxCluster, seconds: number): string {
  return formatTime(proxmox.now() + seconds * 1_000);
}

const GUEST_601 = { vmid: 601, type: 'qemu', name: 'vm-601' } as const;

export function ended(
  proxmox: FakeProxmoxCluster,
  secondsAgo: number,
  traits: Partial<HistoryEntry> = {},
): HistoryEntry {
  const endTime = proxmoxTime(proxmox, -secondsAgo);
  return {
    id: `ended-${secondsAgo}`,
    ...GUEST_601,
    source: 'pve5',
    target: 'pve6',
    outcome: 'Succeeded',
    endTime,
    ...traits,
  };
}

export function inFlight(proxmox: FakeProxmoxCluster, traits: Partial<MigrationEntry> = {}): MigrationEntry {
  const { identity } = proxmox;
  const intentTime = proxmoxTime(proxmox, 0);
  return {
    id: 'open',
    ...GUEST_601,
    source: 'pve6',
    target: 'pve5',
    state: 'Running',
    identity,
    intentTime,
    ...traits,
  };
}

/** Returns the history of three failures in a row, of three guests and to two targets. */
export function failures(proxmox: FakeProxmoxCluster): readonly HistoryEntry[] {
  return ['pve2', 'pve6', 'pve2'].map((target, at) =>
    ended(proxmox, 60 + at, { vmid: 900 + at, target, outcome: 'Failed' }),
  );
}

export function cooldown(proxmox: FakeProxmoxCluster, vmid: number, failures = 0) {
  return { vmid, until: operatorTime(proxmox, 600), failures };
}

/** Returns a list of cooldowns that has room for so many more guests. */
export function fullCooldowns(proxmox: FakeProxmoxCluster, room = 0) {
  return Array.from({ length: MAX_COOLDOWNS - room }, (_, at) => cooldown(proxmox, 1_000 + at));
}

export function failingTarget(
  proxmox: FakeProxmoxCluster,
  node: string,
): Pick<BalancePolicyStatus, 'failingTargets'> {
  return { failingTargets: [{ node, since: proxmoxTime(proxmox, -60), failures: 2 }] };
}

/** Returns guest 601, as it is watched after a migration to its node. */
export function watchedGuest(proxmox: FakeProxmoxCluster) {
  const times = { startTime: proxmoxTime(proxmox, -120), since: proxmoxTime(proxmox, -100) };
  return { ...GUEST_601, node: 'pve6', source: 'pve5', target: 'pve6', migration: 'earlier', ...times };
}

/** Stops guest 601, and returns the record that lists it as harmed. */
export function harmedGuest(proxmox: FakeProxmoxCluster): WatchRecord {
  Object.assign(proxmox.guests.get(601) ?? {}, { status: 'stopped' });
  return {
    harmedGuests: [{ ...watchedGuest(proxmox), state: 'Stopped', harmTime: proxmoxTime(proxmox, -60) }],
  };
}

/** Returns the record of a node on which these guests have come to harm. */
export function incidents(proxmox: FakeProxmoxCluster, node: string, vmids = [901, 902]): WatchRecord {
  return { incidents: vmids.map((vmid) => ({ node, vmid, type: 'qemu', time: proxmoxTime(proxmox, -60) })) };
}

/** Returns the record of a guest that may have been harmed while guest 601 was being watched. */
export function possibleHarm(proxmox: FakeProxmoxCluster): WatchRecord {
  const watched = { ...watchedGuest(proxmox), balancing: true, hasRun: true, proven: true };
  return { watchedGuests: [watched], ...incidents(proxmox, 'pve6', [901]) };
}

/** Lists a migration by which root has brought guest 101 to its node. By default, it came from a node that no plan uses. */
export function migratedByRoot(proxmox: FakeProxmoxCluster, secondsAgo: number, source = 'pve6'): void {
  const { readInventory } = proxmox;
  const endTime = proxmox.now() - secondsAgo * 1_000;
  const listedMigrations = [
    {
      vmid: 101,
      user: 'root@pam',
      source,
      target: 'pve1',
      startTime: endTime,
      endTime,
      state: 'Succeeded',
      cause: 'User',
    },
  ] as const;
  proxmox.readInventory = async (signal) => ({ ...(await readInventory(signal)), listedMigrations });
}

/** Marks a node as a maintenance of `cslb` does while it keeps the node empty. */
export function holdByCommand(proxmox: FakeProxmoxCluster, node: string): void {
  const { readInventory } = proxmox;
  proxmox.readInventory = async (signal) => {
    const inventory = await readInventory(signal);
    return { ...inventory, pools: [...inventory.pools, holdPoolOf(node)] };
  };
}

/** Marks and locks a node as a maintenance of `cslb` does while it works on the node. */
export function lockByCommand(proxmox: FakeProxmoxCluster, node: string): void {
  holdByCommand(proxmox, node);
  const holder = { id: 'other', name: 'cslb', cluster: 'other', time: proxmoxTime(proxmox, 0), guests: [] };
  proxmox.power.lock = describeLock({ ...holder, node, isLease: true });
}
