import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { packLoads } from '../../../src/balancing/load/load-history.ts';
import { type NodeStats, withStats } from '../../../src/balancing/model/cluster.ts';
import { byOperator } from '../../support/guards/balancers.ts';
import { using } from '../../support/guards/small-cluster.ts';
import { untimedPlanner } from '../../support/policies/untimed-planner.ts';
import { showCluster } from '../../support/proxmox-cluster/other-responses.ts';

const MAY_END_EARLY = 'The relief of pve1 may end early';

const cpuAt = (share: number): Partial<NodeStats> => ({ cpuUsedShare: share, loadAverage: [99, 99, 99] });
const SATURATED = cpuAt(1);
const RELIEVED = { ...cpuAt(0.05), ...using(5) };

describe('an approved relief of CPU with several migrations', () => {
  async function offer(first = SATURATED, spec: object = {}) {
    const concurrency = { total: 4, perNode: 4 };
    const balancer = byOperator({
      mode: 'Approve',
      interval: '1h',
      exclusions: { nodes: ['pve2'] },
      migration: { concurrency },
      ...spec,
    });
    const { world, proxmox, run, status } = balancer;
    // The mutation check changes the planner under these tests, so a cached plan could come from a mutant.
    world.planner = untimedPlanner;
    /** The statistics of pve1 and of the other nodes, and the CPU use of each guest of pve1. */
    const shown = { source: first, others: {}, guestShare: 0.4 };
    showCluster(proxmox, (cluster) => {
      const guests = cluster.guests.map((guest) =>
        guest.vmid < 200 ? { ...guest, cpuCount: 8, cpuUsedShare: shown.guestShare } : guest,
      );
      return withStats({ ...cluster, guests }, ({ name }) => (name === 'pve1' ? shown.source : shown.others));
    });
    await run(1);
    const { id = '', migrationCount = 0 } = status().plan ?? {};
    expect(migrationCount).to.be.above(1);
    return {
      ...balancer,
      shown,
      migrationCount,
      approve: () => world.apply('lab', { annotations: { 'pve-cslb.io/approve': id } }),
      ready: () => findCondition(status().conditions, 'Ready')?.message,
      dropped: () => world.events.filter(({ reason }) => reason === 'MigrationsDropped'),
    };
  }

  it('says beforehand that it may end early', async () => {
    const { ready, world } = await offer();
    expect(ready()).to.include(MAY_END_EARLY);
    expect(JSON.stringify(world.events.find(({ reason }) => reason === 'Planned'))).to.include(MAY_END_EARLY);
  });

  it('starts the second migration only once the statistics show the first', async () => {
    const { run, approve, status, ready } = await offer();
    approve();
    expect(await run(1)).to.have.length(1);
    while (status().history === undefined) expect(await run(1)).to.have.length(1);
    expect(await run(20)).to.have.length(1);
    expect(ready()).to.include('the load of pve1 is measured first');
    expect(await run(20)).to.have.length(2);
  });

  it('skips the later migrations with Normal Events once they would gain too little', async () => {
    const { run, approve, shown, dropped, migrationCount, world } = await offer();
    approve();
    await run(1);
    shown.source = RELIEVED;
    expect(await run(600)).to.have.length(1);
    expect(dropped()).to.have.length(migrationCount - 1);
    expect(JSON.stringify(dropped()[0])).to.include('pve1 is no longer short of CPU');
    expect(world.events.filter(({ type }) => type === 'Warning')).to.deep.equal([]);
  });

  for (const [load, guestShare] of [
    ['is lighter in the window', 0.4],
    ['ends during the first migration', 0.01],
  ] as const) {
    it(`runs in full, and announces no early end, if it has waited for a window and its load ${load}`, async () => {
      const windows = [{ schedule: '2 * * * *', duration: '30m' }];
      const { run, approve, shown, migrationCount, ready, world } = await offer(SATURATED, { windows });
      expect(JSON.stringify([ready(), world.events])).not.to.include(MAY_END_EARLY);
      approve();
      while ((await run(1)).length === 0);
      Object.assign(shown, { source: RELIEVED, guestShare });
      expect(await run(400)).to.have.length(migrationCount);
    });
  }

  for (const [window, delaySeconds, endsEarly] of [
    ['that window', 1, true],
    ['the next window', 660, false],
  ] as const) {
    it(`${endsEarly ? 'ends early' : 'runs in full'} if it was planned in a window, and is approved in ${window}`, async () => {
      const windows = [{ schedule: '*/10 * * * *', duration: '9m' }];
      const { run, approve, shown, migrationCount } = await offer(SATURATED, { windows });
      await run(delaySeconds);
      approve();
      await run(1);
      shown.source = RELIEVED;
      expect(await run(400)).to.have.length(endsEarly ? 1 : migrationCount);
    });
  }

  for (const [policy, windows] of [
    ['without a window', []],
    ['in an open window', [{ schedule: '0 * * * *', duration: '30m' }]],
  ] as const) {
    it(`runs in full ${policy} if its guests become idle, because their load may only pause`, async () => {
      const { run, approve, shown, migrationCount } = await offer(SATURATED, { windows });
      approve();
      expect(await run(1)).to.have.length(1);
      Object.assign(shown, { source: RELIEVED, guestShare: 0.01 });
      expect(await run(400)).to.have.length(migrationCount);
    });
  }

  it('runs in full if its guests use a fifth less than they got on the saturated node', async () => {
    const { run, approve, shown, migrationCount } = await offer();
    approve();
    await run(1);
    Object.assign(shown, { source: RELIEVED, guestShare: 0.32 });
    expect(await run(400)).to.have.length(migrationCount);
  });

  describe('while the operator takes samples, but has too few for an average', () => {
    async function afterFirst(source: Partial<NodeStats>) {
      const relief = await offer();
      const { proxmox, run, approve, shown } = relief;
      proxmox.loadHistory = () => [packLoads(proxmox.now(), new Map())];
      approve();
      await run(1);
      shown.source = source;
      return relief;
    }

    it('goes on as soon as the statistics show that its node is still saturated', async () => {
      const { run } = await afterFirst(SATURATED);
      expect(await run(70)).to.have.length(2);
    });

    it('skips nothing for a dip of two minutes', async () => {
      const { run, shown, dropped } = await afterFirst(RELIEVED);
      expect(await run(120)).to.have.length(1);
      shown.source = SATURATED;
      expect([(await run(15)).length, dropped()]).to.deep.equal([2, []]);
    });

    it('decides by the present reading three minutes after the migration', async () => {
      const { run, dropped, migrationCount } = await afterFirst(RELIEVED);
      await run(240);
      expect(dropped()).to.have.length(migrationCount - 1);
    });
  });

  for (const [situation, source, others] of [
    ['its node stays short of CPU, although no migration gains', { ...cpuAt(0.91), ...using(5) }, using(70)],
    ['its node has become short of memory', { ...cpuAt(0.05), ...using(91) }, cpuAt(0.7)],
    ['its node is relieved, and each migration still gains', cpuAt(0.8), {}],
  ] as const) {
    it(`runs in full if ${situation}`, async () => {
      const { run, approve, shown, migrationCount } = await offer();
      approve();
      await run(1);
      Object.assign(shown, { source, others });
      expect(await run(900)).to.have.length(migrationCount);
    });
  }

  for (const [situation, first, spec] of [
    ['its node is also out of memory', { ...SATURATED, ...using(95) }, {}],
    ['its node is above a lower relieveAbove.memory', SATURATED, { relieveAbove: { memory: '45%' } }],
    ['CPU has no weight', SATURATED, { weights: { cpu: 0, memory: 100 } }],
    ['minimumGain is 0%', SATURATED, { stabilization: { minimumGain: '0%' } }],
  ] as const) {
    it(`neither waits nor announces an early end if ${situation}`, async () => {
      const { run, approve, ready } = await offer(first, spec);
      expect(ready()).not.to.include('end early');
      approve();
      expect(await run(1)).to.have.length.above(1);
    });
  }
});
