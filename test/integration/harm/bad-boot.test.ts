// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { ACCEPT_HARM, RETRY_NODES, STOPPED } from '../../../src/api/resource.ts';
import { badBootSites, homeRules } from '../../support/maintenance/bad-boot-site.ts';
import { container, HA, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const REBOOT = { action: 'Reboot', nodes: ['*'], onlyIf: 'Always' };
const VMS = [vm(901, 'pve1', 2), vm(902, 'pve2', 6), vm(903, 'pve3', 10)];
const MIGRATE_ON_SHUTDOWN = { options: { ha: { shutdown_policy: 'migrate' } } } as const;

describe("a rolling reboot whose first node cannot start HA's guests", () => {
  const open = badBootSites();
  const withDevice = container(110, 'pve1', 2, { ...HA, config: { dev0: '/dev/nvidia-uvm' } });
  const SHUT_DOWN = { ...REBOOT, haGuestsThatCannotMove: 'Shutdown' };

  async function relocate() {
    const site = await open([withDevice, ...VMS]);
    site.maintain(SHUT_DOWN);
    await site.untilOffline('pve1');
    site.control.failStarts('pve1', { vmid: 110, reason: 'a device is missing' });
    await site.pass(30);
    return site;
  }

  it('stalls if HA relocates the guest, and names the guest, the error and where it runs', async () => {
    const site = await relocate();
    expect(site.rebooted()).to.deep.equal(['pve1']);
    expect(site.condition('Stalled')).to.include({ reason: 'GuestHarmed' });
    expect(site.condition('Stalled')?.message).to.contain(
      `Guest 110 (ct-110) failed to start on pve1 (a device is missing) after the reboot of pve1, but started on another node. It is now on ${site.nodeOf(110)}.`,
    );
  });

  it('stays stalled once that harm is accepted, and completes after a retry, across restarts of the operator', async () => {
    const site = await relocate();
    site.accept();
    await site.pass(10);
    expect(site.condition('Stalled')).to.include({ reason: 'NodeDegraded' });
    expect(site.rebooted()).to.deep.equal(['pve1']);
    site.control.repairNode('pve1');
    site.change({}, { [RETRY_NODES]: 'once' });
    await site.pass(0.5);
    site.restart();
    await site.complete();
    expect(site.rebooted()).to.have.lengthOf(3);
    expect(site.warnings('GuestHarmed').filter((note) => !note.includes(ACCEPT_HARM))).to.have.lengthOf(1);
  });

  for (const [make, kind] of [
    [container, 'containers'],
    [vm, 'VMs'],
  ] as const)
    it(`stalls if HA fails ${kind} back, and names Proxmox's error${searchUnless(kind === 'containers')}`, async () => {
      const guests = [1, 2, 3].flatMap((at) => [1, 2].map((id) => make(100 * at + id, `pve${at}`, 1, HA)));
      const site = await open([...guests, ...VMS], {
        ha: { rules: homeRules(guests) },
        ...MIGRATE_ON_SHUTDOWN,
      });
      site.maintain({ ...REBOOT, migration: { containers: 'Restart' } });
      await site.untilOffline('pve1');
      for (const { vmid } of guests) site.control.failStarts('pve1', { vmid, reason: 'a device is missing' });
      await site.pass(30);
      expect(site.rebooted()).to.deep.equal(['pve1']);
      expect(site.condition('Stalled')?.message).to.match(/Guest 10[12] .*\(a device is missing\)/);
    });

  it('stalls if the starts have failed while the operator was down', async () => {
    const site = await open([withDevice, ...VMS]);
    site.maintain(SHUT_DOWN);
    await site.untilOffline('pve1');
    site.control.failStarts('pve1', { vmid: 110 });
    await site.passWithoutOperator(12);
    await site.pass(20);
    expect(site.rebooted()).to.deep.equal(['pve1']);
    expect(site.condition('Stalled')?.message).to.contain('Guest 110');
  });

  it("reboots no further node while the first node's older tasks cannot be read, and then finds the failed starts", async () => {
    const site = await open([withDevice, ...VMS]);
    site.maintain(SHUT_DOWN);
    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Done');
    site.operators.at(-1)?.kill();
    site.control.failStarts('pve1', { vmid: 110 });
    site.control.setGuestStatus(110, 'stopped');
    await site.pass(12);
    for (let count = 0; count < 25; count += 1)
      site.control.runTask({ node: 'pve1', type: 'vncshell', id: '', user: 'root@pam', durationMs: 1_000 });
    await site.pass(1);
    site.failingPaths.push(/pve1\/tasks$/);
    site.restart();
    await site.pass(20);
    expect(site.rebooted()).to.deep.equal(['pve1']);
    expect(site.condition('Ready')?.message).to.contain('The tasks of pve1 could not be read');
    site.failingPaths.length = 0;
    await site.pass(10);
    expect(site.rebooted()).to.deep.equal(['pve1']);
    expect(site.condition('Stalled')?.message).to.contain('Guest 110');
  });

  it('names the retry, and stays stalled if the owner reboots the relocated guest', async () => {
    const site = await relocate();
    expect(site.condition('Stalled')?.message).to.match(
      /After the repair, run `kubectl annotate [^`]*retry-nodes/,
    );
    site.control.actAsUser(110, 'reboot');
    await site.pass(30);
    expect(site.condition('Stalled')).to.include({ reason: 'GuestHarmed' });
    site.accept();
    await site.pass(5);
    expect(site.condition('Stalled')).to.include({ reason: 'NodeDegraded' });
    expect(site.rebooted()).to.deep.equal(['pve1']);
  });

  it('reboots no third node if the fault shows only when HA evacuates the second, and HA then takes the guest home', async () => {
    const guests = [container(202, 'pve2', 1, HA), container(302, 'pve3', 1, HA)];
    const site = await open([...guests, ...VMS], {
      ha: { rules: homeRules(guests) },
      ...MIGRATE_ON_SHUTDOWN,
    });
    site.control.addBootFault({ node: 'pve1', failContainerStarts: true });
    site.maintain({ ...REBOOT, migration: { containers: 'Restart' } });
    await site.pass(60);
    expect(site.failedStarts(202)).to.be.above(0);
    expect(site.rebooted()).to.deep.equal(['pve1', 'pve2']);
    expect(site.condition('Stalled')).to.include({ status: 'True' });
  });

  it("goes on without a warning if HA's second start works", async () => {
    const site = await open([withDevice, ...VMS]);
    site.maintain({ ...SHUT_DOWN, nodes: ['pve1'] });
    await site.untilOffline('pve1');
    site.control.failStarts('pve1', { vmid: 110 });
    await site.until(() => site.failedStarts(110) === 1);
    site.control.allowStarts('pve1');
    await site.complete();
    expect(site.nodeOf(110)).to.equal('pve1');
    expect(site.warnings('GuestHarmed')).to.deep.equal([]);
  });
});

