import { expect } from 'chai';
import type { Guest } from '../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { cluster, examined, gib, guest, node, volume } from '../../support/balancing/cluster-model.ts';
import { STORAGES } from '../../support/balancing/local-disks.ts';
import { optimize } from '../../support/balancing/placement-settings.ts';

const SIZED = volume({ storage: 'zfs', local: true });
const KNOWN = { examination: examined({ volumes: [SIZED] }) };
const UNLIMITED = { examination: examined({ volumes: [SIZED, { ...SIZED, key: 'mp0', bytes: 'Unknown' }] }) };
const PINNED = { examination: examined({ devices: ['hostpci0'] }) };

const vm = (vmid: number, host: string, gibibytes: number, traits: Partial<Guest>) =>
  guest(vmid, host, {
    memoryBytes: gib(gibibytes),
    memoryMaxBytes: gib(gibibytes),
    cpuUsedShare: 0,
    ...traits,
  });

describe('Optimize, with two full nodes and a copy of unknown length,', () => {
  /** Both nodes use 98 of 100 GiB. Guest 101 relieves pve1. On pve2, guest 201 would, but its copy is unknown. */
  function movedWith(knownGibibytes: number): readonly number[] {
    const guests = [
      vm(100, 'pve1', 83, PINNED),
      vm(101, 'pve1', 15, KNOWN),
      vm(200, 'pve2', 83 - knownGibibytes, PINNED),
      vm(201, 'pve2', 15, UNLIMITED),
      vm(202, 'pve2', knownGibibytes, KNOWN),
    ];
    const nodes = [98, 98, 10].map((memoryUsedGib, at) => node(`pve${at + 1}`, { memoryUsedGib }));
    const relieveAbove = { cpu: 1, memory: 0.9 };
    const plan = makePlan(
      cluster({ nodes, guests, ...STORAGES }),
      optimize({ localDisks: true, relieveAbove }),
    );
    return plan.migrations.map(({ vmid }) => vmid);
  }

  it('takes that copy if the known copies relieve only one of the nodes enough', () => {
    expect(movedWith(3)).to.include.members([101, 201]);
  });

  it('avoids that copy if the known copies relieve both nodes', () => {
    expect(movedWith(12)).to.have.members([101, 202]);
  });
});
