import { expect } from 'chai';
import { withStats } from '../../../src/balancing/model/cluster.ts';
import { createBalanceWorld } from '../../support/commands/balance-world.ts';
import { type Balancer, byOperator } from '../../support/guards/balancers.ts';
import {
  addGuests,
  NODE_COUNT,
  requestsOf,
  showGuest,
  showNode,
  using,
} from '../../support/guards/small-cluster.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import type { FakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';
import { showCluster } from '../../support/proxmox-cluster/other-responses.ts';

const MINUTE_MS = 60_000;
/** The window opens half an hour after the start. By its memory, the cluster is within the tolerance. */
const SPEC = { tolerance: '90%', interval: '10m', windows: [{ schedule: '30 0 * * *', duration: '1h' }] };

/** Lets the guests of pve1 use all of its CPUs, as they have for so many minutes. Returns what ends that. */
function overload(proxmox: FakeProxmoxCluster, minutes: number | 'Unread') {
  let isBusy = true;
  let reads = 0;
  const since = proxmox.now() - (minutes === 'Unread' ? 0 : minutes) * MINUTE_MS;
  proxmox.readCpuMinutes = async () => {
    reads += 1;
    const times = Array.from({ length: 60 }, (_, at) => proxmox.now() - (59 - at) * MINUTE_MS);
    const rows = times.map((time) => ({ time, usedShare: time >= since ? 1 : 0.1, pressure: undefined }));
    return minutes === 'Unread' ? undefined : rows;
  };
  showCluster(proxmox, (cluster) => ({
    ...cluster,
    nodes: cluster.nodes.map((node) => {
      if (!isBusy || node.name !== 'pve1' || node.availability !== 'Online') return node;
      const { cpuThreads: load } = node.stats;
      return { ...node, stats: { ...node.stats, cpuUsedShare: 1, loadAverage: [load, load, load] } };
    }),
    guests: cluster.guests.map((guest) =>
      isBusy && guest.node === 'pve1' ? { ...guest, cpuCount: 8, cpuUsedShare: 0.5 } : guest,
    ),
  }));
  return {
    end() {
      isBusy = false;
    },
    reads: () => reads,
  };
}

function byTimer(spec: object): Balancer {
  const world = createBalanceWorld({ policy: policySpec(spec), emptyNodes: NODE_COUNT });
  addGuests(world.proxmox);
  return {
    proxmox: world.proxmox,
    status: () => world.status,
    remember: world.remember,
    async run(seconds) {
      await world.advance(seconds * 1_000);
      await world.run();
      return requestsOf(world.proxmox);
    },
  };
}

const readyOf = ({ status }: Balancer) => status().conditions?.find(({ type }) => type === 'Ready')?.message;

