// @extended: It is slow.
import { expect } from 'chai';
import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import { cluster, gib, node } from '../../support/balancing/cluster-model.ts';
import { ORDINARY_LOOKS, timeoutAfter } from '../../support/balancing/counted-time.ts';
import { steadyCpuHistory } from '../../support/balancing/cpu-histories.ts';
import { vm } from '../../support/balancing/loaded-cluster.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';

/** Each node's used memory in GiB, its busy CPUs, and the same two figures of each VM that may move. */
const NODES = [
  [
    '54.9/4.18 2.9/.07 .9/.08 3.2/.14 1.9/.1 2.8/.24 4.9/.17 2.6/.3 .8/.16 2.6/.13 3.1/.24 1.8/.25',
    '.8/.19 2.5/.14 2.3/.05 .7/.25 5.1/.21 1.9/.05 2.6/.2 2.9/.3 2.9/.28 2.8/.12 .8/.23',
  ],
  ['56.6/6.09 .9/.04 37.3/.3 .8/.19 7.8/.29 3/.3 1/4.49 3/.16'],
  ['54.4/6.21 7.4/.02 1.8/.13 6/.28 6.5/.17 1.3/.23 3.7/.15 3.9/.04 7.5/.03 6.9/.09 2.7/4.41'],
  ['55.4/3.49 3.1/.2 .8/.27 2.8/.3 7.6/.16 3.1/.28 2.4/.2 1.6/.23 .6/.26 7.6/.08 6.8/.14 2.6/.14 1.3/.27'],
];

function fullCluster(): Cluster {
  const parts = NODES.map((lines, position) => {
    const name = `pve${position + 1}`;
    const [[memoryUsedGib = 0, busyCpus = 0] = [], ...loads] = lines
      .flatMap((line) => line.split(' '))
      .map((text) => text.split('/').map(Number));
    const guests = loads.map(([memoryGib = 0, cpus = 0], at) =>
      vm(100 * (position + 1) + at, name, memoryGib, 0, {
        cpuCount: 8,
        cpuUsedShare: cpus / 8,
        memoryMaxBytes: gib(1.3 * memoryGib),
        memoryRetainedBytes: gib(0.06 * memoryGib),
      }),
    );
    const stats = { memoryUsedGib, memoryTotalBytes: gib(64), cpuThreads: 8, cpuUsedShare: busyCpus / 8 };
    return { host: node(name, stats), guests };
  });
  const model = cluster({
    nodes: parts.map(({ host }) => host),
    guests: parts.flatMap(({ guests }) => guests),
  });
  return { ...model, cpuHistory: steadyCpuHistory(model) };
}

describe('Optimize on full nodes with two busy VMs, where one plan anneals many times', () => {
  const settings = balanceSettings(policySpec({ strategy: 'Optimize' }));

  function outcomeAt(speed: number) {
    const { result, migrations, cutShort } = makePlan(
      fullCluster(),
      settings,
      timeoutAfter(speed * ORDINARY_LOOKS),
    );
    return { result: result.kind, migrations: migrations.length, cutShort };
  }

  it('ends its search in time and accepts the cluster at half the usual speed', () => {
    expect(outcomeAt(0.5)).to.deep.equal({ result: 'Balanced', migrations: 0, cutShort: false });
  });

  it('accepts the cluster and moves no guest if the search times out', () => {
    expect(outcomeAt(0.02)).to.deep.equal({ result: 'Balanced', migrations: 0, cutShort: true });
  });
});
