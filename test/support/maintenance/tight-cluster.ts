import type { Cluster, Guest } from '../../../src/balancing/model/cluster.ts';
import type { ExaminedGuest } from '../../../src/balancing/model/guest-examination.ts';
import { targetsOf } from '../../../src/balancing/model/plan.ts';
import { examined, gib, volume } from '../balancing/cluster-model.ts';
import { loaded, vm } from '../balancing/loaded-cluster.ts';
import { type DrainTraits, decidedDrain } from './decided-drain.ts';

/** Builds the guests of pve1, with sizes in GiB, and targets that have little room for them. */

export const MOVES = { migration: { containers: 'Restart', localDisks: true } } as const;
export const SHUTDOWN = { ...MOVES, guestsThatCannotMove: 'Shutdown' } as const;
export const DRAIN = { ...MOVES, action: 'Drain' } as const;

export function liveVm(
  vmid: number,
  size: number,
  traits: Partial<Guest> = {},
  found: Partial<ExaminedGuest> = {},
): Guest {
  return vm(vmid, 'pve1', size, 0, { memoryMaxBytes: gib(size), examination: examined(found), ...traits });
}

export const container = (vmid: number, size: number, traits: Partial<Guest> = {}) =>
  liveVm(vmid, size, { type: 'lxc', name: `ct-${vmid}`, ...traits });
export const localVm = (vmid: number, size: number, disk = 1, traits: Partial<Guest> = {}) =>
  liveVm(vmid, size, traits, { volumes: [volume({ storage: 'local', local: true, bytes: gib(disk) })] });

/** Returns a cluster whose targets have these GiB left below `relieveAbove`, and 50 GiB for disks. */
export function withRoom(
  room: readonly number[],
  guests: readonly Guest[],
  traits: Partial<Cluster> = {},
): Cluster {
  const names = ['pve1', ...room.map((_, at) => `pve${at + 2}`)];
  const residents = room.map((left, at) => {
    const inUse = guests
      .filter((guest) => guest.node === names[at + 1])
      .reduce((sum, { memoryBytes }) => sum + memoryBytes, 0);
    return vm(9_000 + at, `pve${at + 2}`, 90 - left - inUse / gib(1), 0, {
      examination: examined({ devices: ['usb0'] }),
    });
  });
  const fills = names.map((name) => ({ node: name, totalBytes: gib(100), usedBytes: gib(40) }));
  return loaded(names, [...guests, ...residents], {
    storages: [{ name: 'local', shared: false, nodes: names, fills }],
    ...traits,
  });
}

export async function outcomeOf(cluster: Cluster, traits: DrainTraits) {
  const { shutDown, guests, drain } = await decidedDrain(cluster, traits);
  return {
    down: shutDown,
    moved: [...targetsOf(drain.plan.migrations).keys()].sort((one, other) => one - other),
    stuck: guests.flatMap(({ vmid, why }) => (why ? `${vmid} ${why.remedies}: ${why.message}` : [])),
  };
}