describe('the guests that went down with a node whose storage is late', () => {
  const open = badBootSites();
  const GUESTS = [
    container(201, 'pve2', 1, { ...ON_ZFS, config: { onboot: 1 } }),
    container(202, 'pve2', 1, ON_ZFS),
  ];

  async function boot(fault: object) {
    const site = await open([vm(101, 'pve1', 4), ...GUESTS]);
    site.control.addBootFault({ node: 'pve2', ...fault });
    site.maintain({ ...REBOOT, nodes: ['pve2'], guestsThatCannotMove: 'Shutdown' });
    await site.untilOffline('pve2');
    await site.until(() => site.proxmox.cluster.node('pve2').online);
    return site;
  }

  for (const [lateMinutes, waitMinutes] of [
    [1.5, 1.5],
    [8, 1],
    [90, 6],
  ] as const)
    it(`run ${waitMinutes} minutes after a storage that is ${lateMinutes} minutes late, and none counts as harmed${searchUnless(lateMinutes !== 8)}`, async () => {
      const site = await boot({ missingStorage: 'zfs' });
      await site.pass(lateMinutes);
      expect(site.down()).to.deep.equal([201, 202]);
      site.control.repairNode('pve2');
      await site.pass(waitMinutes);
      expect(site.down()).to.deep.equal([]);
      await site.complete();
      expect(site.warnings('GuestHarmed')).to.deep.equal([]);
    });

  it("are named with Proxmox's error while they are tried again", async () => {
    const site = await boot({ missingStorage: 'zfs' });
    await site.pass(1.5);
    expect(site.maintenance().nodes?.[0]?.message).to.contain(
      "Guests did not start, and are tried again: 201 (could not activate storage 'zfs')",
    );
  });

  it('are reported as harmed if a device is twelve minutes late, and then start by themselves', async () => {
    const site = await boot({ failStarts: true });
    await site.pass(12);
    expect(site.condition('Stalled')).to.include({ reason: 'GuestHarmed' });
    site.control.repairNode('pve2');
    await site.complete();
    expect(site.down()).to.deep.equal([]);
  });

  it('are no longer started once the node has failed', async () => {
    const site = await boot({ failStarts: true });
    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Failed');
    const attempts = site.failedStarts(202);
    await site.pass(60);
    expect(site.failedStarts(202)).to.equal(attempts).and.be.below(15);
  });

  for (const action of ['accepted the harm', 'stopped the maintenance', 'deleted the maintenance'])
    it(`stay down after the repair if a user has ${action}${searchUnless(action !== 'stopped the maintenance')}`, async () => {
      const site = await boot({ failStarts: true });
      await site.until(() => site.condition('Stalled') !== undefined);
      await site.pass(0.5);
      if (action === 'accepted the harm') site.accept();
      else if (action === 'deleted the maintenance') site.remove('NodeMaintenance');
      else site.change({}, { [STOPPED]: 'now' });
      site.control.repairNode('pve2');
      await site.pass(15);
      expect(site.down()).to.deep.equal([201, 202]);
    });

  it('keep the next node from rebooting if their owner starts them on another node', async () => {
    const site = await open([container(101, 'pve1', 1), ...VMS]);
    site.control.addBootFault({ node: 'pve1', failContainerStarts: true });
    site.maintain({ ...REBOOT, guestsThatCannotMove: 'Shutdown' });
    await site.until(() => site.condition('Stalled') !== undefined);
    site.control.bulkMigrate('pve1', [101], 'pve3');
    await site.pass(0.5);
    site.control.actAsUser(101, 'start');
    await site.pass(30);
    expect([site.rebooted(), site.down()]).to.deep.equal([['pve1'], []]);
    expect(site.condition('Stalled')?.message).to.contain(
      'pve1 has failed to start a guest since its reboot (guest 101)',
    );
  });

  it('have not crashed if their owner starts them on another node just as their watch begins', async () => {
    const site = await open([vm(101, 'pve1', 1, ON_ZFS), ...VMS]);
    site.control.addBootFault({ node: 'pve1', failStarts: true });
    site.maintain({ ...REBOOT, guestsThatCannotMove: 'Shutdown' });
    await site.until(() => site.watched().some(({ vmid, target }) => vmid === 101 && target === 'pve1'));
    site.control.bulkMigrate('pve1', [101], 'pve3');
    await site.until(() => site.nodeOf(101) === 'pve3');
    await site.pass(0.25);
    site.control.actAsUser(101, 'start');
    await site.pass(30);
    expect([site.rebooted(), site.down(), site.harmed()]).to.deep.equal([['pve1'], [], []]);
    expect(site.condition('Stalled')?.message).to.contain(
      'pve1 has failed to start a guest since its reboot',
    );
  });

  it('do not include a VM that its owner has stopped after its failed start', async () => {
    const site = await open([vm(201, 'pve2', 1, ON_ZFS)]);
    site.control.addBootFault({ node: 'pve2', failStarts: true });
    site.maintain({ ...REBOOT, nodes: ['pve2'], guestsThatCannotMove: 'Shutdown' });
    await site.until(() => site.failedStarts(201) === 1);
    await site.pass(0.1);
    site.control.actAsUser(201, 'stop');
    site.control.repairNode('pve2');
    await site.pass(30);
    expect(site.down()).to.deep.equal([201]);
    expect(site.condition('Stalled')).to.include({ reason: 'NodeDegraded' });
  });
});

