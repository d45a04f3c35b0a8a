import { expect } from 'chai';
import { balancedClusters } from '../../../../support/closed-loop/balanced-cluster.ts';
import { overfilledTarget, unmetNeed, unrelievedNodes } from '../../../../support/closed-loop/cslb-oracle.ts';
import { everydayCluster } from '../../../../support/closed-loop/everyday-cluster.ts';
import { balanceNextDay, balanceUntilRest, LOT_SEEDS } from '../../../../support/closed-loop/rounds.ts';
import { steadyCluster } from '../../../../support/closed-loop/steady-cluster.ts';
import { taggedSeeds } from '../../../../support/properties/searches.ts';

/** An overfull node beside two whose free memory is all page cache, and a VM whose load average overloads any node. */
const KEPT_SEEDS = [5];
/** One seed for each kind of cluster, except that of seed 5: seed 6 has a node that is out of CPU too. */
const EVERYDAY_SEEDS = { core: [2], extended: [0, 1, 3, 4, 6] };

describe('the whole operator with Cslb under steady load, judged by the true state of the cluster', () => {
  const start = balancedClusters();

  for (const [seed, tier] of taggedSeeds({ extended: KEPT_SEEDS }, LOT_SEEDS)) {
    const cluster = steadyCluster(seed);

    it(`comes to rest for good, overfills no target and relieves a full node: seed ${seed}, ${cluster.title}${tier}`, async () => {
      const world = await start(cluster.scenario, { strategy: 'Cslb' });

      const first = await balanceUntilRest(world);
      const unrelieved = unrelievedNodes(world.nodes(), cluster);
      const late = first.moves.length > 0 ? (await balanceNextDay(world)).moves : [];

      expect([
        ...first.faults,
        ...unrelieved,
        ...world.startedMigrations.flatMap(overfilledTarget),
        ...late.map((move) => `${move} a day later`),
        ...world.proxmox.cluster.violations,
      ]).to.deep.equal([]);
      expect(world.startedMigrations, 'the judged migrations').to.have.length(world.migrations().length);
    });
  }

  for (const [seed, tier] of taggedSeeds(EVERYDAY_SEEDS, LOT_SEEDS)) {
    const cluster = everydayCluster(seed);

    it(`balances the cluster, says so and comes to rest: seed ${seed}, ${cluster.title}${tier}`, async () => {
      const world = await start(cluster.scenario, { strategy: 'Cslb' });
      for (const node of world.proxmox.cluster.nodes.values()) {
        Object.defineProperty(node, 'mhz', { get: cluster.nextMhz });
      }
      const before = world.nodes();

      const { moves, faults } = await balanceUntilRest(world);

      expect([
        ...faults,
        ...unmetNeed(cluster, [before, world.nodes()], moves.length),
        ...world.startedMigrations.flatMap(overfilledTarget),
        ...world.proxmox.cluster.violations,
      ]).to.deep.equal([]);
      expect(world.condition('Balanced')?.status, world.condition('Balanced')?.message).to.equal('True');
      expect(Number.parseFloat(world.status().imbalance?.value ?? '')).to.be.at.most(20);
      expect(world.status().nodes?.map(({ role }) => role)).not.to.include('Overloaded');
    });
  }
});
