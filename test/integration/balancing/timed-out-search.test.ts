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

  async function start(scenario: ScenarioDocument, spec: object = {}) {
    let searches = 0;
    const world = await startCluster(scenario, spec, {
      async makePlan(cluster, settings) {
        let hasSearched = false;
        const plan = makePlan(cluster, settings, () => {
          hasSearched = true;
          return true;
        });
        searches += Number(hasSearched);
        return plan;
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
});
