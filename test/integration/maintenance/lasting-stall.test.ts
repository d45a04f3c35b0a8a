// @extended: It lets hours pass.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { REQUESTED_AT, RETRY_NODES } from '../../../src/api/resource.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { commandsIn, homeOnly, paste, withHomes } from '../../support/maintenance/ha-lab.ts';
import { NODES, using } from '../../support/maintenance/ha-sites.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, nodes, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const REBOOT = { nodes: ['*'], action: 'Reboot', onlyIf: 'Always' };
const DRAIN = { nodes: ['pve1'], action: 'Drain' };
/** Each node is 70% full, so the other two cannot take its ten VMs. */
const FULL = [1, 2, 3].flatMap((node) =>
  [2, 2, 2, 4, 4, 4, 4, 6, 8, 8].map((size, at) =>
    vm(100 * node + at, `pve${node}`, size, { demand: { cpu: 0.2, memory: `${1000 * size}Mi` } }),
  ),
);
/** Container 101 blocks the reboot of pve1 while it runs. */
const ONE_CONTAINER = [vm(100, 'pve1', 2), container(101, 'pve1', 1)];

const startSite = maintainedSites();

async function stalled(guests: readonly GuestDocument[], spec: object, minutes: number) {
  const site = await startSite(guests);
  site.maintain(spec);
  await site.pass(minutes);
  expect(site.maintenance().conditions?.map(({ type }) => type)).to.include('Stalled');
  const stored = () => site.api.all<StoredMaintenance>('NodeMaintenance')[0] as StoredMaintenance;
  const planningReads = () => site.requests.filter((path) => path.endsWith('/100/migrate')).length;
  return {
    ...site,
    /** Lets time pass until just after the stall's next check, so that the one after it is far away. */
    async passCheck() {
      const before = planningReads();
      await site.until(() => planningReads() > before);
      await site.pass(0.1);
    },
    async minutesUntilMigration() {
      const start = site.clock.now();
      await site.until(() => site.migrations.length > 0);
      return (site.clock.now() - start) / 60_000;
    },
    stop: (vmid: number) => site.proxmox.control.actAsUser(vmid, 'stop'),
    request(annotation: string) {
      site.api.put({ ...stored(), metadata: { ...stored().metadata, annotations: { [annotation]: 'now' } } });
    },
    change(fields: object) {
      const { metadata, spec } = stored();
      const generation = (metadata.generation ?? 0) + 1;
      site.api.put({ ...stored(), metadata: { ...metadata, generation }, spec: { ...spec, ...fields } });
    },
  };
}

