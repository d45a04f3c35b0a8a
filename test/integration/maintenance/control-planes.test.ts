// @extended: It is slow.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { CONTROL_PLANE_TAG } from '../../support/closed-loop/balanced-cluster.ts';
import { type CommandWorld, openQuickCommandWorld } from '../../support/maintenance/command-world.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const member = (vmid: number, node: string, more: Partial<GuestDocument> = {}) =>
  vm(vmid, node, 8, { name: `cp-${vmid}`, tags: [CONTROL_PLANE_TAG], ...more });
const PLANE = [1, 2, 3].map((at) => member(100 + at, `pve${at}`));
/** With `Stay`, a VM returns only because it belongs to a control plane. */
const REBOOT = { action: 'Reboot', nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Stay' };
const MAJORITY = 'holds the majority of a Kubernetes control plane (2 of 3 VMs: 101 cp-101, 10';
const spreadCommand = (node: string | undefined) =>
  `\`pvesh create /nodes/${node}/qemu/101/migrate --target pve1 --online 1 --with-local-disks 1\``;

describe('a control plane in a NodeMaintenance', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();
  type Site = Awaited<ReturnType<typeof openSite>>;
  const untilDown = (site: Site) =>
    site.until(() => site.proxmox.cluster.nodes.get('pve1')?.online === false);
  const notesOf = (site: Site) =>
    (site.maintenance().preview?.notes ?? []).map(({ message }) => message).join(' ');

  it('gets its VM back after a reboot without a policy, while another guest stays away', async () => {
    const site = await openSite([...PLANE, vm(300, 'pve1', 2)]);
    site.maintain(REBOOT);
    site.remove('BalancePolicy');
    await untilDown(site);
    expect(notesOf(site)).to.include(MAJORITY).and.include('101 cp-101 returns after the reboot.');
    await site.complete();
    expect([101, 300].map((vmid) => site.nodeOf(vmid) === 'pve1')).to.deep.equal([true, false]);
    expect([site.condition('GuestsDisplaced'), ...site.warnings('ControlPlaneJoined')]).to.deep.equal([
      undefined,
    ]);
  });

  it('neither moves a VM back nor warns if that VM gets a host of its own', async () => {
    const busy = [2, 3].map((at) => vm(200 + at, `pve${at}`, 30));
    const site = await openSite([...PLANE, ...busy], { nodes: nodes(4, 16, '64Gi') });
    site.maintain(REBOOT);
    await untilDown(site);
    expect(notesOf(site)).not.to.include('control plane');
    await site.complete();
    expect(site.migrations.map(({ target }) => target)).to.deep.equal(['pve4']);
  });

  it('gets its VM back first if a full node has no room for all of its guests', async () => {
    const large = { demand: { cpu: 0.1, memory: '9850Mi' }, memory: '10Gi' };
    const small = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].map((at) =>
      vm(300 + at, 'pve1', 5, { demand: { cpu: 0.1, memory: '4925Mi' } }),
    );
    const site = await openSite([member(101, 'pve1', large), ...PLANE.slice(1), ...small]);
    site.maintain({ ...REBOOT, afterwards: 'Return' });
    await untilDown(site);
    expect(notesOf(site)).to.include('101 cp-101 returns after').and.include('will probably not return');
    await site.complete();
    expect(site.nodeOf(101)).to.equal('pve1');
    expect(small.filter(({ vmid }) => site.nodeOf(vmid) !== 'pve1')).to.have.lengthOf(1);
  });

  it('gets its VM back once another member is Ready again', async () => {
    const site = await openSite(PLANE);
    const ready = site.maintain(REBOOT);
    await untilDown(site);
    site.setReady(103, false);
    await site.until(() => site.maintenance().nodes?.[0]?.state !== 'Rebooting');
    await site.pass(10);
    expect(ready()).to.include('cannot return yet').and.include('cp-103');
    site.setReady(103, true);
    await site.complete();
    expect(site.nodeOf(101)).to.equal('pve1');
  });

  it('holds up a reboot for only 15 minutes if another member stays not Ready, and then has a warning', async () => {
    const site = await openSite(PLANE);
    const ready = site.maintain(REBOOT);
    await untilDown(site);
    site.setReady(103, false);
    await site.until(() => String(ready()).includes('cannot return yet'));
    const deadline = Date.parse(/awaited until (\S+),/.exec(String(ready()))?.[1] ?? '');
    expect((deadline - site.clock.now()) / 60_000).to.be.within(13, 15);
    // The return gives up two minutes after that wait.
    await site.pass(19);
    expect(site.condition('Complete')?.status).to.equal('True');
    expect(site.warnings('ControlPlaneJoined').join()).to.include(spreadCommand(site.nodeOf(101)));
  });

  it('has one Warning Event NodeDegraded if the return shows that the rebooted node starts no VM', async () => {
    const site = await openSite(PLANE);
    site.maintain({ ...REBOOT, nodes: ['*'] });
    await untilDown(site);
    site.proxmox.control.failStarts('pve1');
    await site.pass(30);
    expect(site.warnings('NodeDegraded')).to.have.lengthOf(1);
    expect(site.warnings('NodeDegraded').join()).to.include('pve1 has failed to start a guest');
  });

  it('has one warning with a command after a failed return, until the VMs are spread', async () => {
    const site = await openSite(PLANE);
    site.maintain(REBOOT);
    await untilDown(site);
    await site.failTwice(101);
    await site.complete();
    site.restart();
    await site.pass(11);
    const message = site.condition('GuestsDisplaced')?.message;
    expect(message)
      .to.include(MAJORITY)
      .and.include(spreadCommand(site.nodeOf(101)));
    expect(site.warnings('ControlPlaneJoined')).to.deep.equal([message]);
    site.proxmox.control.moveGuest(101, 'pve1');
    await site.pass(11);
    expect(site.condition('GuestsDisplaced')).to.equal(undefined);
  });

  it('is spread by a later turn after a failed return', async () => {
    const site = await openSite([...PLANE, vm(202, 'pve2', 2), vm(203, 'pve3', 4)]);
    site.maintain({ ...REBOOT, nodes: ['*'] });
    await untilDown(site);
    await site.failTwice(101);
    await site.until(() => site.warnings('ControlPlaneJoined').length > 0);
    await site.complete();
    expect(PLANE.map(({ vmid }) => site.nodeOf(vmid))).to.have.members(['pve1', 'pve2', 'pve3']);
    expect(site.condition('GuestsDisplaced')).to.equal(undefined);
  });

  it('gets its VM back although the window closes before the return', async () => {
    const site = await openSite(PLANE);
    const windows = [{ schedule: '20 0 * * *', duration: '30m' }];
    site.maintain({ ...REBOOT, windows, timeouts: { drain: '15m', reboot: '15m' } });
    await untilDown(site);
    site.operators.at(-1)?.kill();
    await site.pass(30);
    site.restart();
    await site.complete();
    expect(site.nodeOf(101)).to.equal('pve1');
  });

  it('gets its VM back in the next window, although that opens a week after an interrupted drain', async () => {
    const site = await openSite(PLANE);
    const windows = [{ schedule: '20 0 * * 0', duration: '30m' }];
    site.maintain({ ...REBOOT, windows, timeouts: { drain: '15m', reboot: '15m' } });
    await site.until(() => site.migrations.length > 0);
    for (const minutes of [40, 7 * 24 * 60 - 50]) {
      site.operators.at(-1)?.kill();
      await site.pass(minutes);
      site.restart();
      await site.pass(3);
      expect(site.condition('GuestsDisplaced')?.message).to.include(MAJORITY);
    }
    await site.complete();
    expect(site.nodeOf(101)).to.equal('pve1');
  });

  it('gets its VM back without another guest that a preferred rule wants on that node', async () => {
    const site = await openSite([...PLANE, vm(300, 'pve1', 2)]);
    const rules = [
      { name: 'here', type: 'Pin', enforcement: 'Preferred', guests: { vmids: [300] }, nodes: ['pve1'] },
    ];
    site.maintain(REBOOT, { mode: 'DryRun', strategy: 'Optimize', placement: { rules } });
    await site.complete();
    expect(site.migrations.filter(({ target }) => target === 'pve1').map(({ vmid }) => vmid)).to.deep.equal([
      101,
    ]);
  });

  it('is not blamed on a complete reboot if a user joins its VMs later', async () => {
    const busy = [2, 3].map((at) => vm(200 + at, `pve${at}`, 30));
    const site = await openSite([...PLANE, ...busy], { nodes: nodes(4, 16, '64Gi') });
    site.maintain(REBOOT);
    await site.complete();
    site.proxmox.control.moveGuest(102, 'pve4');
    await site.pass(11);
    expect(site.warnings('ControlPlaneJoined')).to.deep.equal([]);
  });

  for (const action of ['Drain', 'Reboot'])
    it(`is named with a command if a user deletes a ${action} whose node is empty${searchUnless(action === 'Reboot')}`, async () => {
      const site = await openSite(PLANE);
      site.maintain({ action, nodes: ['pve1'], ...(action === 'Reboot' && REBOOT) }, { mode: 'Automatic' });
      await (action === 'Drain' ? site.complete() : untilDown(site));
      const command = spreadCommand(site.nodeOf(101));
      site.remove('NodeMaintenance');
      await site.until(() => site.warnings('GuestsLeftBehind').length > 0);
      expect(site.warnings('GuestsLeftBehind').join()).to.include(MAJORITY).and.include(command);
      expect(site.warnings('ControlPlaneJoined')).to.deep.equal([]);
    });
});

