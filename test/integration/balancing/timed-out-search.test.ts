// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { REQUESTED_AT } from '../../../src/api/resource.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { gib } from '../../support/balancing/cluster-model.ts';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { oneBusyVm } from '../../support/closed-loop/uneven-clusters.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

describe('an operator whose every search times out', () => {
  const startCluster = balancedClusters();

  /** @param isInterrupted Whether a search times out at once, or only after it has found its migrations. */
  async function start(scenario: ScenarioDocument, spec: object = {}, isInterrupted = true) {
    let searches = 0;
    const world = await startCluster(scenario, spec, {
      async compute(cluster, settings) {
        let hasSearched = false;
        const plan = makePlan(cluster, settings, () => {
          hasSearched = true;
          return isInterrupted;
        });
        searches += Number(hasSearched);
        return { ...plan, cutShort: plan.cutShort || hasSearched };
      },
    });
    async function searchesIn(minutes: number): Promise<number> {
      const before = searches;
      await world.pass(minutes * MINUTE_MS);
      return searches - before;
    }
    expect(await searchesIn(1), 'at the start').to.be.above(0);
    return { ...world, searchesIn };
  }

  /** Returns two nodes, which get VMs of these sizes in turn. */
  const twoNodesWith = (...sizesGib: readonly number[]) =>
    ordinaryCluster(
      sizesGib.map((sizeGib, at) =>
        vm(100 + at, `pve${(at % 2) + 1}`, 48, { cpus: 8, demand: { cpu: 0.1, memory: `${sizeGib}Gi` } }),
      ),
      { nodes: nodes(2, 16, '64Gi') },
    );

  it('accepts a harmless CPU spread as a faster one would, mentions the timeout, and rests', async () => {
    const world = await start(oneBusyVm(), { tolerance: '15%' });

    expect(await world.searchesIn(12)).to.equal(0);
    expect(world.migrations()).to.deep.equal([]);
    expect(world.condition('Balanced')).to.include({ status: 'True', reason: 'UnevenCpu' });
    expect(world.condition('Balanced')?.message).to.include('Planning timed out');
  });

  it('keeps reporting a memory spread, and searches again after an hour, but not at each interval', async () => {
    const world = await start(twoNodesWith(24, 24, 24));

    expect(await world.searchesIn(55)).to.equal(0);
    expect(world.condition('Balanced')).to.include({ status: 'False' });
    expect(world.condition('Ready')?.message).to.match(/Planning timed out.* searches again hourly/);
    expect(await world.searchesIn(15)).to.equal(1);
  });

  it('searches again on request, and once the spec or the loads have changed', async () => {
    const world = await start(twoNodesWith(24, 24, 24));

    world.edit({ annotations: { [REQUESTED_AT]: 'now' } });
    expect(await world.searchesIn(1), 'on request').to.equal(1);
    world.edit({ spec: { maxMigrations: 4 } });
    expect(await world.searchesIn(1), 'for another spec').to.equal(1);
    world.proxmox.control.setDemand(101, { memory: gib(26) });
    expect(await world.searchesIn(24), 'for other memory').to.be.above(0);
    world.proxmox.control.setDemand(100, { cpu: 6 });
    expect(await world.searchesIn(12), 'for a wider spread').to.be.above(0);
  });

  it('searches again after a quarter of an hour while a drain is unfinished', async () => {
    const world = await start(twoNodesWith(44, 24), { placement: { drainNodes: ['pve1'] } });

    expect(await world.searchesIn(13)).to.equal(0);
    expect(await world.searchesIn(8)).to.equal(1);
  });

  it('does not search at each interval for what an unavailable target would change', async () => {
    const world = await start(twoNodesWith(24, 24, 24));
    world.proxmox.control.runTask({
      node: 'pve2',
      type: 'migrateall',
      id: '',
      user: 'root@pam',
      durationMs: 60 * MINUTE_MS,
    });

    expect(await world.searchesIn(6)).to.be.above(0);
    expect(await world.searchesIn(20)).to.equal(0);
    expect(world.condition('Ready')?.message).to.include('Bulk Migrate');
  });

  describe('after it has found migrations', () => {
    const uneven = () => twoNodesWith(10, 2, 10, 2, 10, 2, 10, 2, 10, 2);

    for (const mode of ['DryRun', 'Approve']) {
      it(`shows them with the present loads in the mode ${mode}, and searches again after a quarter of an hour`, async () => {
        const world = await start(uneven(), { mode }, false);
        const { plan, nodes: loads } = world.status();
        world.proxmox.control.setDemand(101, { memory: gib(3) });

        expect(await world.searchesIn(12)).to.equal(0);
        expect(plan?.migrations).not.to.be.empty;
        expect(world.status().plan?.migrations).to.deep.equal(plan?.migrations);
        expect(world.status().nodes).not.to.deep.equal(loads);
        const growthOf = (field: 'memory' | 'plannedMemory') =>
          Number.parseFloat(world.status().nodes?.[1]?.[field] ?? '') -
          Number.parseFloat(loads?.[1]?.[field] ?? '');
        expect(growthOf('plannedMemory')).to.be.above(0.5).and.closeTo(growthOf('memory'), 0.2);
        expect(await world.searchesIn(9)).to.equal(1);
      });
    }

    it('rests while its window is closed, and searches again before it migrates', async () => {
      const world = await start(uneven(), { windows: [{ schedule: '12 0 * * *', duration: '1h' }] }, false);

      expect(await world.searchesIn(10)).to.equal(0);
      await world.pass(0.5 * MINUTE_MS);
      expect(await world.searchesIn(1)).to.be.above(0);
      expect(world.migrations()).not.to.be.empty;
    });

    it('does not search at each interval while a harmed guest stalls it', async () => {
      const world = await start({ ...uneven(), nodes: nodes(3, 16, '64Gi') }, { mode: 'DryRun' }, false);
      world.proxmox.control.addHarm({ effect: 'pause', after: '10s' });
      world.edit({ spec: { tolerance: '5%', maxMigrations: 1 } });
      expect(await world.pass(20 * MINUTE_MS, () => world.condition('Stalled') !== undefined)).to.equal(true);
      await world.pass(20 * MINUTE_MS);

      expect(await world.searchesIn(30)).to.be.within(1, 2);
    });
  });
});