for (const [runner, start] of [
  ['the operator', byOperator],
  ['cslb balance on a timer', byTimer],
] as const) {
  describe(`a relief of CPU that ${runner} plans while the window is closed`, () => {
    async function planned(minutes: number | 'Unread', spec: object = {}) {
      const balancer = start({ ...SPEC, ...spec });
      const load = overload(balancer.proxmox, minutes);
      await balancer.run(1);
      const { migrations = [] } = balancer.status().plan ?? {};
      expect(migrations[0]).to.include({ source: 'pve1' });
      const moves = migrations.map(({ vmid, source, target }) => `${vmid} ${source} ${target}`);
      return { ...balancer, load, moves };
    }

    it('runs once in the window after a shortage of an hour, although the load has ended', async () => {
      const balancer = await planned(60);
      const { run, status, load, moves } = balancer;
      load.end();
      expect(await run(900)).to.deep.equal([]);
      expect(status().plan?.keptUntil).to.equal('2026-01-01T01:30:00Z');
      expect(readyOf(balancer))
        .to.include('pve1 ran short of CPU. The plan will run even if the shortage ends')
        .and.not.include('approv');

      expect(await run(1_200)).to.deep.equal(moves);
      expect(status()).to.not.have.property('lastHandledApproval');
      expect(status().plan?.keptUntil).to.equal(undefined);
      expect(await run(1_200)).to.deep.equal(moves);
    });

    it('moves nothing after a burst of 20 minutes', async () => {
      const balancer = await planned(20);
      expect(readyOf(balancer))
        .to.include('Once that has lasted for an hour, the plan')
        .and.not.include('rrdcached');
      balancer.load.end();
      expect(await balancer.run(2_100)).to.deep.equal([]);
    });

    it("moves nothing if the node's history cannot be read, and says so", async () => {
      const balancer = await planned('Unread');
      expect(readyOf(balancer)).to.include('The CPU history of pve1 could not be read');
      balancer.load.end();
      expect(await balancer.run(2_100)).to.deep.equal([]);
    });

    it('is not kept by a dry run, which reads no history for it', async () => {
      const balancer = await planned(60, { mode: 'DryRun' });
      expect([balancer.status().plan?.keptUntil, balancer.load.reads()]).to.deep.equal([undefined, 0]);
    });

    it('waits for a backup in the window, and runs afterwards', async () => {
      const balancer = await planned(60);
      const { run, proxmox, load, moves } = balancer;
      let isBackedUp = true;
      showCluster(proxmox, (cluster) => ({
        ...cluster,
        guests: cluster.guests.map((guest) => (isBackedUp ? { ...guest, backup: 'Running' } : guest)),
      }));
      load.end();
      await run(1_860);
      expect(await run(900)).to.deep.equal([]);
      expect(readyOf(balancer)).to.include('The plan cannot start yet').and.not.include('approv');
      isBackedUp = false;

      expect(await run(600)).to.deep.equal(moves);
    });

    it('is kept only once stabilization.window has passed, and then starts as the window opens', async () => {
      const balancer = await planned(60, { stabilization: { window: '15m' } });
      const { run, status, load, moves } = balancer;
      expect(status().plan?.keptUntil).to.equal(undefined);
      expect(readyOf(balancer)).to.include('for an hour and spec.stabilization.window');
      await run(1_400);
      load.end();

      expect(await run(700)).to.deep.equal(moves);
    });

    it('is discarded once its targets have lacked the memory for five minutes', async () => {
      const { run, proxmox, status, load } = await planned(60);
      load.end();
      for (let node = 2; node <= NODE_COUNT; node += 1) showNode(proxmox, `pve${node}`, using(88));
      await run(700);
      expect(status().plan?.keptUntil).to.be.a('string');
      await run(400);

      expect(status().plan?.keptUntil).to.equal(undefined);
    });
  });
}

