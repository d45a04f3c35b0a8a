// @extended: It is slow.
import { expect } from 'chai';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { cluster, gib, node } from '../../../support/balancing/cluster-model.ts';
import { vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';

/** Each guest's memory in GiB and its busy CPUs, on nodes that are 83, 90 and 88 % full after a drain. */
const GUESTS: Readonly<Record<string, readonly string[]>> = {
  pve02: [
    '3.4/1.4 5.2/0.3 19.8/1.9 7/0.3 11.4/0.2 7.9/0.4 7.5/0.2 16.8/2.3 13.4/0.9 7.9/1.1 7/0.3',
    '20.6/2.7 3.7/1.7 3.5/0.6 2.4/0.1 6.3/0.1 3.2/0.3 8/1.2 8.7/0.7 3.7/0.3 11.9/6.6 12.1/1.9',
    '2.5/1.1 13.7/0.2',
  ],
  pve03: [
    '56/3.3 4/1.7 1.8/0.7 13.7/0.4 39.2/1.2 3.9/1.7 7.5/0.3 6.5/5.2 12.2/2.2 2.7/0.4 7.9/0.6',
    '9.3/0.2 7.2/0.3 34.2/0.3 6.6/1.1 13.1/0.9',
  ],
  pve04: [
    '2.1/1.1 8.1/1 11.8/0.7 9.2/0.5 9.2/1.8 7.5/0.6 15.9/0.4 7.1/0.4 7.1/0.6 19.1/0.7 7.8/0.4',
    '24.1/0.3 4.1/1.4 5.4/0.4 22.8/0.4 10.1/1 18.4/1.4 7/1 4.2/0.5 20.9/0.4',
  ],
};

function fullCluster() {
  const loads = Object.entries(GUESTS).flatMap(([name, lines]) =>
    lines.flatMap((line) => line.split(' ')).map((text) => ({ name, load: text.split('/').map(Number) })),
  );
  const guests = loads.map(({ name, load: [memoryGib = 0, busyCpus] }, position) =>
    vm(100 + position, name, memoryGib, busyCpus, { memoryMaxBytes: gib(memoryGib) }),
  );
  const nodes = Object.keys(GUESTS).map((name) => {
    const here = guests.filter((guest) => guest.node === name);
    const memoryUsedBytes = here.reduce((sum, { memoryBytes }) => sum + memoryBytes, gib(4));
    const busyCpus = here.reduce((sum, { cpuUsedShare, cpuCount }) => sum + cpuUsedShare * cpuCount, 0.5);
    const memory = {
      memoryTotalBytes: gib(256),
      memoryUsedBytes,
    };
    return node(name, { ...memory, cpuThreads: 48, cpuUsedShare: busyCpus / 48 });
  });
  return cluster({ nodes, guests });
}

describe('Optimize on nodes whose memory is nearly full', () => {
  it('evens out the CPU load by a swap that leaves headroom, although a cheaper swap would leave none', () => {
    const settings = optimize({
      tolerance: 0.1,
      targetSpread: 0.05,
      weights: { cpu: 1, memory: 1 },
      relieveAbove: { cpu: 0.95, memory: 0.92 },
      placement: { memoryReserveFraction: 0.1 },
    });

    const { migrations, predicted, nodes } = makePlan(fullCluster(), settings);

    expect(migrations).to.have.lengthOf(2);
    expect(predicted.value).to.be.below(0.1);
    expect(Math.max(...nodes.map(({ planned }) => planned?.memoryUsedShare ?? 0))).to.be.at.most(0.89);
  });
});
