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
