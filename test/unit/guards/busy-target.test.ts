import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { withStats } from '../../../src/balancing/model/cluster.ts';
import { byOperator } from '../../support/guards/balancers.ts';
import { showGuest } from '../../support/guards/small-cluster.ts';
import { showCluster } from '../../support/proxmox-cluster/other-responses.ts';

describe('a run whose targets become busy during its first migration', () => {
  async function start(mode: string) {
    const balancer = byOperator({
      mode,
      interval: '1h',
      tolerance: '5%',
      migration: { concurrency: { total: 1 } },
    });
    const { world, proxmox, run, status } = balancer;
    const load = { isBusy: false };
    showCluster(proxmox, (cluster) => {
      if (!load.isBusy) return cluster;
      const guests = cluster.guests.map((guest) => ({ ...guest, cpuCount: 8, cpuUsedShare: 0.5 }));
      return withStats({ ...cluster, guests }, () => ({ cpuUsedShare: 0.99 }));
    });
    await run(1);
    const { id = '', migrations = [] } = status().plan ?? {};
    world.apply('lab', { annotations: { 'pve-cslb.io/approve': id } });
    expect(await run(1)).to.have.length(1);
    load.isBusy = true;
    const dropped = () => world.events.filter(({ reason }) => reason === 'MigrationsDropped').length;
    return { ...balancer, load, migrations, dropped };
  }

  it('waits out one burst after each migration if it is approved, and says so @extended', async () => {
    const { run, load, migrations, dropped, status } = await start('Approve');
    for (let started = 1; started < migrations.length; started += 1) {
      load.isBusy = true;
      expect(await run(280)).to.have.length(started);
      expect(findCondition(status().conditions, 'Ready')?.message).to.include('The plan waits until ');
      load.isBusy = false;
      expect(await run(12)).to.have.length(started + 1);
    }
    expect([migrations.length > 2, dropped()]).to.deep.equal([true, 0]);
  });

  for (const [mode, when, seconds] of [
    ['Approve', 'after five minutes', 480],
    ['Automatic', 'at once', 120],
  ] as const) {
    it(`drops the other migrations ${when} in the mode ${mode} @extended`, async () => {
      const { run, migrations, dropped } = await start(mode);
      expect(await run(seconds)).to.have.length(1);
      expect(dropped())
        .to.equal(migrations.length - 1)
        .and.be.above(0);
    });
  }

  it('does not wait for a guest that cannot move for another reason', async () => {
    const { proxmox, run, migrations, dropped } = await start('Approve');
    showGuest(proxmox, migrations[1]?.vmid ?? 0, { name: 'renamed' });
    await run(120);
    expect(dropped()).to.equal(1);
  });
});
