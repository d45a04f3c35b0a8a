// @extended
import { expect } from 'chai';
import { panic } from '../../../simulator/nodes/power.ts';
import { type SiteWithPast, sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import {
  backUpFirstGuest,
  labOf,
  SMALL_UNCAPPED_CACHE,
  setHostMemory,
  warningsOf,
} from '../../support/closed-loop/zfs-lab.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { policyArguments } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { openHaLab } from '../../support/maintenance/ha-lab.ts';
import { HA, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** Lets time pass, and returns the most memory that the status has shown for a node, in percent. */
async function mostShown(site: SiteWithPast, position: number, minutes: number): Promise<number> {
  let most = 0;
  for (let minute = 0; minute < minutes; minute += 1) {
    await site.pass(1);
    most = Math.max(most, Number.parseFloat(site.status().nodes?.[position]?.memory ?? '0'));
  }
  return most;
}

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`a policy of ${strategy} on Proxmox VE 9`, () => {
    const startSite = sitesWithPast();

    /** Runs the operator until its load history is complete. */
    async function settled(scenario: ReturnType<typeof labOf>, spec = {}) {
      const site = await startSite(scenario);
      await site.pass(20);
      site.operate({ strategy, ...spec });
      await site.pass(41);
      return site;
    }
    const evenLab = () => labOf([4, 4, 4], () => SMALL_UNCAPPED_CACHE);

    it('moves no guest and raises no Warning while a backup fills a ZFS cache', async () => {
      const site = await settled(evenLab());
      backUpFirstGuest(site, 'pve1', 8);
      expect(await mostShown(site, 0, 30)).to.be.within(50, 54);
      expect(site.migrations).to.deep.equal([]);
      expect(warningsOf(site)).to.deep.equal([]);
    });

    it("moves no guest if a reading of a full cache's size fails", async () => {
      const site = await settled(labOf([4, 4, 4], () => ({ zfsCache: '24Gi' })));
      site.failingPaths.push(/pve1\/rrddata$/);
      expect(await mostShown(site, 0, 25)).to.be.within(50, 54);
      expect(site.migrations).to.deep.equal([]);
    });

    for (const minutes of [3, 9]) {
      it(`moves no guest if the operator starts ${minutes} minutes after such a backup${searchUnless((strategy === 'Cslb') === (minutes === 3))}`, async () => {
        const site = await startSite(evenLab());
        await site.pass(20);
        backUpFirstGuest(site, 'pve1', 8);
        await site.pass(minutes);
        site.operate({ strategy });
        expect(await mostShown(site, 0, 25)).to.be.within(50, 55);
        expect(site.migrations).to.deep.equal([]);
      });
    }

    it('counts no load for a cache that fills again after its node has crashed', async () => {
      const site = await settled(
        labOf([4, 4, 4], () => ({ zfsCache: '20Gi' })),
        { mode: 'DryRun' },
      );
      const { cluster } = site.proxmox;
      for (const guest of cluster.guestsOn('pve1')) guest.config = { ...guest.config, onboot: 1 };
      panic(cluster, cluster.node('pve1'));
      await site.pass(5);
      backUpFirstGuest(site, 'pve1', 8);
      expect(await mostShown(site, 0, 25)).to.be.within(50, 54);
    });

    for (const zfsCache of ['4Ki', '6Gi']) {
      it(`relieves a host with a cache of ${zfsCache} within five minutes if its own memory grows${searchUnless((strategy === 'Cslb') === (zfsCache === '6Gi'))}`, async () => {
        const site = await settled(labOf([3, 3, 3], () => ({ zfsCache })));
        setHostMemory(site, 'pve1', 38);
        await site.pass(5);
        expect(site.migrations[0]).to.include({ source: 'pve1' });
        await site.pass(40);
        expect(site.migrations.filter(({ target }) => target === 'pve1')).to.deep.equal([]);
        expect(site.memory()[0]).to.be.below(92);
      });
    }

    it(`relieves a host whose own memory grows while its cache cannot be read${searchUnless(strategy === 'Cslb')}`, async () => {
      const site = await settled(labOf([3, 3, 3], () => ({ zfsCache: '6Gi' })));
      site.failingPaths.push(/pve1\/rrddata$/);
      setHostMemory(site, 'pve1', 38);
      await site.pass(20);
      expect(site.migrations[0]).to.include({ source: 'pve1' });
    });

    it(`shows the growth of a host while guests of another node have stale migration locks${searchUnless(strategy === 'Optimize')}`, async () => {
      const site = await settled(
        labOf([4, 4, 4], () => ({ zfsCache: '1Gi' })),
        { mode: 'DryRun' },
      );
      for (const guest of site.proxmox.cluster.guestsOn('pve2')) guest.lock = 'migrate';
      setHostMemory(site, 'pve1', 20);
      expect(await mostShown(site, 0, 45)).to.be.closeTo(site.memory()[0] ?? 0, 2);
    });

    it('sends no guest to a host whose own memory has grown since the last evaluation', async () => {
      const site = await settled(
        labOf([7, 2], () => ({ zfsCache: '1Gi' })),
        { mode: 'DryRun' },
      );
      setHostMemory(site, 'pve2', 35.5);
      await site.pass(1);
      expect(site.memory()).to.deep.equal([86, 79]);
      site.edit({ mode: 'Automatic' });
      await site.pass(8);
      expect(site.migrations).to.deep.equal([]);
    });
  });
}

