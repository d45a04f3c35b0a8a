// @extended
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { type SiteWithPast, sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { trueNodes } from '../../support/closed-loop/true-loads.ts';
import { warningsOf } from '../../support/closed-loop/zfs-lab.ts';
import { nodes, ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** Three nodes of 16 CPUs with nine nearly idle VMs each. Their load averages overstate a saturation. */
function quietCluster(traits: Partial<GuestDocument> = {}) {
  const size = { cpus: 4, uptime: '900h', demand: { cpu: 0.2, memory: '3600Mi' }, ...traits };
  const guests = [1, 2, 3].flatMap((node) =>
    Array.from({ length: 9 }, (_, at) => vm(100 * node + at, `pve${node}`, 4, size)),
  );
  return ordinaryCluster(guests, {
    nodes: nodes(3, 16, '64Gi').map((node) => ({ ...node, backlogs: true })),
  });
}

/** Lets each VM that began on a node want so many CPUs. */
function setDemand({ proxmox }: SiteWithPast, node: number, cpu: number): void {
  for (let at = 0; at < 9; at += 1) proxmox.control.setDemand(100 * node + at, { cpu });
}

const highestDemand = ({ proxmox }: SiteWithPast) =>
  Math.max(...trueNodes(proxmox.cluster).map(({ cpu }) => cpu));
const approve = (site: SiteWithPast) =>
  site.annotate({ 'pve-cslb.io/approve': site.status().plan?.id ?? '' });
const balanced = (site: SiteWithPast) => findCondition(site.status().conditions, 'Balanced');

describe("a policy of Cslb whose first node's guests want 180% of its CPUs", () => {
  const startSite = sitesWithPast();
  async function start(spec: object, traits?: Partial<GuestDocument>) {
    const site = await startSite(quietCluster(traits));
    setDemand(site, 1, 3.2);
    await site.pass(20);
    site.operate(spec);
    await site.pass(1);
    return site;
  }

  for (const [guests, traits, migration] of [
    ['VMs on shared storage', {}, {}],
    ['containers on local disks', { type: 'lxc', ...ON_ZFS }, { containers: 'Restart', localDisks: true }],
  ] as const) {
    it(`serves all ${guests} after one approval, and calls its predictions estimates`, async () => {
      const site = await start({ mode: 'Approve', migration }, traits);
      expect(site.status().evaluation?.remarks).to.match(
        /predictions are estimates.*Another plan may follow/,
      );
      approve(site);
      await site.pass(15);
      expect(highestDemand(site)).to.be.below(0.9);
      expect(site.ready()).not.to.include('estimates');
    });
  }

  it('serves all guests after one window in a quiet night @search', async () => {
    const site = await start({ windows: [{ schedule: '0 2 * * *', duration: '1h' }] });
    await site.pass(70);
    setDemand(site, 1, 0.2);
    await site.pass(90);
    setDemand(site, 1, 3.2);
    expect(highestDemand(site)).to.be.below(0.9);
  });

  for (const [when, minute] of [
    ['just before its window opens', 119.2],
    ['during its first migration', 120.1],
  ] as const) {
    it(`runs a kept relief in full if the load ends ${when}${searchUnless(when === 'during its first migration')}`, async () => {
      const site = await start({ windows: [{ schedule: '0 2 * * *', duration: '1h' }] });
      await site.pass(minute - 21);
      setDemand(site, 1, 0.2);
      await site.pass(20);
      setDemand(site, 1, 3.2);
      expect(highestDemand(site)).to.be.below(0.9);
    });
  }

  it('forecasts the whole relief in a dry run', async () => {
    const site = await start({ mode: 'DryRun' });
    expect(site.status().plan?.laterMigrations).to.have.length(4);
    expect(site.ready()).to.include('The predictions are estimates');
  });

  it('keeps the ID of its plan while only the load average changes', async () => {
    const site = await start({ mode: 'Approve' });
    const id = site.status().plan?.id;
    for (const backlogs of [false, true]) {
      setDemand(site, 1, 1.8);
      Object.assign(site.proxmox.cluster.node('pve1'), { backlogs });
      await site.pass(11);
      expect(site.status().plan).to.include({ id, migrationCount: 5 });
    }
  });
});

describe('a policy of Cslb whose first node is slightly overloaded', () => {
  const startSite = sitesWithPast();

  it('keeps its offer through a burst that saturates the node', async () => {
    const site = await startSite(quietCluster());
    for (const node of [1, 2, 3]) setDemand(site, node, node === 1 ? 1.6 : 0.7);
    await site.pass(20);
    site.operate({ mode: 'Approve' });
    await site.pass(8.5);
    const id = site.status().plan?.id;
    setDemand(site, 1, 1.85);
    await site.pass(2.5);
    setDemand(site, 1, 1.6);
    await site.pass(10);
    expect(site.status().plan?.id).to.be.a('string').and.equal(id);
  });

  it('replaces a kept relief whose target has become too busy by day for all of its guests', async () => {
    const site = await startSite(quietCluster());
    setDemand(site, 1, 1.85);
    await site.pass(61);
    site.operate({ windows: [{ schedule: '0 2 * * *', duration: '30m' }] });
    await site.pass(6);
    const arrivals = () => site.status().plan?.migrations?.filter(({ target }) => target === 'pve2');
    expect(arrivals()).to.have.length.above(1);
    setDemand(site, 2, 1.45);
    await site.pass(20);
    expect(arrivals()).to.deep.equal([]);
  });
});

describe('an approved relief of a node whose guests want 170% of its CPUs', () => {
  const startSite = sitesWithPast();
  const demand = { cpu: 1.7, memory: '1800Mi' };
  const busy = Array.from({ length: 8 }, (_, at) => vm(100 + at, 'pve1', 2, { cpus: 4, demand }));
  const others = [2, 3].map((node) =>
    vm(100 * node, `pve${node}`, 16, { cpus: 4, demand: { cpu: 3, memory: '14Gi' } }),
  );

  /** Approves the first plan, and returns once its first migration has started. */
  async function startRelief(spec: object = {}) {
    const hosts = nodes(3, 8, '64Gi').map((node) => ({ ...node, backlogs: true }));
    const site = await startSite(
      ordinaryCluster([...busy, ...others], { nodes: hosts, migrationBandwidth: '600Mi' }),
    );
    site.operate({ mode: 'Approve', ...spec });
    for (let seconds = 0; seconds < 600 && site.status().plan === undefined; seconds += 1)
      await site.pass(1 / 60);
    expect(site.status().plan?.migrationCount).to.equal(4);
    approve(site);
    for (let seconds = 0; seconds < 60 && site.migrations.length === 0; seconds += 1) await site.pass(1 / 60);
    return site;
  }

  it('runs in full although the demand dips to 100% for ten minutes', async () => {
    const site = await startRelief();
    for (const cpu of [1, 1.7]) {
      for (const { vmid } of busy) site.proxmox.control.setDemand(vmid, { cpu });
      await site.pass(10);
    }
    expect(site.migrations).to.have.length(4);
    expect(trueNodes(site.proxmox.cluster)[0]?.cpu).to.be.below(0.9);
  });

  it('moves several guests off the node at once if concurrency allows that', async () => {
    const site = await startRelief({ migration: { concurrency: { total: 2, perNode: 2 } } });
    await site.pass(1 / 60);
    expect(site.migrations.map(({ source }) => source)).to.deep.equal(['pve1', 'pve1']);
  });
});

describe('an automatic policy of Optimize whose first node becomes saturated', () => {
  const startSite = sitesWithPast();
  async function start(spec: object = {}, traits?: Partial<GuestDocument>) {
    const site = await startSite(quietCluster(traits));
    await site.pass(50);
    site.operate({ strategy: 'Optimize', ...spec });
    await site.pass(17);
    setDemand(site, 1, 3.6);
    return site;
  }

  it('serves all guests within half an hour, and reports neither balance nor a lack of CPUs meanwhile', async () => {
    const site = await start();
    await site.pass(10);
    const seen = [];
    for (let minute = 10; minute < 30 && highestDemand(site) > 1; minute += 1) {
      seen.push(balanced(site));
      await site.pass(1);
    }
    expect(highestDemand(site)).to.be.below(1);
    expect(seen.map((each) => each?.status)).not.to.include('True');
    expect(seen.map((each) => each?.reason)).not.to.include('StrategyExhausted');
  });

  it('leaves Balanced True during a burst of three minutes', async () => {
    const site = await start({ interval: '1m' });
    for (let minute = 1; minute <= 8; minute += 1) {
      await site.pass(1);
      if (minute === 3) setDemand(site, 1, 0.2);
      expect(balanced(site)?.status, `minute ${minute}`).to.equal('True');
    }
  });

  it('names the setting for local disks at the first evaluation after five minutes', async () => {
    const site = await start({}, ON_ZFS);
    await site.pass(11);
    expect(site.ready()).to.include('localDisks');
  });

  for (const [minutes, warnings] of [
    [10, 0],
    [30, 1],
  ] as const)
    it(`gives ${warnings} Warnings if no guest may move, and the saturation lasts ${minutes} minutes`, async () => {
      const site = await start({}, ON_ZFS);
      await site.pass(minutes);
      setDemand(site, 1, 0.2);
      await site.pass(20);
      expect(warningsOf(site)).to.have.length(warnings);
    });

  it('advises more CPUs if the other nodes are saturated too', async () => {
    const site = await start();
    for (const node of [2, 3]) setDemand(site, node, 3.6);
    await site.pass(21);
    expect(site.ready()).to.include('Add CPUs');
  });
});

describe('an automatic policy of Optimize whose containers on local disks begin to want 155% of a node', () => {
  const startSite = sitesWithPast();
  const BUSY_VMIDS = [100, 101, 102, 103, 104];
  const guests = [1, 2, 3].flatMap((node) =>
    Array.from({ length: 7 }, (_, at) =>
      vm(100 * node + at, `pve${node}`, 3, {
        type: 'lxc',
        cpus: 4,
        uptime: '900h',
        disks: [{ storage: 'zfs', size: '8Gi' }],
        demand: { cpu: 0.2, memory: '2500Mi' },
      }),
    ),
  );

  async function start(spec: object = {}, calmMinutes = 22) {
    const site = await startSite(
      ordinaryCluster(guests, { nodes: nodes(3, 8, '32Gi'), migrationBandwidth: '110Mi' }),
    );
    await site.pass(58);
    site.operate({ strategy: 'Optimize', migration: { containers: 'Restart', localDisks: true }, ...spec });
    await site.pass(calmMinutes);
    const want = (cpu: number) => {
      for (const vmid of BUSY_VMIDS) site.proxmox.control.setDemand(vmid, { cpu });
    };
    want(2.4);
    return { site, want };
  }

  it('restarts one container at each evaluation after five minutes, until the node is relieved', async () => {
    const { site } = await start();
    const counts = [];
    for (let evaluation = 1; evaluation <= 5; evaluation += 1) {
      await site.pass(5);
      counts.push(site.migrations.filter(({ source }) => source === 'pve1').length);
    }
    expect(counts).to.deep.equal([0, 1, 2, 3, 3]);
    expect(highestDemand(site)).to.be.below(0.9);
  });

  it('restarts none for a burst of three minutes, although it evaluates every minute', async () => {
    const { site, want } = await start({ interval: '1m' });
    await site.pass(3);
    want(0.2);
    await site.pass(15);
    expect(site.migrations).to.deep.equal([]);
  });

  it('restarts none for a burst of ten minutes if load.window is an hour', async () => {
    const { site, want } = await start({ load: { window: '1h' } }, 62);
    await site.pass(10);
    want(0.2);
    await site.pass(15);
    expect(site.migrations).to.deep.equal([]);
  });
});

describe('an automatic policy of Optimize that relieves a saturated node with one migration at a time', () => {
  const startSite = sitesWithPast();
  const guests = [1, 2, 3].flatMap((node) =>
    Array.from({ length: 8 }, (_, at) =>
      vm(100 * node + at, `pve${node}`, 4, {
        cpus: 4,
        uptime: '900h',
        demand: { cpu: 0.15, memory: '3800Mi' },
      }),
    ),
  );

  for (const [situation, interval] of [
    ['no sample has been taken since a migration', '5m'],
    ['a sample has been taken before the statistics reflect a migration', '3m'],
  ]) {
    it(`advises no hardware while a move helps, even if ${situation}`, async () => {
      const site = await startSite(
        ordinaryCluster(guests, { nodes: nodes(3, 12, '64Gi'), migrationBandwidth: '110Mi' }),
      );
      await site.pass(45);
      site.operate({ strategy: 'Optimize', maxMigrations: 1, interval });
      await site.pass(17);
      for (let vmid = 100; vmid < 108; vmid += 1) site.proxmox.control.setDemand(vmid, { cpu: 3.3 });
      for (let minute = 1; minute <= 32 && site.migrations.length < 5; minute += 1) {
        expect(site.ready(), `minute ${minute}`).not.to.match(/Add (memory|CPUs)/);
        await site.pass(1);
      }
      expect(site.migrations.map(({ source }) => source)).to.deep.equal(Array(5).fill('pve1'));
    });
  }
});
