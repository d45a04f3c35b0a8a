import type { Guest } from '../../../src/balancing/model/cluster.ts';
import { examined, gib, volume } from './cluster-model.ts';
import { ballast, planWith, steadyNodes, vm } from './steady-nodes.ts';

export const COPIES = { migration: { containers: 'Restart', localDisks: true } };
export const STORAGES = {
  storages: ['zfs', 'shared'].map((name) => ({
    name,
    shared: name === 'shared',
    nodes: ['pve1', 'pve2', 'pve3'],
  })),
};
export const SHARED = {
  bootDiskBytes: gib(500),
  examination: examined({ volumes: [volume({ bytes: gib(500) })] }),
};

/** Local disks of these sizes in GiB, the boot disk first. */
export function disks(...sizes: readonly number[]): Partial<Guest> {
  const volumes = sizes.map((size, at) =>
    volume({ key: `scsi${at}`, bytes: gib(size), storage: 'zfs', local: true }),
  );
  return { bootDiskBytes: gib(sizes[0] ?? 0), examination: examined({ volumes }) };
}

export const container = (vmid: number, memoryGib: number, diskGib: number) =>
  vm(vmid, memoryGib, 0, { type: 'lxc', ...disks(diskGib) });

/** Returns three nodes. The guests are on pve1, which is filled up to `usedGib`. */
export function clusterWith(guests: readonly Guest[], usedGib = 75) {
  const restGib = guests.reduce((rest, { memoryBytes }) => rest - memoryBytes / gib(1), usedGib);
  return steadyNodes([...guests, ballast(199, restGib), ballast(200, 40), ballast(300, 30)], STORAGES);
}

export const movesOf = (guests: readonly Guest[], usedGib?: number, spec: object = {}) =>
  planWith(clusterWith(guests, usedGib), { ...COPIES, ...spec }).moves;