describe('a control plane in the output of kubectl cslb', function () {
  this.timeout(120_000);
  let world: CommandWorld;
  beforeEach(async () => {
    world = await openQuickCommandWorld(ordinaryCluster(PLANE, { migrationBandwidth: '1000Mi' }));
  });
  afterEach(() => world.close());

  it("has its risk named in a drain's preview, which promises no return", async () => {
    const { text } = await world.run('drain pve1 --yes');
    expect(text)
      .to.include(MAJORITY)
      .and.include('To bring 101 cp-101 back, end the drain with --return.')
      .and.include('reason=GuestsLeftBehind')
      .and.not.include('returns after');
  });

  it('has no warning in the summary of a reboot that has spread it again', async () => {
    const { code, text } = await world.run('reboot pve1 --yes');
    expect(code).to.equal(0);
    expect(text).to.include('101 cp-101 returns after the reboot.').and.not.include('To spread the VMs');
  });

  it('has a warning with a command in the summary if its VM cannot return', async () => {
    const { cluster, control } = world.simulator();
    const nodeOf101 = () => cluster.guests().find(({ vmid }) => vmid === 101)?.node;
    const onWait = () => nodeOf101() !== 'pve1' && control.lockGuest(101, 'suspended');
    const { text } = await world.run('reboot pve1 --yes', { onWait });
    expect(text.slice(text.indexOf('Complete:')))
      .to.include(`Warning: ${nodeOf101()} ${MAJORITY}`)
      .and.include(spreadCommand(nodeOf101()))
      .and.not.include('ties are broken');
  });
});