describe('a stalled NodeMaintenance', function () {
  this.timeout(120_000);
  const reboot = { ...REBOOT, nodes: ['pve1'] };

  it('reads a guest once for all plans of one check', async () => {
    const site = await stalled(FULL, { ...REBOOT, nodes: ['pve1'] }, 2.5);
    const before = site.requests.length;
    await site.pass(1);
    expect(site.requests.slice(before).filter((path) => path.endsWith('/100/migrate'))).to.have.length(1);
  });

  for (const [age, most] of [
    [5, 1.5],
    [300, 10.5],
  ] as const) {
    it(`notices a stopped container within ${most} minutes if it has stalled for ${age} minutes`, async () => {
      const site = await stalled(ONE_CONTAINER, reboot, age);
      await site.passCheck();
      site.stop(101);
      expect(await site.minutesUntilMigration()).to.be.below(most);
    });
  }

  for (const annotation of [REQUESTED_AT, RETRY_NODES]) {
    it(`checks at once after ${annotation}, and again a minute later${searchUnless(annotation === REQUESTED_AT)}`, async () => {
      const site = await stalled(ONE_CONTAINER, reboot, 120);
      await site.passCheck();
      const before = site.requests.length;
      site.request(annotation);
      await site.pass(0.1);
      expect(site.requests.slice(before)).to.include('/nodes/pve1/qemu/100/migrate');
      site.stop(101);
      expect(await site.minutesUntilMigration()).to.be.below(1.5);
    });
  }

  it('starts within seconds once its spec allows the restart', async () => {
    const site = await stalled(ONE_CONTAINER, reboot, 120);
    await site.passCheck();
    site.change({ migration: { containers: 'Restart' } });
    expect(await site.minutesUntilMigration()).to.be.below(0.5);
  });

  it('starts after a minute once the policy allows the restart', async () => {
    const site = await stalled(ONE_CONTAINER, reboot, 120);
    await site.passCheck();
    site.edit({ migration: policySpec({ migration: { containers: 'Restart' } }).migration });
    expect(await site.minutesUntilMigration()).to.be.below(1.5);
  });

  it('notices a removed device within ten minutes if it has stalled for two hours in the middle of a drain', async () => {
    const site = await startSite([100, 101, 102, 103].map((vmid) => vm(vmid, 'pve1', 2)));
    const { control } = site.proxmox;
    site.maintain({ ...reboot, timeouts: { drain: '6h' } });
    await site.until(() => site.migrations.length > 0);
    const [last = 0] = [103, 102, 101].filter((vmid) => site.migrations.every((each) => each.vmid !== vmid));
    control.configureGuest(last, { hostpci0: '0000:41:00' });
    await site.pass(120);
    expect(site.maintenance().conditions?.map(({ type }) => type)).to.include('Stalled');
    expect(site.maintenance().nodes?.[0]?.state).to.equal('Draining');
    const checks = () => site.requests.filter((path) => path.endsWith(`/${last}/migrate`)).length;
    const before = checks();
    await site.until(() => checks() > before);
    await site.pass(0.1);

    control.configureGuest(last, { hostpci0: undefined });
    const repairTime = site.clock.now();
    await site.until(() => site.migrations.some(({ vmid }) => vmid === last));

    expect((site.clock.now() - repairTime) / 60_000).to.be.below(10);
  });

  it('starts a guest again within minutes if a user reboots its drained node during an old stall @search', async () => {
    const guests = [vm(100, 'pve1', 2), vm(101, 'pve1', 2, { config: { hostpci0: '0000:41:00' } })];
    // Five nodes keep their quorum while two are down.
    const site = await startSite(guests, { nodes: nodes(5, 8, '32Gi') });
    const { control, cluster } = site.proxmox;
    site.maintain({ ...reboot, guestsThatCannotMove: 'Shutdown' });
    await site.until(() => site.migrations.length > 0);
    control.setNodeOffline(site.migrations[0]?.target === 'pve2' ? 'pve3' : 'pve2');
    await site.pass(240);
    expect(site.maintenance().conditions?.map(({ type }) => type)).to.include('Stalled');
    const checks = () => site.requests.filter((path) => path === '/nodes/pve1/qemu/101/migrate').length;
    const before = checks();
    await site.until(() => checks() > before);
    await site.pass(0.1);

    control.reboot('pve1');
    await site.until(() => cluster.guests.get(101)?.status === 'stopped');
    const stopTime = site.clock.now();
    await site.until(() => cluster.guests.get(101)?.status === 'running');

    expect((site.clock.now() - stopTime) / 60_000).to.be.below(4);
  });

  it('ends its stall when the window closes, and starts when the next window opens', async () => {
    // The maintenance is created at 00:20, and the windows are from 00:00 to 02:57 and from 03:00.
    const windows = [{ schedule: '0 0,3 * * *', duration: '177m' }];
    const site = await stalled(ONE_CONTAINER, { ...DRAIN, windows }, 155);
    await site.pass(3.1);
    expect(site.condition('Ready')).to.include({ status: 'True', reason: 'OutsideWindow' });
    site.stop(101);
    expect(await site.minutesUntilMigration()).to.be.within(1.8, 2.3);
  });
});

