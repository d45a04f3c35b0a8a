// @extended: It reboots nodes.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { PASSING_FAULTS } from '../../support/maintenance/disturbances.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { recordReboots } from '../../support/maintenance/twin-labs.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const GIB = 2 ** 30;
const ON_ZFS = { disks: [{ storage: 'zfs', size: '8Gi' }] };
const REBOOT = { nodes: ['pve1'], onlyIf: 'Always', migration: { containers: 'Restart', localDisks: true } };

const using = (vmid: number, node: string, gib: number, more: Partial<GuestDocument> = {}) =>
  vm(vmid, node, gib + 1, { demand: { cpu: 0.2, memory: `${gib}Gi` }, ...more });

describe('a reboot whose node only seems to be empty', () => {
  const openSite = maintainedSites();
  const STOPPED = vm(101, 'pve1', 4, { status: 'stopped' });

  it('waits for a container whose migration has just failed, and leaves a stopped guest where it is', async () => {
    const site = await openSite([container(100, 'pve1', 4, ON_ZFS), STOPPED], {
      migrationBandwidth: '280Mi',
    });
    const reboots = recordReboots(site);
    site.proxmox.control.failNextMigration(100, 'migration aborted', 'out of space');
    site.maintain(REBOOT);
    await site.until(() => site.maintenance().history?.[0]?.outcome === 'Failed');
    await site.pass(5);
    expect(reboots).to.deep.equal([]);
    expect(site.maintenance().nodes?.[0]?.state).to.equal('Draining');

    await site.complete();
    expect(reboots).to.deep.equal([{ node: 'pve1', running: [] }]);
    expect(site.nodeOf(101)).to.equal('pve1');
  });

  for (const guest of [STOPPED, container(101, 'pve1', 4, { status: 'stopped' })]) {
    it(`migrates a guest of type ${guest.type} that starts without a task just before the request`, async () => {
      const site = await openSite([guest]);
      const reboots = recordReboots(site);
      const { transport, control } = site.proxmox;
      const { send } = transport;
      transport.send = (request, signal) => {
        if (site.maintenance().reboot && site.nodeOf(101) === 'pve1') control.setGuestStatus(101, 'running');
        return send(request, signal);
      };
      site.maintain(REBOOT);
      await site.complete();
      expect(reboots).to.deep.equal([{ node: 'pve1', running: [] }]);
      expect(site.migrations[0]).to.include({ vmid: 101, source: 'pve1' });
    });
  }

  it("says why it waits while the node's containers cannot be listed, stalls, and goes on after the repair", async () => {
    const site = await openSite([vm(100, 'pve1', 4)]);
    const reboots = recordReboots(site);
    site.failingPaths.push(/^\/nodes\/pve1\/lxc$/);
    site.maintain({ ...REBOOT, timeouts: { drain: '30m' } });
    await site.pass(10);
    expect(site.condition('Ready')).to.include({ status: 'False', reason: 'NodeUnavailable' });
    expect(site.condition('Ready')?.message)
      .to.include('its guests could not be listed')
      .and.include('pct list');
    await site.pass(60);
    expect(findCondition(site.maintenance().conditions, 'Stalled')?.status).to.equal('True');
    expect(reboots).to.deep.equal([]);

    site.failingPaths.pop();
    await site.complete();
    expect(reboots).to.have.lengthOf(1);
  });
});