describe('a reboot on Proxmox VE 9 in which HA moves a guest', () => {
  const startSite = sitesWithPast();

  for (const [hostGib, boots] of [
    [2, 1],
    [23.5, 0],
  ] as const) {
    it(`${boots === 0 ? 'waits' : 'goes on'} if its targets' hosts have used ${hostGib} GiB for two minutes`, async () => {
      const lab = labOf([1, 4, 4], () => ({ zfsCache: '1Gi' }));
      const site = await startSite({
        ...lab,
        guests: (lab.guests ?? []).map((guest) => (guest.vmid === 100 ? { ...guest, ...HA } : guest)),
        ha: { rules: [{ name: 'home', type: 'node-affinity', resources: ['vm:100'], nodes: ['pve1'] }] },
        options: { ha: { shutdown_policy: 'migrate' } },
      });
      await site.pass(20);
      for (const name of ['pve2', 'pve3']) setHostMemory(site, name, hostGib);
      await site.pass(2);
      site.maintain({ nodes: ['pve1'], action: 'Reboot', onlyIf: 'Always' });
      await site.pass(7);
      expect(site.proxmox.cluster.node('pve1').boots).to.equal(boots);
    });
  }
});

describe('a reboot on Proxmox VE 9 that begins after backups have filled the caches of its targets', () => {
  const startSite = sitesWithPast();
  const evenLab = labOf([4, 4, 4], () => SMALL_UNCAPPED_CACHE);
  const VMIDS = [100, 101, 102, 103];

  for (const [title, spec] of [
    ['may shut guests down', { guestsThatMayShutDown: VMIDS }],
    ['may not shut guests down', {}],
  ] as const)
    it(`starts at once, raises no Warning, and moves only its own guests, if it ${title}${searchUnless(title === 'may shut guests down')}`, async () => {
      const site = await startSite(evenLab);
      await site.pass(3);
      site.operate({ mode: 'DryRun' });
      await site.pass(11);
      for (const name of ['pve2', 'pve3']) backUpFirstGuest(site, name, 6);
      await site.pass(7);
      const ready = site.addMaintenance({ nodes: ['pve1'], action: 'Reboot', onlyIf: 'Always', ...spec });
      await site.pass(1);
      expect(ready()).to.include('pve1 is being drained');
      await site.pass(20);
      expect(site.proxmox.cluster.node('pve1').boots).to.equal(1);
      const moved = new Set(site.migrations.map(({ vmid }) => vmid));
      expect([...moved]).to.have.members(VMIDS);
      expect(warningsOf(site)).to.deep.equal([]);
    });
});

