// @extended: It is slow.
import { expect } from 'chai';
import {
  failMigrations,
  guestsUsing,
  ON_LOCAL_DISK,
  WITH_CONTAINERS,
} from '../../support/closed-loop/failing-labs.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { type HostWorld, hostWorlds, MINUTE_MS } from '../../support/maintenance/host-world.ts';
import {
  container,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const NEXT_ATTEMPT = /The next attempt is at (\S+Z)\./;

describe('cslb drain after a failed migration', () => {
  const labs = liveLabs();

  it('says why it waits and until when, and migrates at once with the retry that it names', async () => {
    const clock = createVirtualClock();
    const scenario = ordinaryCluster([container(102, 'pve1', 8, ON_ZFS)], {
      replication: [{ guest: 102, target: 'pve2' }],
    });
    const simulator = await startDirectSimulator({ scenario, clock });
    try {
      simulator.control.failNextMigration(102, 'migration aborted', 'No common base snapshot');
      await clock.advance(MINUTE_MS);
      const cslb = standaloneCommand(simulator, labs.folder, (ms) => clock.advance(ms));
      const forMinutes = (minutes: number) => {
        const end = clock.now() + minutes * MINUTE_MS;
        return { stopsWhen: () => clock.now() > end };
      };
      const { text } = await cslb('drain pve1 --yes --restart-containers', forMinutes(3));
      expect(text)
        .to.match(/Waiting: The migration of ct-102 \(102\) to pve2 has failed/)
        .and.match(/The next attempt is at \d\d:\d\d \S+ \(in \w+\)\./);
      const [, retry = ''] =
        /To retry now, press Ctrl-C and run `cslb (drain pve1 --retry)`/.exec(text) ?? [];

      const retried = await cslb(retry, forMinutes(4));
      expect(retried.text).to.include('102 ct-102 has moved to pve2');
    } finally {
      await simulator.stop();
    }
  });
});

describe('a NodeMaintenance whose targets refuse every start', () => {
  const open = hostWorlds();
  const attempts = (world: HostWorld) => world.status().history?.length ?? 0;

  async function refusedDrain(guests: number): Promise<HostWorld> {
    const vms = Array.from({ length: guests }, (_, at) => vm(101 + at, 'pve1', 4));
    const world = await open(ordinaryCluster(vms), { action: 'Drain', nodes: ['pve1'] });
    for (const node of ['pve2', 'pve3']) world.simulator.control.failStarts(node);
    await world.pass(5 * MINUTE_MS);
    return world;
  }

  it('is not Ready, says why, reads the cluster once a minute, and tries again when it has said', async () => {
    const world = await refusedDrain(4);
    const { status, message = '' } = world.ready() ?? {};
    expect(status, message).to.equal('False');
    expect(message)
      .to.match(/^\d migrations in a row have failed.*QEMU exited/)
      .and.include('retry-nodes');

    const [before, requests] = [attempts(world), world.simulator.requests().length];
    await world.pass(2 * MINUTE_MS);
    expect(world.simulator.requests().length - requests).to.be.below(120);

    const due = Date.parse(NEXT_ATTEMPT.exec(message)?.[1] ?? '');
    await world.pass(due - world.clock.now() - 10_000);
    expect(attempts(world)).to.equal(before);
    await world.pass(MINUTE_MS);
    expect(attempts(world)).to.be.above(before);
  });

  it('says that the drain times out before the next attempt, and names the failure in its stall', async () => {
    const world = await refusedDrain(1);
    world.edit({ timeouts: { drain: '15m' } });
    await world.pass(7 * MINUTE_MS);
    expect(world.ready()?.message).to.match(/The drain times out before that, at \S+T00:15:/);
    await world.settle(5);
    expect(world.stalled()?.message).to.match(/not drained in time, 1 guest is left\. .*QEMU exited/);
  });

  it('migrates at once after a retry, although every guest and target has failed', async () => {
    const world = await refusedDrain(4);
    for (const node of ['pve2', 'pve3']) world.simulator.control.repairNode(node);
    world.retry();
    await world.pass(15_000, () => world.status().migrations?.length === 1);
    expect(world.status().migrations).to.not.be.empty;
    expect(world.ready()?.status).to.equal('True');
  });
});

describe('a drain whose only target with room is broken', () => {
  const openSite = sitesWithPast();

  it('makes room on another node after one failure', async () => {
    const guests = [
      ...guestsUsing(22, { first: 100, node: 'pve1' }, ON_LOCAL_DISK),
      ...guestsUsing(7, { first: 200, count: 2, node: 'pve2' }),
      ...guestsUsing(7.6, { first: 300, count: 5, node: 'pve3' }),
      ...guestsUsing(7.6, { first: 400, count: 5, node: 'pve4' }),
    ];
    const site = await openSite(ordinaryCluster(guests, { nodes: nodes(4, 16, '64Gi') }));
    const failed = failMigrations(site.proxmox.cluster, ({ target }) => target === 'pve2');
    await site.pass(10);
    site.maintain({ nodes: ['pve1'], action: 'Drain', ...WITH_CONTAINERS });
    await site.pass(25);
    expect([...site.proxmox.cluster.guestsOn('pve1')]).to.deep.equal([]);
    expect(failed).to.have.length(1);
  });
});

describe("a drain three hours after two of a policy's migrations have failed to reach the idle pve2", function () {
  this.timeout(120_000);
  const openSite = sitesWithPast();
  const guestsOn = (node: number, length: number, cpu: number) =>
    Array.from({ length }, (_, at) =>
      vm(100 * node + at, `pve${node}`, 4, { cpus: 4, demand: { cpu, memory: '3Gi' } }),
    );
  const guests = [...guestsOn(1, 5, 2.4), ...guestsOn(2, 1, 0.1), ...guestsOn(3, 3, 2.4)];

  async function drain({ isRepaired }: { readonly isRepaired: boolean }) {
    const site = await openSite(ordinaryCluster(guests, { nodes: nodes(3, 16, '32Gi') }));
    const { cluster } = site.proxmox;
    const failed = failMigrations(
      cluster,
      ({ target }) => target === 'pve2' && (!isRepaired || site.migrations.length <= 2),
    );
    await site.pass(10);
    site.operate();
    for (let second = 0; second < 1_800 && site.status().totals?.failed !== 2; second += 1)
      await site.pass(1 / 60);
    site.edit({ mode: 'DryRun' });
    await site.pass(180);
    expect(failed).to.have.length(2);
    site.addMaintenance({ nodes: ['pve1'], action: 'Drain' });
    await site.pass(30);
    return {
      failed,
      guestCounts: ['pve1', 'pve2', 'pve3'].map((node) => [...cluster.guestsOn(node)].length),
    };
  }

  it('uses pve2 instead of overloading pve3 if the fault has passed', async () => {
    expect((await drain({ isRepaired: true })).guestCounts).to.deep.equal([0, 5, 4]);
  });

  it('ends after at most two further failures if pve2 is still broken @search', async () => {
    const { failed, guestCounts } = await drain({ isRepaired: false });
    expect(guestCounts).to.deep.equal([0, 1, 8]);
    expect(failed.length).to.be.at.most(4);
  });
});
