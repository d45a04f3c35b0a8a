// @extended: It is a soak test or a long replay.

import { expect } from 'chai';
import { findFamily } from '../../../bench/planner/families.ts';
import { generateCase } from '../../../bench/planner/generator.ts';
import { noise as noisyCourse } from '../../../bench/time/load-profile.ts';
import { policyBalancer } from '../../../bench/time/policy-balancer.ts';
import { replay } from '../../../bench/time/replay.ts';
import type { Cluster } from '../../../src/balancing/model/cluster.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { readInventory } from '../../../src/proxmox/inventory/inventory.ts';
import { createSnapshotReader } from '../../../src/proxmox/snapshots/snapshot.ts';
import { cluster, gib, guest, node, settings } from '../../support/balancing/cluster-model.ts';
import { planRounds, returnsOf } from '../../support/balancing/planned-rounds.ts';
import { fieldSnapshot } from '../../support/commands/field-case.ts';

/** Two days of five-minute rounds. */
const ROUNDS = 576;

describe('Optimize with loads that vary by a tenth over two days', () => {
  it('moves no guest more than three times under a policy (tight) @search', async () => {
    const { cluster: start } = generateCase(findFamily('tight'), { nodes: 6, guests: 60 }, 1);
    const policy = {
      tolerance: '10%',
      migration: { containers: 'Restart' },
      placement: { overcommit: { memory: 'Unlimited' } },
    };
    const { moves } = await replay({ ...noisyCourse(1), start, steps: ROUNDS }, policyBalancer(policy));

    const ofEach = [...Map.groupBy(moves, ({ vmid }) => vmid).values()];
    expect(Math.max(...ofEach.map(({ length }) => length))).to.be.within(1, 3);
  });

  // These plans compare present loads. On full nodes, the noise alone often exceeds the tolerance.
  for (const [family, limit] of [
    ['equal', 3],
    ['anticorrelated', 3],
    ['tight', 5],
  ] as const) {
    it(`moves no guest more than ${limit} times (${family}) @search`, () => {
      const start = generateCase(findFamily(family), { nodes: 6, guests: 60 }, 1);
      // Policies also aim at half of the tolerance.
      const wanted = {
        ...start.settings,
        targetSpread: start.settings.tolerance / 2,
        maxMigrations: 5,
        minimumGain: 0.01,
      };
      const done = planRounds(start.cluster, wanted, { rounds: ROUNDS, noise: 0.1, seed: 1 });

      const ofEach = [...Map.groupBy(done, ({ vmid }) => vmid).values()];
      expect(Math.max(...ofEach.map(({ length }) => length))).to.be.at.most(limit);
      // Without migrations, the test would prove nothing.
      expect(done).to.have.length.above(5);
    });
  }
});

describe('Cslb, planning repeatedly for two days', () => {
  const defaults = settings({ tolerance: 0.2, minimumGain: 0.01 });

  it('does not let one of four equal VMs travel between three nodes, however loads vary @core', async () => {
    const { cluster: start } = await readInventory(createSnapshotReader(fieldSnapshot('loop-b')));
    for (const noise of [0, 0.02, 0.05, 0.1]) {
      expect(planRounds(start, defaults, { rounds: ROUNDS, noise, seed: 1 }), `${noise}`).to.deep.equal([]);
    }
  });

  it('converges on clusters of few guests, and reverts no plan', () => {
    let migrations = 0;
    for (let seed = 1; seed <= 100; seed += 1) {
      const start = smallCluster(seed);
      for (const minimumGain of [0, 0.01]) {
        const done = planRounds(start, { ...defaults, minimumGain }, { rounds: 60, noise: 0, seed });
        expect(returnsOf(done), `cluster ${seed}`).to.deep.equal([]);
        expect(done.at(-1)?.round ?? 0, `cluster ${seed}`).to.be.below(40);
        migrations += done.length;
      }
    }
    expect(migrations).to.be.above(100);
  });
});

/**
 * Returns three to six nodes with most guests on the first ones. Many guests are large relative to their
 * node.
 */
function smallCluster(seed: number): Cluster {
  const random = createRandom(seed);
  const below = (limit: number) => Math.floor(random() * limit);
  const names = Array.from({ length: 3 + below(4) }, (_, index) => `pve${index + 1}`);
  const guests = Array.from({ length: 3 + below(12) }, (_, index) => {
    const home = names[Math.floor(random() ** 2 * names.length)] ?? 'pve1';
    const memory = 1 + below(20);
    return guest(100 + index, home, {
      cpuCount: 2 ** below(4),
      cpuUsedShare: 0.8 * random() ** 2,
      memoryBytes: gib(memory),
      memoryMaxBytes: gib(memory + 2),
    });
  });
  const nodes = names.map((name) => {
    const own = guests.filter((each) => each.node === name);
    const load = own.reduce((sum, { cpuCount, cpuUsedShare }) => sum + cpuCount * cpuUsedShare, 0.2);
    const memoryUsedGib = own.reduce((sum, { memoryBytes }) => sum + memoryBytes, gib(2)) / gib(1);
    return node(name, { load, cpuUsedShare: Math.min(1, load / 32), memoryUsedGib });
  });
  return cluster({ nodes, guests });
}
