import { expect } from 'chai';
import { balancedClusters } from '../../../support/closed-loop/balanced-cluster.ts';
import { overfilledTarget, unrelievedNodes } from '../../../support/closed-loop/cslb-oracle.ts';
import { balanceNextDay, balanceUntilRest, LOT_SEEDS } from '../../../support/closed-loop/rounds.ts';
import { steadyCluster } from '../../../support/closed-loop/steady-cluster.ts';

/** An overfull node beside two whose free memory is all page cache, and a VM whose load average overloads any node. */
const CORE_SEEDS = [5];

describe('the whole operator with Cslb under steady load, judged by the true state of the cluster', () => {
  const start = balancedClusters();

  for (const seed of new Set([...CORE_SEEDS, ...LOT_SEEDS])) {
    const cluster = steadyCluster(seed);
    const tier = CORE_SEEDS.includes(seed) ? '' : ' @extended';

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
});
