// @extended

import { expect } from 'chai';
import { balancedClusters } from '../../../../support/closed-loop/balanced-cluster.ts';
import { highest } from '../../../../support/closed-loop/full-cluster.ts';
import { balanceUntilRest, LOT_SEEDS } from '../../../../support/closed-loop/rounds.ts';
import { colocatedControlPlanes, strainedCluster } from '../../../../support/closed-loop/strained-cluster.ts';
import { taggedSeeds } from '../../../../support/properties/searches.ts';

/** Both kinds of cluster, with Cslb. Every third drawn seed uses Optimize. */
const KEPT_SEEDS = [0, 1];
const DRAWN_SEEDS = LOT_SEEDS.slice(0, Math.ceil(LOT_SEEDS.length / 2));

describe('the whole operator on full nodes that run Kubernetes, judged by the true state of the cluster', () => {
  const start = balancedClusters();

  for (const [seed, tier] of taggedSeeds({ extended: KEPT_SEEDS }, DRAWN_SEEDS)) {
    const { title, scenario } = strainedCluster(seed);
    const [strategy, memoryLimit] = seed % 3 === 2 ? ['Optimize', 0.96] : ['Cslb', 0.92];

    it(`relieves the busy node with ${strategy}, keeps the control plane apart and comes to rest: seed ${seed}, ${title}${tier}`, async () => {
      const world = await start(scenario, { strategy });

      const { moves, faults } = await balanceUntilRest(world);

      expect([
        ...faults,
        ...colocatedControlPlanes(world),
        ...world.proxmox.cluster.violations,
      ]).to.deep.equal([]);
      expect(highest(world, 'cpu'), world.condition('Ready')?.message).to.be.at.most(0.9);
      expect(world.fullestMemory(), 'the fullest node').to.be.at.most(memoryLimit);
      expect(moves.length).to.be.within(1, 16);
    });
  }
});