describe("a reboot on Proxmox VE 9 whose targets' hosts have grown beside an uncapped cache", () => {
  const startSite = sitesWithPast();

  for (const minutes of [2, 10])
    it(`keeps the memory limit if it begins ${minutes} minutes later${searchUnless(minutes === 2)}`, async () => {
      const site = await startSite(
        labOf([4, 4, 4], () => ({ ...SMALL_UNCAPPED_CACHE, zfsCacheAtStart: '10Gi' })),
      );
      await site.pass(3);
      site.operate({ mode: 'DryRun' });
      await site.pass(13);
      for (const name of ['pve2', 'pve3']) setHostMemory(site, name, 17);
      await site.pass(minutes);
      const guestsThatMayShutDown = [100, 101, 102, 103];
      site.addMaintenance({ nodes: ['pve1'], action: 'Reboot', onlyIf: 'Always', guestsThatMayShutDown });
      await site.pass(25);
      expect(site.proxmox.cluster.node('pve1').boots).to.equal(1);
      expect(Math.max(...site.memory())).to.be.below(92);
    });
});

describe("a reboot on Proxmox VE 9 whose targets' hosts have taken the room for its guests", () => {
  const startSite = sitesWithPast();

  async function afterGrowth(zfsCache: string) {
    const site = await startSite(labOf([4, 4, 4], () => ({ zfsCache })));
    await site.pass(3);
    site.operate({ mode: 'DryRun' });
    await site.pass(12);
    for (const name of ['pve2', 'pve3']) setHostMemory(site, name, 16);
    return site;
  }

  async function expectWaitForRoom(site: SiteWithPast) {
    const ready = site.addMaintenance({ nodes: ['pve1'], action: 'Reboot', onlyIf: 'Always' });
    await site.pass(6);
    expect(site.migrations).to.deep.equal([]);
    expect(ready()).to.include('lack memory');
  }

  for (const zfsCache of ['4Ki', '6Gi', '63Gi'])
    for (const minutes of [4, 10])
      it(`waits for room ${minutes} minutes later, beside a cache that may use ${zfsCache}${searchUnless((zfsCache === '6Gi') === (minutes === 10))}`, async () => {
        const site = await afterGrowth(zfsCache);
        await site.pass(minutes);
        await expectWaitForRoom(site);
      });

  it('waits for room although the readings of the full caches have failed until a moment ago', async () => {
    const site = await afterGrowth('63Gi');
    site.failingPaths.push(/rrddata$/);
    await site.pass(13);
    site.failingPaths.length = 0;
    await expectWaitForRoom(site);
  });

  it('raises one Warning although the amount that it lacks keeps changing', async () => {
    const site = await afterGrowth('6Gi');
    await site.pass(4);
    const ready = site.addMaintenance({ nodes: ['pve1'], action: 'Reboot', onlyIf: 'Always' });
    const messages = new Set<string | undefined>();
    for (const gib of [16, 17, 18, 19]) {
      for (const name of ['pve2', 'pve3']) setHostMemory(site, name, gib);
      await site.pass(10);
      messages.add(ready());
    }
    expect(messages.size).to.equal(4);
    expect(warningsOf(site).filter((warning) => warning.startsWith('NoRoom'))).to.have.length(1);
  });
});

describe('a rolling reboot on Proxmox VE 9 whose full ZFS caches can no longer be read', () => {
  const startSite = sitesWithPast();

  it('keeps the memory limit while arriving guests shrink the caches', async () => {
    const lab = labOf([4, 4, 4], () => ({ zfsCache: '63Gi' }));
    const site = await startSite(lab);
    for (const name of ['pve1', 'pve2', 'pve3']) setHostMemory(site, name, 16);
    await site.pass(3);
    site.operate({ mode: 'DryRun' });
    await site.pass(15);
    site.failingPaths.push(/rrddata$/);
    const guestsThatMayShutDown = lab.guests?.map(({ vmid }) => vmid);
    site.addMaintenance({ nodes: ['*'], action: 'Reboot', onlyIf: 'Always', guestsThatMayShutDown });
    for (let minute = 0; minute < 45; minute += 1) {
      await site.pass(1);
      expect(Math.max(...site.memory()), `minute ${minute}`).to.be.below(92);
    }
    expect([...site.proxmox.cluster.nodes.values()].map(({ boots }) => boots)).to.deep.equal([1, 1, 1]);
  });
});

