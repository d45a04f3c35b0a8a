// @extended: It is slow.
import { expect } from 'chai';
import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import { parseBytes } from '../../../src/lib/bytes.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { examined, gib, volume } from '../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import type { DrainTraits } from '../../support/maintenance/decided-drain.ts';
import { DRAIN, liveVm, outcomeOf } from '../../support/maintenance/tight-cluster.ts';

const FIRST_SEED = Number(process.env.PROPERTY_SEED ?? 1);
const CLUSTERS = Number(process.env.PROPERTY_RUNS ?? 60);

/** Returns the GiB that a user has freed on a node. */
type Freed = (resource: 'memory' | 'storage', node: string) => number;

/** Draws guests on pve1, and up to three targets, some of which are already above `relieveAbove`. */
function drawDrain(seed: number): { clusterWith(freed: Freed): Cluster; traits: DrainTraits } {
  const random = createRandom(seed);
  const between = (low: number, high: number) => low + random() * (high - low);
  const targets = Array.from({ length: Math.floor(between(1, 4)) }, (_, at) => ({
    name: `pve${at + 2}`,
    memoryGib: between(78, 96),
    diskGib: between(840, 910),
    busyCpus: between(0, 30),
  }));
  const names = targets.map(({ name }) => name);
  const guests = Array.from({ length: Math.floor(between(2, 7)) }, (_, at) => {
    const disk = volume({ storage: 'local', local: true, bytes: gib(between(5, 40)) });
    return liveVm(
      100 + at,
      between(1, 11),
      { type: random() < 0.3 ? 'lxc' : 'qemu', cpuUsedShare: random() },
      { volumes: random() < 0.3 ? [disk] : [], allowedNodes: random() < 0.2 ? names.slice(0, 1) : names },
    );
  });
  const type = random() < 0.5 ? 'Affinity' : 'AntiAffinity';
  const rule = { name: 'pair', type, guests: { vmids: [100, 101] }, enforcement: 'Required' } as const;
  const placement: DrainTraits['placement'] = {
    rules: random() < 0.3 ? [{ ...rule, guests: { vmids: [...rule.guests.vmids] } }] : [],
    ...(random() < 0.25 && { overfill: 'Allow' }),
  };
  function clusterWith(freed: Freed): Cluster {
    const examination = examined({ devices: ['usb0'] });
    const residents = targets.map(({ name, memoryGib, busyCpus }, at) =>
      vm(200 + at, name, memoryGib - freed('memory', name), busyCpus, { examination }),
    );
    const fills = targets.map(({ name, diskGib }) => ({
      node: name,
      totalBytes: gib(1_000),
      usedBytes: gib(diskGib - freed('storage', name)),
    }));
    const nodes = ['pve1', ...names];
    return loaded(nodes, [...guests, ...residents], {
      storages: [{ name: 'local', shared: false, nodes, fills }],
    });
  }
  return { clusterWith, traits: { spec: DRAIN, placement } };
}

/** Frees only what the message says, on the nodes that it names. */
function follow(message: string): Freed {
  return (resource, node) => {
    const [, amounts = ''] = new RegExp(`${resource}[\\w ]*\\((.*?)\\)`).exec(message) ?? [];
    const [, amount = '0'] = new RegExp(`(\\S+) on ${node}`).exec(amounts) ?? [];
    return (parseBytes(amount) ?? 0) / gib(1);
  };
}

describe('a drain on random full clusters', () => {
  it('moves every guest once the memory and the space that it has named are free', async () => {
    let followed = 0;
    for (let seed = FIRST_SEED; seed < FIRST_SEED + CLUSTERS; seed += 1) {
      const { clusterWith, traits } = drawDrain(seed);
      const { stuck } = await outcomeOf(
        clusterWith(() => 0),
        traits,
      );
      const [message] = /the other nodes lack [^;]*\d[KMG]i[^;]*/.exec(stuck.join(';')) ?? [];
      if (message === undefined) continue;

      const after = await outcomeOf(clusterWith(follow(message)), traits);

      expect(after.stuck, `seed ${seed}: ${message}`).to.deep.equal([]);
      followed += 1;
    }
    expect(followed).to.be.above(CLUSTERS / 3);
  }).timeout(600_000);
});
