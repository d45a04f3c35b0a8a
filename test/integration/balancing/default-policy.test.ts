import { expect } from 'chai';
import { maxBy } from '../../../src/lib/collections.ts';
import { viewPlan } from '../../../src/presentation/view-migrations.ts';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { overfilledTarget } from '../../support/closed-loop/cslb-oracle.ts';
import { balanceUntilRest } from '../../support/closed-loop/rounds.ts';
import {
  FULL_PAGE_CACHES,
  smallLocalNodes,
  TIGHT_TARGETS,
} from '../../support/closed-loop/tight-clusters.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';

describe('the whole operator with the default strategy', () => {
  const start = balancedClusters();
  const { strategy } = policySpec();

  for (const [situation, scenario] of Object.entries(FULL_PAGE_CACHES)) {
    it(`counts the page cache as room, and relieves ${situation}`, async () => {
      const world = await start(scenario, { strategy });

      await world.pass(2 * MINUTE_MS);

      expect(world.migrations()[0]).to.include({ source: 'pve1', target: 'pve2', exitStatus: 'OK' });
      expect(world.nodes()[0]?.memory).to.be.below(0.9);
    });
  }

  for (const [situation, scenario] of Object.entries(TIGHT_TARGETS)) {
    // Memory has no weight, so that only the headroom protects the targets.
    const spec = { strategy, tolerance: '15%', weights: { cpu: 1, memory: 0 }, exclusions: { vmids: [100] } };

    it(`fills no target to relieve CPU, with ${situation} @extended`, async () => {
      const world = await start(scenario, { ...spec, maxMigrations: 1 });

      await world.pass(2 * MINUTE_MS);

      expect(world.migrations()).to.deep.equal([]);
      expect(world.status().plan?.blocked?.map(({ reason }) => reason)).to.include('NoRoom');

      world.edit({ spec });
      await world.pass(2 * MINUTE_MS);

      expect(world.fullestMemory(), 'with exchanges').to.be.at.most(0.92);
    });

    it(`shows before the first migration how full a target gets without headroom, with ${situation} @extended`, async () => {
      const lifted = {
        ...spec,
        relieveAbove: { memory: '100%' },
        placement: { overcommit: { memory: 'Unlimited' } },
      };
      const world = await start(scenario, { ...lifted, mode: 'DryRun' });
      await world.pass(MINUTE_MS);
      const { outlook, count = 0 } = viewPlan({ policy: world.policy(), maintenances: [] }) ?? {};

      world.edit({ spec: lifted });
      await world.pass(2 * MINUTE_MS);
      expect(world.startedMigrations.flatMap(overfilledTarget)).to.have.lengthOf(1);
      await world.pass(60 * MINUTE_MS, () => world.plans.length >= count);

      const fullest = maxBy(world.nodes(), ({ memory }) => memory)?.name;
      const percent = (100 * world.fullestMemory()).toFixed(1);
      expect(outlook).to.equal(
        `Strategy: Cslb. The fullest target, ${fullest}, will use ${percent}% of its memory.`,
      );
    });
  }

  describe('on three small, full nodes with containers and local disks @extended', () => {
    it('moves nothing by default, and names the full node and the setting that helps', async () => {
      const world = await start(smallLocalNodes(), { strategy });

      expect((await balanceUntilRest(world)).moves).to.deep.equal([]);
      expect(world.condition('Ready')?.message).to.include('pve1').and.include('migration.localDisks');
    });

    const PERMISSIONS = {
      'a VM if local disks may move': [{ localDisks: true }, '102 moved to pve2'],
      'the same VM if containers may also restart': [
        { localDisks: true, containers: 'Restart' },
        '102 moved to pve2',
      ],
    } as const;
    for (const [what, [migration, move]] of Object.entries(PERMISSIONS)) {
      it(`relieves the full node with ${what}, and comes to rest`, async () => {
        const world = await start(smallLocalNodes(), { strategy, migration });

        expect(await balanceUntilRest(world)).to.deep.include({ moves: [move], faults: [] });
        expect(Math.max(...world.nodes().map(({ memory }) => memory))).to.be.at.most(0.9);
      });
    }
  });
});
