import { expect } from 'chai';
import { type Cluster, onlineNodes } from '../../../../src/balancing/model/cluster.ts';
import type { Inventory } from '../../../../src/proxmox/inventory/inventory.ts';
import {
  type NodeHistories,
  type NodeMinute,
  withNodeHistories,
} from '../../../../src/proxmox/loads/node-history.ts';
import { cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';

/** A node that uses 60 GiB. Unless a case changes it, its guest uses 30 GiB of them, and its cache 20 GiB. */
const withGuestOf = (size: number, traits: Partial<Cluster> = {}) =>
  cluster({
    nodes: [node('pve1', { memoryUsedBytes: gib(60), pveVersion: '9.2.1' })],
    guests: [guest(100, 'pve1', { memoryBytes: gib(size), memoryHostBytes: gib(size) })],
    ...traits,
  });
const rowsWith = (cache: number): readonly NodeMinute[] => [
  { time: 0, cpu: 0.1, memused: gib(60), arcsize: gib(cache) },
];

/** Returns a function that takes an inventory at a time in seconds, and returns the size of the cache in GiB. */
function inventories() {
  const histories: NodeHistories = new Map();
  return async (seconds: number, rows: readonly NodeMinute[], model = withGuestOf(30)) => {
    const inventory = { cluster: model, proxmoxTime: seconds * 1_000 } as Inventory;
    const [read] = onlineNodes((await withNodeHistories(inventory, histories, async () => rows)).cluster);
    return (read?.stats.zfsCacheBytes ?? Number.NaN) / gib(1);
  };
}

describe("an inventory's ZFS cache", () => {
  it('shrinks by the growth of its host once the last reading is a minute old', async () => {
    const cacheAt = inventories();
    expect(await cacheAt(0, rowsWith(20))).to.equal(20);
    expect(await cacheAt(59, rowsWith(6))).to.equal(20);
    expect(await cacheAt(60, rowsWith(6))).to.equal(6);
  });

  for (const [title, rows] of [
    ['has failed', []],
    ['had only rows without data', [{ time: 0 }]],
  ] as const)
    it(`keeps its size after a reading that ${title}, and is read again by the next inventory`, async () => {
      const cacheAt = inventories();
      await cacheAt(0, rowsWith(20));
      expect(await cacheAt(60, rows)).to.equal(20);
      expect(await cacheAt(61, rowsWith(6))).to.equal(6);
    });

  it('is read again by the next inventory if the first reading on version 9 has failed', async () => {
    const cacheAt = inventories();
    expect(await cacheAt(0, [])).to.be.NaN;
    expect(await cacheAt(1, rowsWith(20))).to.equal(20);
  });

  for (const [target, cache] of [
    ['pve1', 12],
    ['pve2', 4],
  ] as const)
    it(`has ${cache} GiB once its guests have grown by 8 GiB, after a reading during a migration to ${target}`, async () => {
      const cacheAt = inventories();
      await cacheAt(0, rowsWith(20));
      await cacheAt(
        60,
        rowsWith(12),
        withGuestOf(30, { incoming: [{ node: target, vmid: 200, bytes: gib(8) }] }),
      );
      expect(await cacheAt(70, rowsWith(12), withGuestOf(38))).to.equal(cache);
    });
});