describe("what a guest's owner does during a reboot", () => {
  const open = badBootSites();

  for (const minutes of [0.5, 1.7, 3, 6])
    it(`is no harm if the owner migrates a VM home ${minutes} minutes after our migration has failed${searchUnless(minutes === 1.7)}`, async () => {
      const site = await open([vm(100, 'pve1', 4), vm(101, 'pve1', 4), vm(200, 'pve2', 4)]);
      site.maintain({ ...REBOOT, nodes: ['pve1'] });
      await site.untilOffline('pve1');
      site.control.failNextMigration(101, 'migration aborted');
      await site.until(
        () => site.maintenance().history?.some(({ outcome }) => outcome === 'Failed') === true,
      );
      await site.pass(minutes);
      site.control.bulkMigrate(site.nodeOf(101) ?? '', [101], 'pve1');
      await site.pass(15);
      expect(site.nodeOf(101)).to.equal('pve1');
      expect(site.warnings('GuestHarmed')).to.deep.equal([]);
    });

  it('costs no further writes if the owner shuts down a guest that the reboot has started again', async () => {
    const site = await open([vm(101, 'pve1', 4), vm(301, 'pve3', 2, ON_ZFS), vm(302, 'pve3', 2, ON_ZFS)]);
    site.maintain({ ...REBOOT, nodes: ['pve3'], guestsThatCannotMove: 'Shutdown' });
    await site.untilOffline('pve3');
    site.control.failStarts('pve3', { vmid: 302 });
    await site.until(() => site.proxmox.cluster.node('pve3').online && !site.down().includes(301));
    await site.pass(0.5);
    site.control.actAsUser(301, 'shutdown');
    for (let minute = 1; minute <= 10; minute += 1) {
      site.api.calls.length = 0;
      await site.pass(1);
      const writes = site.api.calls.filter(({ call }) => call === 'applyStatus');
      expect(writes.length, `the writes of minute ${minute}`).to.be.below(20);
    }
    expect(site.harmed().map(({ vmid }) => vmid)).to.deep.equal([302]);
  });
});