describe('cslb reboot on Proxmox VE 9, while copies of local disks fill the ZFS caches', () => {
  for (const [size, cache] of [
    ['110Gi', { zfsCache: '8Gi', zfsCacheAtStart: '1Gi' }],
    ['110Gi', { zfsCache: '16Gi', zfsCacheAtStart: '1Gi' }],
    ['130Gi', { zfsCache: '16Gi' }],
  ] as const)
    it(`reboots all nodes and returns all guests, with disks of ${size} and caches of ${cache.zfsCache}${searchUnless(cache.zfsCache === '16Gi')}`, async () => {
      const hosts = nodes(3, 16, '32Gi').map((node) => ({ ...node, ...cache }));
      const traits = { demand: { cpu: 0.1, memory: '3800Mi' }, disks: [{ storage: 'zfs', size }] };
      const guests = hosts.flatMap(({ name }, position) =>
        [0, 1, 2, 3].map((at) => vm(100 * (position + 1) + at, name, 4, traits)),
      );
      const lab = await openHaLab(
        ordinaryCluster(guests, { cluster: { name: 'lab', version: '9.2' }, nodes: hosts }),
      );
      // With this start, readings of the caches coincide with migrations.
      await lab.pass(4 * 60_000);
      const { code, text } = await lab.cslb('reboot pve1 pve2 pve3 --yes --copy-local-disks --return');
      expect(code, text).to.equal(0);
      expect([lab.displaced(), lab.cluster.violations]).to.deep.equal([[], []]);
    });
});

describe('a command on Proxmox VE 9, while a backup fills a ZFS cache', () => {
  const labs = liveLabs();

  it('reads the caches again if a rolling reboot would otherwise lack room for its second node', async () => {
    const lab = await openHaLab(labOf([4, 4, 4], () => SMALL_UNCAPPED_CACHE));
    const { cluster } = lab;
    let hasBackedUp = false;
    cluster.tasks.onStart(({ migration }) => {
      if (migration?.target !== 'pve1' || hasBackedUp) return;
      hasBackedUp = true;
      for (const name of ['pve2', 'pve3']) backUpFirstGuest({ proxmox: lab }, name, 8);
    });
    const { code, text } = await lab.cslb('reboot pve1 pve2 --return');
    expect([code, hasBackedUp], text).to.deep.equal([0, true]);
    expect([lab.displaced(), cluster.violations]).to.deep.equal([[], []]);
  });

  it('refuses a drain that lacks room even without the caches', async () => {
    const lab = await openHaLab(labOf([6, 6, 6], () => SMALL_UNCAPPED_CACHE));
    for (const name of ['pve2', 'pve3']) backUpFirstGuest({ proxmox: lab }, name, 8);
    await lab.pass(50_000);
    const { code, text } = await lab.cslb('drain pve1 --dry-run');
    expect(code, text).to.equal(3);
  });

  it('plans with the memory that the host and the guests use', async () => {
    const { users: _, ...lab } = labOf([4, 4, 4], () => SMALL_UNCAPPED_CACHE);
    const { simulator, env, advance } = await labs.start(lab);
    simulator.control.backup(100, 1_200_000);
    await advance(230_000);
    const { stdout } = await runCslb(['plan', ...policyArguments(labs), '-o', 'json'], { env });
    expect(JSON.parse(stdout).nodes[0].memory).to.be.within(0.5, 0.54);
  });
});

describe('an operator whose readings of node histories keep failing', () => {
  const startSite = sitesWithPast();

  for (const [title, version, zfsCache, failsFromStart, readings] of [
    ['no pool', '9.2', '4Ki', false, 6],
    ['Proxmox VE 8', '8.4', '6Gi', true, 6],
    ['a pool', '9.2', '6Gi', false, 12],
    ['a history that it has never read', '9.2', '6Gi', true, 12],
  ] as const)
    it(`asks a node with ${title} about ${readings} times an hour`, async () => {
      const site = await startSite(labOf([2, 2], () => ({ zfsCache }), version));
      if (failsFromStart) site.failingPaths.push(/rrddata$/);
      site.operate();
      await site.pass(5);
      site.failingPaths.push(/rrddata$/);
      site.requests.length = 0;
      await site.pass(60);
      expect(site.requests.filter((path) => path.endsWith('pve1/rrddata')).length).to.be.closeTo(readings, 1);
    });
});