describe('the status of a NodeMaintenance whose blockers are cured', function () {
  this.timeout(120_000);
  const blockedIn = ({ preview }: NonNullable<StoredMaintenance['status']>) =>
    preview?.guests.filter(({ outcome }) => outcome === 'Blocked').map(({ vmid }) => vmid);

  it('names no blocker during the first turn after the printed command has freed all HA guests', async () => {
    const guests = [1, 2, 3].map((node) => using(vm, 100 * node, `pve${node}`, 4, HA));
    const site = await startSite(guests, { nodes: NODES, ...withHomes(guests, { nodesOf: homeOnly }) });
    const ready = site.maintain({ ...REBOOT, afterwards: 'Return' });
    await site.pass(2);
    expect(blockedIn(site.maintenance())).to.have.members([100, 200, 300]);

    paste(site.proxmox, commandsIn(ready() ?? '').find((each) => each.includes('--failback 0')) ?? '');
    await site.until(() => site.migrations.length > 0);

    expect(site.maintenance().preview?.blockers).to.deep.equal([]);
    expect(ready()).to.include('is being drained').and.not.include('blocked');
  });

  const CONTAINERS = [...ONE_CONTAINER, container(200, 'pve2', 1), container(201, 'pve2', 1)];
  const twoNodes = { ...REBOOT, nodes: ['pve1', 'pve2'] };

  it('still names the blockers of a later node once the first node starts', async () => {
    const site = await stalled(CONTAINERS, twoNodes, 2);
    site.stop(101);
    await site.minutesUntilMigration();
    expect(blockedIn(site.maintenance())).to.deep.equal([200, 201]);
    expect(site.condition('Ready')?.message).to.include('blocked by 200 ct-200 on pve2, 201 ct-201 on pve2.');
  });

  it('drops a stopped container from the preview at the next check, although the stall goes on', async () => {
    const site = await stalled(CONTAINERS, twoNodes, 2);
    site.stop(200);
    await site.pass(1.5);
    expect(blockedIn(site.maintenance())).to.have.members([101, 201]);
  });

  it('drops a VM whose device was removed from the preview at the next check, although the stall goes on', async () => {
    const withDevice = (vmid: number) => vm(vmid, 'pve1', 2, { config: { hostpci0: '0000:41:00' } });
    const site = await stalled([withDevice(101), withDevice(102)], { ...REBOOT, nodes: ['pve1'] }, 2);
    expect(blockedIn(site.maintenance())).to.have.members([101, 102]);
    site.proxmox.control.configureGuest(101, { hostpci0: undefined });
    await site.pass(1.5);
    expect(blockedIn(site.maintenance())).to.deep.equal([102]);
  });

  it('drops a stopped container from the preview after a request, although its window is closed', async () => {
    const site = await stalled(CONTAINERS, twoNodes, 2);
    site.change({ windows: [{ schedule: '0 12 * * *', duration: '3h' }] });
    await site.pass(15);
    site.stop(200);
    await site.pass(1);
    site.request(REQUESTED_AT);
    await site.pass(0.1);
    expect(blockedIn(site.maintenance())).to.have.members([101, 201]);
  });
});

describe('a NodeMaintenance that has long been stalled in the turn of a drained node', () => {
  // The probe runs once a minute, so it misses some of these boots.
  for (const seconds of [0, 15, 30, 45])
    it(`starts a guest again at once if a user reboots the node ${seconds} seconds after a check${searchUnless(seconds === 30)}`, async () => {
      const guests = [vm(100, 'pve1', 2), vm(101, 'pve1', 2, { config: { hostpci0: '0000:01:00' } })];
      const site = await startSite(guests, {
        nodes: nodes(3, 8, '32Gi').map((node) => ({ ...node, bootTime: '40s' })),
      });
      const { control, cluster } = site.proxmox;
      site.maintain({
        ...REBOOT,
        nodes: ['pve1'],
        guestsThatCannotMove: 'Shutdown',
        timeouts: { drain: '10m' },
      });
      await site.until(() => site.migrations.length > 0);
      control.halfInstallKernel('pve1', '7.0.9-1-pve');
      await site.pass(120);
      expect(site.maintenance().conditions?.map(({ type }) => type)).to.include('Stalled');

      const before = site.requests.length;
      await site.until(() => site.requests.slice(before).some((path) => path.includes('/apt/')));
      await site.pass(seconds / 60);
      control.installKernel('pve1', '7.0.9-1-pve');
      control.reboot('pve1');
      await site.until(() => cluster.guests.get(101)?.status === 'stopped');
      await site.pass(3);
      expect(cluster.guests.get(101)?.status).to.equal('running');
    });
});