for (const [cache, node] of [
  ['no ZFS cache', {}],
  ['a ZFS cache', { zfsCache: '6Gi' }],
] as const) {
  describe(`a new process that finds a migration in flight, on tight nodes with ${cache}`, () => {
    const openSite = maintainedSites();
    const openLab = patchNightLabs();
    /** Both VMs of pve1 fit only on pve3, which then uses about 85% of its memory. */
    const guests = [
      using(100, 'pve1', 16, ON_ZFS),
      using(101, 'pve1', 8, ON_ZFS),
      using(200, 'pve2', 51, ON_ZFS),
      using(300, 'pve3', 27, ON_ZFS),
    ];
    const changes = {
      nodes: nodes(3, 16, '64Gi').map((each) => ({ ...each, ...node })),
      migrationBandwidth: '110Mi',
    };

    it(`shuts no guest down that fits elsewhere, after a restart of the operator${searchUnless(cache === 'a ZFS cache')}`, async () => {
      const site = await openSite(guests, changes);
      const reboots = recordReboots(site);
      site.operate({ mode: 'DryRun' });
      await site.pass(6);
      site.addMaintenance({ ...REBOOT, guestsThatCannotMove: 'Shutdown' });
      await site.until(() => (site.proxmox.cluster.arrivals.get(100)?.arrivedBytes() ?? 0) > 15 * GIB);
      site.restart();
      await site.until(() => reboots.length > 0);
      expect(reboots).to.deep.equal([{ node: 'pve1', running: [] }]);
    });

    for (const command of ['drain pve1', 'reboot pve1 --shut-down-guests']) {
      it(`moves both guests if \`cslb ${command}\` is resumed${searchUnless(cache === 'no ZFS cache')}`, async () => {
        const { cslb, cluster, clock, nodeOf } = await openLab(ordinaryCluster(guests, changes));
        const words = `${command} --copy-local-disks --yes`;
        await cslb(words, { stopsWhen: () => cluster.tasks().some(({ type }) => type === 'qmigrate') });
        await clock.advance(170_000);
        expect(nodeOf(100), 'the first guest is still on its way').to.equal('pve1');

        const { code, text } = await cslb(words);
        expect(code, text).to.equal(0);
        const departures = cluster.tasks().filter(({ source }) => source === 'pve1');
        expect(
          departures.map(({ vmid, target }) => `${vmid} ${target}`),
          text,
        ).to.deep.equal(['100 pve3', '101 pve3']);
      });
    }
  });
}

describe("a reboot's return that meets an obstacle", () => {
  const openSite = maintainedSites();
  const VMIDS = [100, 101, 102];

  /** Returns a site on which the first of three guests has just come home, and has yet to prove the node. */
  async function returning() {
    const site = await openSite(
      VMIDS.map((vmid) => using(vmid, 'pve1', 8)),
      { migrationBandwidth: '280Mi' },
    );
    site.maintain({ ...REBOOT, afterwards: 'Return' });
    await site.until(() => site.migrations.some(({ target }) => target === 'pve1'));
    const { vmid, source, target } = site.migrations.at(-1) ?? expect.fail();
    await site.until(() => site.nodeOf(vmid) === 'pve1');
    await site.pass(0.75);
    const others = VMIDS.filter((each) => each !== vmid);
    return { ...site, move: { vmid, source, target }, others };
  }

  for (const [fault, minutes] of [
    ['pvestatd hangs on the target', 1],
    ['pvestatd hangs on the target', 20],
    ['the storages are unreachable', 1.5],
    ["the guests' configurations cannot be read", 1.5],
  ] as const) {
    it(`brings all guests home if ${fault} for ${60 * minutes} seconds${searchUnless(minutes === 20)}`, async () => {
      const site = await returning();
      const end = PASSING_FAULTS[fault](site, site.move);
      await site.pass(minutes);
      end();
      await site.complete();
      expect(VMIDS.map(site.nodeOf)).to.deep.equal(['pve1', 'pve1', 'pve1']);
    });
  }

  it('says why a guest cannot return, stays Ready, and gives up two minutes later @search', async () => {
    const site = await returning();
    for (const vmid of site.others) site.proxmox.control.configureGuest(vmid, { hostpci0: '0000:01:00.0' });
    await site.until(() => site.condition('Ready')?.message.includes('cannot return now') === true);
    const since = site.clock.now();
    expect(site.condition('Ready')?.status).to.equal('True');
    expect(site.condition('Ready')?.message).to.match(/hostpci0.* awaited until \d{4}-/);

    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Done');
    expect(site.clock.now() - since).to.be.within(115_000, 135_000);
    expect(site.maintenance().nodes?.[0]?.message).to.include('hostpci0');
  });
});
