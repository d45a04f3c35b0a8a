import { expect } from 'chai';
import { gib, node } from '../../../support/balancing/cluster-model.ts';
import { decide, haVm, type Lab, MIGRATE } from '../../../support/maintenance/home-decisions.ts';
import { liveVm } from '../../../support/maintenance/tight-cluster.ts';

describe("a drain's advice about the ZFS cache of Proxmox VE 8", () => {
  /** This node uses far more memory than its guests. */
  const nodes = { pve1: node('pve1', { pveVersion: '8.4.1', memoryUsedBytes: gib(80) }) };
  const CASES: readonly (readonly [string, Lab, boolean])[] = [
    ['all guests fit', { guests: [liveVm(101, 10)] }, false],
    ['a guest lacks memory', { guests: [liveVm(101, 50)] }, true],
    ['HA could move a guest with a home node', {}, false],
    [
      'HA could move that guest, and another guest migrates',
      { guests: [haVm(100, 10), liveVm(101, 1)] },
      false,
    ],
    ["HA's target lacks memory", { ...MIGRATE, room: [5, 30] }, true],
    ['a guest goes down because of its failback', { spec: { haGuestsThatCannotMove: 'Shutdown' } }, true],
  ];
  for (const [title, lab, isGiven] of CASES)
    it(`is ${isGiven ? 'given' : 'absent'} if ${title}`, async () => {
      const { cacheAdvice = [] } = await decide({ ...lab, nodes });
      expect(cacheAdvice.join(' ').includes('load.zfsCache')).to.equal(isGiven);
    });
});

describe('a drain that lacks room while the growth of a ZFS cache is not yet measured', () => {
  /** The guests of this target use 60 GiB, and its cache seems to have grown by 25 GiB. */
  const grown = (name: string) => ({
    [name]: node(name, { memoryUsedBytes: gib(86), zfsCacheBytes: gib(26), zfsCacheGrowthBytes: gib(25) }),
  });
  const remediesFor = async (size: number, lab: Lab) =>
    (await decide({ room: [5, 30], guests: [liveVm(101, size)], ...lab })).guests[0]?.why?.remedies;

  it('waits if its guest fits once that growth proves to be cache', async () =>
    expect(await remediesFor(20, { nodes: grown('pve3') })).to.deep.equal(['Wait']));

  it('asks for room if its guest is too large either way', async () =>
    expect(await remediesFor(50, { nodes: grown('pve3') })).to.deep.equal(['FreeCapacity']));

  it('asks for room if a policy keeps the node with that cache empty', async () =>
    expect(
      await remediesFor(20, { nodes: grown('pve3'), placement: { drainNodes: ['pve3'] } }),
    ).to.deep.equal(['FreeCapacity']));

  it('names the target whose cache has grown', async () => {
    const nodes = { ...grown('pve1'), ...grown('pve3') };
    const { guests } = await decide({ room: [5, 30], guests: [liveVm(101, 20)], nodes });
    expect(guests[0]?.why?.message).to.include('the ZFS cache of pve3 may have grown');
  });
});
