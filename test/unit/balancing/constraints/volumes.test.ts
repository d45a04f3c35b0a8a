import { expect } from 'chai';
import { copiedBytes, neededBytes, unsizedObstacles } from '../../../../src/balancing/constraints/volumes.ts';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings } from '../../../../src/balancing/model/plan.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import {
  cluster,
  examined,
  gib,
  guest,
  node,
  settings,
  volume,
} from '../../../support/balancing/cluster-model.ts';

describe('the guess for an unused disk beside a sized disk on the same storage', () => {
  it("is all of the storage's usage that the sized disk does not explain", () => {
    const sized = volume({ storage: 'zfs', local: true, bytes: gib(100) });
    const volumes = [sized, { ...sized, key: 'unused0', bytes: 'Unknown' } as const];
    const vm = guest(100, 'pve1', { examination: examined({ volumes }) });
    const fills = [{ node: 'pve1', totalBytes: gib(1_000), usedBytes: gib(160) }];
    const storages = [{ name: 'zfs', shared: false, nodes: ['pve1'], fills }];
    const index = indexCluster(cluster({ nodes: [node('pve1')], guests: [vm], storages }), settings());

    expect(copiedBytes([vm], index).get('zfs')).to.equal(gib(160));
  });
});

describe('the space that guests need on a target', () => {
  const root = volume({ storage: 'zfs', local: true, bytes: gib(32) });
  const unused = { ...root, key: 'unused0', bytes: 'Unknown' } as const;
  const vmWith = (vmid: number, host: string, ...volumes: readonly (typeof root)[]) =>
    guest(vmid, host, { examination: examined({ volumes }) });
  const detached = vmWith(100, 'pve1', root, unused);
  const usedGib = { pve1: 450, pve2: 20, pve3: 800 };
  const fills = Object.entries(usedGib).map(([name, used]) => ({
    node: name,
    totalBytes: gib(1_000),
    usedBytes: gib(used),
  }));
  const storages = ['zfs', 'lvm'].map((name) => ({
    name,
    shared: false,
    nodes: Object.keys(usedGib),
    fills,
  }));
  const indexOf = (guests: readonly Guest[], changes: Partial<BalanceSettings> = {}) =>
    indexCluster(cluster({ nodes: [node('pve1')], guests, storages }), { ...settings(), ...changes });
  const pinned = (vmid: number, more: { readonly isReturn?: true }): Partial<BalanceSettings> => {
    const guests = { vmids: [vmid], tags: [], pools: [] };
    const rule = {
      name: 'home',
      type: 'Pin',
      enforcement: 'Required',
      guests,
      nodes: ['pve3'],
      ...more,
    } as const;
    return { placement: { ...settings().placement, rules: [rule] } };
  };

  const cases: readonly (readonly [string, readonly Guest[], number, Partial<BalanceSettings>?])[] = [
    ['their configured size if every disk has one', [vmWith(100, 'pve1', root)], 32],
    ["all data of the source's storage if a disk has no size", [detached], 450],
    ['those data only once for guests of one node', [detached, vmWith(101, 'pve1', root, unused)], 450],
    ['the sum for guests of different nodes', [detached, vmWith(101, 'pve3', unused)], 1_250],
    ['the known sizes if those exceed the data of a thin pool', [vmWith(100, 'pve2', root, unused)], 32],
    [
      'unlimited if the source reports no usage',
      [vmWith(100, 'pve4', root, unused)],
      Number.POSITIVE_INFINITY,
    ],
    [
      'not raised by a disk on another storage',
      [vmWith(100, 'pve1', root, { ...unused, storage: 'lvm' })],
      32,
    ],
    ['the known sizes in the failover check', [detached], 32, { unknownCopies: 'Ignore' }],
    ['the known sizes on the way home', [detached], 32, pinned(100, { isReturn: true })],
    ["not lowered by another guest's return", [detached], 450, pinned(101, { isReturn: true })],
    ["not lowered by a user's Pin rule", [detached], 450, pinned(100, {})],
  ];
  for (const [title, guests, neededGib, changes] of cases)
    it(`is ${title}`, () => {
      expect(neededBytes(guests, indexOf(guests, changes)).get('zfs')).to.equal(neededGib * gib(1));
    });

  it('is blamed on a disk without a size only where the sized disks fit', () => {
    const keysOf = (vm: Guest, target: string) => unsizedObstacles([vm], target, indexOf([vm]));
    const onTwoStorages = vmWith(100, 'pve1', root, unused, { ...unused, key: 'unused1', storage: 'lvm' });
    expect(keysOf(onTwoStorages, 'pve3')).to.deep.equal(['unused0']);
    expect(keysOf(detached, 'pve2')).to.deep.equal([]);
    expect(keysOf(vmWith(100, 'pve1', { ...root, bytes: gib(200) }, unused), 'pve3')).to.deep.equal([]);
  });
});