describe('a relief of CPU that the operator plans', () => {
  it('reads no history if it starts at once', async () => {
    const { proxmox, run } = byOperator({ ...SPEC, windows: [] });
    const load = overload(proxmox, 60);
    expect(await run(1)).to.not.deep.equal([]);
    expect(load.reads()).to.equal(0);
  });

  it('is not kept without an approval in the mode Approve, and Ready says what one would do', async () => {
    const balancer = byOperator({ ...SPEC, mode: 'Approve' });
    const load = overload(balancer.proxmox, 60);
    await balancer.run(1);
    expect(balancer.status().plan?.keptUntil).to.equal(undefined);
    expect(readyOf(balancer)).to.include('pve1 ran short of CPU. With your approval, the plan will run');
    const annotations = { 'pve-cslb.io/approve': balancer.status().plan?.id ?? '' };
    balancer.world.apply('lab', { annotations });
    load.end();
    await balancer.run(900);
    expect(readyOf(balancer)).to.include('is approved, and runs then if it is still possible and harmless');

    expect(await balancer.run(1_200)).to.not.deep.equal([]);
  });

  it('runs with an approval, although stabilization.window would outlast the window', async () => {
    const { world, proxmox, run, status } = byOperator({
      ...SPEC,
      mode: 'Approve',
      stabilization: { window: '3h' },
    });
    const load = overload(proxmox, 60);
    await run(1);
    world.apply('lab', { annotations: { 'pve-cslb.io/approve': status().plan?.id ?? '' } });
    load.end();

    expect(await run(1_900)).to.not.deep.equal([]);
  });

  it('is kept at once by Optimize, whose relief waits for no stabilization.window', async () => {
    const balancer = byOperator({
      ...SPEC,
      strategy: 'Optimize',
      load: { window: '0s' },
      stabilization: { window: '3h' },
    });
    const load = overload(balancer.proxmox, 50);
    await balancer.run(1);
    expect(readyOf(balancer)).to.include('has lasted for an hour, the plan');
    await balancer.run(700);
    load.end();

    expect(balancer.status().plan?.keptUntil).to.be.a('string');
  });

  for (const [hold, traits, why] of [
    ['a backup', { backup: 'Running' }, 'while a task, such as a backup, held a guest. Choose a window'],
    ['a lock', { lock: 'backup' }, 'before it could start'],
  ] as const) {
    it(`expires if ${hold} fills its window, and an Event says so`, async () => {
      const windows = [{ schedule: '30 0 * * *', duration: '10m' }];
      const { world, proxmox, run } = byOperator({ ...SPEC, windows });
      const load = overload(proxmox, 60);
      await run(1);
      load.end();
      showCluster(proxmox, (cluster) => ({
        ...cluster,
        guests: cluster.guests.map((guest) => ({ ...guest, ...traits })),
      }));

      expect(await run(3_000)).to.deep.equal([]);
      expect(JSON.stringify(world.events)).to.include(`its window has ended ${why}`);
    });
  }

  it('is neither evaluated more often nor extended if somebody approves it in the mode Automatic', async () => {
    const { world, proxmox, run, status } = byOperator(SPEC);
    overload(proxmox, 60);
    await run(1);
    world.apply('lab', { annotations: { 'pve-cslb.io/approve': status().plan?.id ?? '' } });
    const { reconciles } = world;
    await run(300);

    expect(world.reconciles - reconciles).to.be.below(5);
    expect(status().plan).to.have.property('keptUntil');
    expect(status().plan).to.not.have.property('approvedUntil');
  });

  it('is replaced without an Event by another relief that is kept too', async () => {
    const { world, proxmox, run, status } = byOperator({ ...SPEC, maxMigrations: 1 });
    overload(proxmox, 60);
    await run(1);
    const { id, migrations: [first] = [] } = status().plan ?? {};
    showGuest(proxmox, first?.vmid ?? 0, { name: 'renamed' });
    await run(1_200);

    expect(status().plan?.id).to.not.equal(id);
    expect(status().plan).to.have.property('keptUntil');
    expect(world.events.map(({ reason }) => reason)).to.not.include('MigrationsDropped');
  });

  it('keeps Balanced False for over a day before a weekly window, and names its node there @extended', async () => {
    const windows = [{ schedule: '0 3 * * sun', duration: '2h' }];
    const { proxmox, run, status } = byOperator({ ...SPEC, interval: '1h', windows });
    const load = overload(proxmox, 60);
    await run(1);
    load.end();
    await run(25 * 3_600);

    const balanced = status().conditions?.find(({ type }) => type === 'Balanced');
    expect(balanced).to.include({ status: 'False', lastTransitionTime: '2026-01-01T00:00:00Z' });
    expect(balanced?.message).to.match(
      /^pve1 ran short of CPU\. The plan will run even if the shortage ends/,
    );
  });

  it('forgets a delay once its cause has passed, so that the next one gets a whole grace period', async () => {
    const { proxmox, run, status } = byOperator({ ...SPEC, interval: '1m' });
    overload(proxmox, 60);
    await run(1);
    const { id, migrations: [first] = [] } = status().plan ?? {};
    for (const [name, isDelayed, seconds] of [
      ['renamed', true, 120],
      [first?.name ?? '', false, 360],
      ['renamed', true, 120],
    ] as const) {
      showGuest(proxmox, first?.vmid ?? 0, { name });
      await run(seconds);
      expect([status().plan?.id, status().plan?.delay !== undefined]).to.deep.equal([id, isDelayed]);
    }
  });

  for (const [change, spec, why] of [
    ['a suspension', { suspend: true }, 'the policy is suspended'],
    ['a new mode', { mode: 'Approve' }, 'the spec was changed'],
  ] as const) {
    it(`is discarded by ${change}, and one Event says so`, async () => {
      const { world, proxmox, run } = byOperator(SPEC);
      overload(proxmox, 60);
      await run(1);
      world.apply('lab', { spec: { ...SPEC, ...spec } });
      await run(700);

      const dropped = world.events.filter(({ reason }) => reason === 'MigrationsDropped');
      expect(dropped).to.have.length(1);
      expect(dropped[0]?.message).to.include(`kept for the window is discarded, because ${why}`);
    });
  }

  it('waits out a burst on its targets during its run in the window', async () => {
    const balancer = byOperator({ ...SPEC, tolerance: '5%', migration: { concurrency: { total: 1 } } });
    const { proxmox, run } = balancer;
    overload(proxmox, 60);
    showCluster(proxmox, (cluster) =>
      proxmox.requests.length === 0 ? cluster : withStats(cluster, () => ({ cpuUsedShare: 0.99 })),
    );
    await run(2_000);

    expect(readyOf(balancer)).to.include('The plan waits until ');
  });

  it('is dropped if the spec changes', async () => {
    const { world, proxmox, run } = byOperator(SPEC);
    const load = overload(proxmox, 60);
    await run(1);
    load.end();
    world.apply('lab', { spec: { ...SPEC, maxMigrations: 9 } });

    expect(await run(2_100)).to.deep.equal([]);
    expect(JSON.stringify(world.events)).to.not.include('its window has ended');
  });
});
