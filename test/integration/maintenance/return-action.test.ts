// @extended: It is slow.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { MAINTENANCE_GAUGES } from '../../../src/operator/metrics/status-gauges.ts';
import { viewMaintenance } from '../../../src/presentation/view-maintenance.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, nodes, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const DRAIN = { action: 'Drain', nodes: ['pve3'], migration: { containers: 'Restart', localDisks: true } };
const RETURN = { action: 'Return' };
const OTHERS = [100, 101, 102, 200, 201, 202].map((vmid) => vm(vmid, `pve${String(vmid)[0]}`, 10));
const OWN = [
  vm(300, 'pve3', 8),
  vm(301, 'pve3', 8, ON_ZFS),
  container(302, 'pve3', 2),
  vm(303, 'pve3', 2, { status: 'stopped' }),
];
const ALL_BACK = 'Every guest is back on its node.';
const NO_RECORD =
  'This maintenance has no record of guests that a drain has moved off pve3, so it moves nothing.';
const DAY_MINUTES = 24 * 60;

describe('a drain whose action is changed to Return', function () {
  this.timeout(180_000);
  const openSite = maintainedSites();

  async function draining(
    spec: object = {},
    own: readonly GuestDocument[] = OWN,
    policy: object = { mode: 'DryRun' },
    others = OTHERS,
  ) {
    const site = await openSite([...others, ...own]);
    site.maintain({ ...DRAIN, ...spec }, policy);
    return {
      ...site,
      control: site.proxmox.control,
      away: () => own.map(({ vmid }) => vmid).filter((vmid) => (site.nodeOf(vmid) ?? 'pve3') !== 'pve3'),
      state: () => site.maintenance().nodes?.[0]?.state,
      arrivals: () => site.migrations.filter(({ target }) => target === 'pve3').map(({ vmid }) => vmid),
      view: () => viewMaintenance(site.api.all<StoredMaintenance>('NodeMaintenance')[0] as StoredMaintenance),
      /** Waits until the return is complete, and returns that condition's message. */
      async result() {
        await site.pass(0.5);
        await site.complete();
        return site.condition('Complete')?.message;
      },
    };
  }

  async function drained(...settings: Parameters<typeof draining>) {
    const site = await draining(...settings);
    await site.complete();
    return site;
  }

  it('brings all guests home once the node has been up for five minutes, before a policy fills it', async () => {
    const site = await drained({}, OWN, { mode: 'Automatic' });
    expect(site.condition('Ready')?.message).to.match(
      /To bring the guests back: kubectl patch nmaint soak --namespace \S+ --type merge --patch '\{"spec":\{"action":"Return"\}\}'$/,
    );
    site.control.setNodeOffline('pve3');
    await site.pass(5);
    site.change(RETURN);
    await site.pass(5);
    expect(site.condition('Ready')).to.include({
      status: 'True',
      reason: 'AwaitingNode',
      message:
        'pve3 is not available: the node is offline. Its guests return once it has been up for five minutes.',
    });
    expect(site.condition('Complete')?.status).to.equal('False');
    site.control.setNodeOnline('pve3');
    await site.pass(4.5);
    expect(site.arrivals()).to.deep.equal([]);
    expect(await site.result()).to.equal(ALL_BACK);
    site.restart();
    await site.pass(15);
    expect(site.arrivals().slice(0, 4)).to.have.members([300, 301, 302, 303]);
    expect(site.away()).to.deep.equal([]);
    expect(site.maintenance()).to.not.have.any.keys('hold', 'node');
  });

  it('waits for days for a node that is off, without a stall or a lock, while a policy balances the others', async () => {
    const site = await drained({}, OWN, { mode: 'Automatic', interval: '1h' });
    site.control.setNodeOffline('pve3');
    await site.pass(1);
    site.change(RETURN);
    for (const vmid of [200, 201]) site.control.moveGuest(vmid, 'pve1');
    const before = site.migrations.length;
    await site.pass(180);
    expect(site.condition('Stalled')).to.equal(undefined);
    await site.passWithoutOperator(3 * DAY_MINUTES);
    await site.pass(15);
    expect(site.migrations.length).to.be.above(before);
    expect(site.maintenance()).to.not.have.any.keys('hold', 'node');
    const samples = MAINTENANCE_GAUGES.pve_cslb_maintenance_condition?.read(
      site.maintenance(),
      site.clock,
      'lab/lab',
    );
    expect(samples).to.deep.include.members([
      { labels: { condition: 'Ready' }, value: 1 },
      { labels: { condition: 'Complete' }, value: 0 },
      { labels: { condition: 'Stalled' }, value: undefined },
    ]);
    expect(site.view()).to.include({ purpose: 'brings guests back', indicator: 'Paused' });
    site.control.setNodeOnline('pve3');
    expect(await site.result()).to.equal(ALL_BACK);
    expect(site.view().nodes[0]).to.include({ state: 'is back in service', done: 1, stages: 1 });
  });

  it("waits for the end of HA's maintenance mode, names its command, and then returns an HA guest", async () => {
    const site = await drained({}, [vm(300, 'pve3', 8, HA)]);
    site.control.setMaintenance('pve3', true);
    await site.pass(1);
    site.change(RETURN);
    await site.pass(5);
    expect(site.condition('Ready')?.message).to.include('node-maintenance disable pve3');
    site.control.setMaintenance('pve3', false);
    expect(await site.result()).to.equal(ALL_BACK);
    expect(site.away()).to.deep.equal([]);
  });

  it('lets a policy use the node afterwards, although the object stays', async () => {
    const site = await drained({}, [container(302, 'pve3', 1)], { mode: 'Automatic', tolerance: '5%' });
    site.change({ ...RETURN, suspend: true });
    await site.pass(60);
    expect(site.arrivals()).to.deep.equal([]);
    site.change({ suspend: false });
    await site.result();
    await site.pass(60);
    expect(site.arrivals()[0]).to.equal(302);
    expect(site.arrivals().length, site.ready()).to.be.above(1);
  });

  it('starts no further migration off the node if the drain is half done', async () => {
    const site = await draining({ migration: { ...DRAIN.migration, concurrency: { total: 1 } } });
    await site.until(() => site.migrations.length > 0);
    site.change(RETURN);
    expect(await site.result()).to.equal(ALL_BACK);
    expect(site.migrations.map(({ source }) => source === 'pve3')).to.deep.equal([true, false]);
  });

  it('starts the guests of a half-drained node that was off, and does not call that outage planned', async () => {
    const site = await draining({ migration: { ...DRAIN.migration, concurrency: { total: 1 } } });
    await site.until(() => site.away().length > 0);
    site.change({ suspend: true });
    await site.pass(10);
    site.control.setNodeOffline('pve3');
    site.change({ ...RETURN, suspend: false });
    await site.pass(180);
    expect(site.condition('Ready')).to.include({ status: 'True', reason: 'AwaitingNode' });
    expect(site.maintenance().nodes?.[0]?.reason).to.equal('NodeUnavailable');
    site.control.setNodeOnline('pve3');
    expect(await site.result()).to.equal(ALL_BACK);
    for (const vmid of [300, 301, 302])
      expect(site.proxmox.cluster.guests.get(vmid)).to.include({ node: 'pve3', status: 'running' });
  });

  it('ends the stall of a drain that has timed out', async () => {
    const site = await draining({
      timeouts: { drain: '10m', reboot: '20m' },
      migration: { ...DRAIN.migration, concurrency: { total: 1 } },
    });
    await site.until(() => site.away().length > 0);
    const stuck =
      [300, 301, 302].findLast((vmid) => !site.migrations.some((each) => each.vmid === vmid)) ?? 0;
    site.control.lockGuest(stuck, 'snapshot');
    await site.until(() => site.state() === 'Failed');
    site.change(RETURN);
    await site.pass(0.1);
    expect(site.condition('Stalled')).to.equal(undefined);
    expect(await site.result()).to.equal(ALL_BACK);
    expect(site.away()).to.deep.equal([]);
  });

  it('is complete at once if the drain was blocked before any guest moved', async () => {
    const site = await draining({ migration: {} });
    await site.until(() => site.condition('Stalled') !== undefined);
    site.change(RETURN);
    expect(await site.result()).to.equal(NO_RECORD);
    expect(site.migrations).to.deep.equal([]);
  });

  it('moves nothing, and says so, if the object is created with Return @search', async () => {
    const site = await draining(RETURN);
    expect(await site.result()).to.equal(NO_RECORD);
    expect(site.condition('Ready')).to.include({ status: 'True', message: NO_RECORD });
    expect(site.migrations).to.deep.equal([]);
  });

  it('moves each guest once if the operator restarts every 20 seconds, and is never complete before', async () => {
    const site = await drained();
    site.change(RETURN);
    for (let restarts = 0; restarts < 60 && site.away().length > 0; restarts += 1) {
      site.restart();
      await site.pass(1 / 3);
      if (site.away().length > 0) expect(site.condition('Complete')?.status).to.not.equal('True');
    }
    expect(await site.result()).to.equal(ALL_BACK);
    expect(site.arrivals()).to.have.members([300, 301, 302, 303]);
  });

  it('leaves out a deleted guest, and a new guest with the VMID of a deleted one', async () => {
    const site = await drained();
    const node = site.nodeOf(301) ?? '';
    for (const action of ['stop', 'destroy'] as const) {
      for (const vmid of [301, 302]) site.control.actAsUser(vmid, action);
      await site.pass(0.2);
    }
    site.control.recreateGuest(301, 'stranger', node);
    await site.pass(0.5);
    site.change(RETURN);
    expect(await site.result()).to.equal(ALL_BACK);
    expect(site.arrivals()).to.have.members([300, 303]);
  });

  it('leaves out a new guest with the VMID of one that was deleted on a node whose clock is behind', async () => {
    const skewedNodes = nodes(3, 16, '64Gi').map((node) => ({
      ...node,
      clockOffsetSeconds: node.name === 'pve2' ? -119 : 0,
    }));
    const site = await openSite([vm(100, 'pve1', 30), vm(300, 'pve3', 8)], { nodes: skewedNodes });
    site.maintain(DRAIN, { mode: 'DryRun' });
    await site.until(() => site.maintenance().history?.length === 1);
    for (const action of ['stop', 'destroy'] as const) {
      site.proxmox.control.actAsUser(300, action);
      await site.pass(0.2);
    }
    site.proxmox.control.recreateGuest(300, 'stranger', 'pve2');
    await site.complete();
    site.change(RETURN);
    await site.pass(0.5);
    await site.complete();
    expect(site.migrations.map(({ target }) => target)).to.deep.equal(['pve2']);
  });

  it('names a guest that no longer fits, with its reason and command, until a user has moved it', async () => {
    const large = vm(900, 'pve1', 56, { demand: { cpu: 0.1, memory: '50Gi' } });
    const site = await drained({}, [vm(300, 'pve3', 24), container(302, 'pve3', 1)], undefined, [large]);
    site.change({ ...RETURN, suspend: true });
    await site.pass(1);
    site.control.moveGuest(900, 'pve3');
    await site.pass(10);
    site.change({ suspend: false });
    const command = `pvesh create /nodes/${site.nodeOf(300)}/qemu/300/migrate --target pve3 --online 1 --with-local-disks 1`;
    expect(await site.result())
      .to.match(/^300 vm-300 did not return: .*pve3.*\. To move back: /)
      .and.include(`\`${command}\``);
    expect(site.away()).to.deep.equal([300]);
    site.control.moveGuest(900, 'pve1');
    site.restart();
    await site.pass(30);
    expect(site.away()).to.deep.equal([300]);
    site.control.moveGuest(300, 'pve3');
    await site.pass(11);
    expect(site.condition('Complete')).to.include({ status: 'True', message: ALL_BACK });
  });

  it('names every guest that stays away if the commands do not fit into the condition', async () => {
    const own = Array.from({ length: 12 }, (_, at) => vm(300 + at, 'pve3', 1));
    const site = await drained({}, own);
    site.edit({ exclusions: { nodes: ['pve3'], vmids: [], tags: [], pools: [], names: [] } });
    site.change(RETURN);
    const result = await site.result();
    for (const { vmid } of own) expect(result).to.include(String(vmid));
    expect(result)
      .to.include('pve3 is excluded')
      .and.match(
        /Also away: .*311\. Their commands follow here once the guests above are back\. To try again/,
      );
  });

  type Site = Awaited<ReturnType<typeof draining>>;
  const OBSTACLES: Readonly<
    Record<string, readonly [string, (site: Site) => unknown, (site: Site) => unknown]>
  > = {
    'a suspension': [
      'Suspended',
      (site) => site.change({ suspend: true }),
      (site) => site.change({ suspend: false }),
    ],
    'a closed window': [
      'OutsideWindow',
      (site) => site.change({ windows: [{ schedule: '0 0 1 6 *', duration: '6h', timeZone: 'UTC' }] }),
      (site) => site.change({ windows: [] }),
    ],
    'a harmed guest': [
      'GuestHarmed',
      (site) => site.control.harmGuest(site.arrivals()[0] ?? 0, 'power-off'),
      (site) => site.control.actAsUser(site.arrivals()[0] ?? 0, 'start'),
    ],
    "HA's maintenance mode": [
      'AwaitingNode',
      (site) => site.control.setMaintenance('pve3', true),
      (site) => site.control.setMaintenance('pve3', false),
    ],
  };
  for (const [title, [reason, provoke, cure]] of Object.entries(OBSTACLES))
    it(`goes on after ${title} has interrupted it for longer than timeouts.drain${searchUnless(reason === 'OutsideWindow' || reason === 'GuestHarmed')}`, async () => {
      const own = [300, 301, 302].map((vmid) =>
        vm(vmid, 'pve3', 8, { disks: [{ storage: 'zfs', size: '200Gi' }], config: { onboot: 1 } }),
      );
      const site = await drained({ migration: { localDisks: true, concurrency: { total: 1 } } }, own);
      site.change(RETURN);
      await site.until(() => site.away().length === 2);
      await site.pass(0.2);
      provoke(site);
      await site.pass(200);
      expect(site.condition('Ready')?.reason).to.equal(reason);
      expect(site.away()).to.not.deep.equal([]);
      expect(site.maintenance()).to.not.have.any.keys('hold', 'node');
      cure(site);
      expect(await site.result()).to.equal(ALL_BACK);
    });

  it('waits for a backup of a guest that lasts longer than timeouts.drain @search', async () => {
    const site = await drained({ timeouts: { drain: '10m', reboot: '20m' } });
    site.control.backup(301, 40 * 60_000);
    site.change(RETURN);
    await site.pass(30);
    expect(site.condition('Ready')?.reason).to.equal('NodeBusy');
    expect(await site.result()).to.equal(ALL_BACK);
  });

  it('goes on after the operator has been down for longer than timeouts.drain @search', async () => {
    const site = await drained({}, [vm(300, 'pve3', 8)]);
    site.control.lockGuest(300, 'snapshot');
    site.change(RETURN);
    await site.until(() => site.state() === 'Returning');
    await site.pass(1);
    site.control.unlockGuest(300);
    await site.passWithoutOperator(DAY_MINUTES);
    expect(await site.result()).to.equal(ALL_BACK);
  });

  it('gives up on a guest that stays locked for timeouts.drain @search', async () => {
    const site = await drained({ timeouts: { drain: '20m', reboot: '20m' } });
    site.control.lockGuest(300, 'snapshot');
    site.change(RETURN);
    expect(await site.result()).to.include(
      '300 vm-300 did not return: the return took longer than timeouts.drain.',
    );
    expect(site.away()).to.deep.equal([300]);
  });

  it('waits while another maintenance holds the lock', async () => {
    const site = await drained();
    site.proxmox.cluster.pools.set('pve-cslb-reboot', {
      name: 'pve-cslb-reboot',
      comment: 'by hand',
      storages: [],
    });
    site.change(RETURN);
    await site.pass(30);
    expect(site.condition('Ready')?.reason).to.equal('ClusterHeld');
    expect(site.arrivals()).to.deep.equal([]);
    site.proxmox.cluster.pools.delete('pve-cslb-reboot');
    expect(await site.result()).to.equal(ALL_BACK);
  });

  it('outlasts timeouts.drain for as long as guests come home @search', async () => {
    const own = [300, 301, 302].map((vmid) =>
      vm(vmid, 'pve3', 2, { disks: [{ storage: 'zfs', size: '400Gi' }] }),
    );
    const site = await drained({ migration: { localDisks: true, concurrency: { total: 1 } } }, own);
    site.change({ ...RETURN, timeouts: { drain: '5m', reboot: '20m' } });
    await site.until(() => site.arrivals().length === 1);
    site.restart();
    expect(await site.result()).to.equal(ALL_BACK);
  });
});
