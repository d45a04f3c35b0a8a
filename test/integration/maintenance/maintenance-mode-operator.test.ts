// @extended: It drains and reboots simulated nodes.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { withViews } from '../../support/maintenance/drain-of-three.ts';
import { NODES, using } from '../../support/maintenance/ha-sites.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { END_MODE, NEIGHBOURS, OWN_GUESTS } from '../../support/maintenance/mode-lab.ts';
import { HA, nodes, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const RESTARTS = { migration: { containers: 'Restart' } };
const DRAIN = { action: 'Drain', nodes: ['pve3'], ...RESTARTS };
const REBOOT = { action: 'Reboot', onlyIf: 'Always', afterwards: 'Return', ...RESTARTS };

describe("the operator and a node in HA's maintenance mode", function () {
  this.timeout(120_000);
  const openSite = maintainedSites();

  async function inMode(guests: readonly GuestDocument[] = [...NEIGHBOURS, ...OWN_GUESTS], changes = {}) {
    const site = withViews(await openSite(guests, { nodes: NODES, ...changes }));
    const { cluster, control } = site.proxmox;
    control.setMaintenance('pve3', true);
    const guestsLeft = () => guests.map(({ vmid }) => vmid).filter((vmid) => site.nodeOf(vmid) === 'pve3');
    const hasRebooted = () => cluster.node('pve3').boots > cluster.node('pve1').boots;
    return { ...site, control, guestsLeft, hasRebooted };
  }

  it('starts nothing for the button alone, and counts the guests in Ready and the web UI', async () => {
    const site = await inMode();
    site.operate({ mode: 'Automatic', tolerance: '50%', ...RESTARTS });
    await site.pass(20);
    const advice = /still runs 2 guests\. To empty it: `kubectl cslb drain pve3 --cluster \S+ -n \S+`/;
    expect(site.guestsLeft()).to.deep.equal([301, 302]);
    expect(site.ready()).to.match(advice);
    expect(site.view().warnings?.join()).to.match(advice);
  });

  it('drains the node, names the order of the last steps, and returns the guests after the mode', async () => {
    const site = await inMode();
    site.maintain(DRAIN, { mode: 'Automatic' });
    await site.complete();
    expect(site.guestsLeft()).to.deep.equal([]);
    expect(site.condition('Ready')?.message).to.include(`and then end that mode: \`${END_MODE}\``);
    site.change({ action: 'Return' });
    await site.pass(5);
    expect(site.condition('Ready')).to.include({ status: 'True', reason: 'AwaitingNode' });
    expect(site.condition('Ready')?.message).to.include(END_MODE).and.not.include('five minutes');
    site.control.setMaintenance('pve3', false);
    await site.complete();
    expect(site.condition('Complete')?.message).to.equal('Every guest is back on its node.');
    expect(site.guestsLeft()).to.deep.equal([300, 301, 302]);
  });

  it('completes a return only once HA has brought its own large guest back', async () => {
    const guests = [...NEIGHBOURS, using(vm, 300, 'pve3', 18, HA), using(vm, 301, 'pve3', 0.25)];
    const site = await inMode(guests, { migrationBandwidth: '40Mi' });
    await site.pass(12);
    site.maintain(DRAIN);
    await site.complete();
    site.change({ action: 'Return' });
    await site.pass(1);
    site.control.setMaintenance('pve3', false);
    await site.complete();
    expect(site.guestsLeft()).to.deep.equal([300, 301]);
  });

  for (const [title, others] of [
    ['beside other guests', [using(vm, 301, 'pve3', 2)]],
    ['that was the only guest', []],
  ] as const)
    it(`names an HA guest without failback ${title} in the result of the return${searchUnless(others.length === 0)}`, async () => {
      const haGuest = using(vm, 300, 'pve3', 4, { ha: { state: 'started', failback: false } });
      const site = await inMode([...NEIGHBOURS, haGuest, ...others]);
      await site.pass(3);
      site.maintain(DRAIN);
      await site.complete();
      site.change({ action: 'Return' });
      await site.pass(1);
      site.control.setMaintenance('pve3', false);
      await site.finish();
      expect(site.condition('Complete')?.message)
        .to.include('300 vm-300 is on pve1, and was on pve3: HA returns no guest without failback.')
        .and.not.include('Every guest');
    });

  it('names an HA guest without failback after a reboot, but not after the next round', async () => {
    const haGuest = using(vm, 300, 'pve3', 4, { ha: { state: 'started', failback: false } });
    const site = await inMode([...NEIGHBOURS, haGuest, using(vm, 301, 'pve3', 2)]);
    const message = () => site.maintenance().nodes?.[0]?.message ?? '';
    site.control.installKernel('pve3', '7.1.0-1-pve');
    await site.pass(3);
    site.maintain({ ...REBOOT, onlyIf: 'KernelOutdated', nodes: ['pve3'] });
    await site.until(() => site.condition('Stalled') !== undefined);
    site.control.setMaintenance('pve3', false);
    await site.complete();
    expect(message()).to.include('300 vm-300 is on pve1');
    site.control.installKernel('pve3', '7.2.0-1-pve');
    await site.passWithoutOperator(1);
    await site.until(() => site.condition('Complete')?.status === 'False');
    await site.complete();
    expect(message()).not.to.include('vm-300');
  });

  it('empties the node for drainNodes', async () => {
    const site = await inMode();
    site.operate({
      mode: 'Automatic',
      strategy: 'Optimize',
      placement: { drainNodes: ['pve3'] },
      ...RESTARTS,
    });
    await site.until(() => findCondition(site.status().conditions, 'Drained')?.status === 'True');
    expect(site.guestsLeft()).to.deep.equal([]);
    expect(site.migrations[0]?.vmid).to.equal(300);
  });

  it('reboots the node if it is named alone, and returns the guests after the mode @search', async () => {
    const site = await inMode();
    site.maintain({ ...REBOOT, nodes: ['pve3'] });
    await site.until(() => site.condition('Stalled') !== undefined);
    expect([site.hasRebooted(), site.guestsLeft()]).to.deep.equal([true, []]);
    expect(site.condition('Stalled')?.message).to.include(END_MODE);
    site.control.setMaintenance('pve3', false);
    await site.complete();
    expect(site.guestsLeft()).to.deep.equal([300, 301, 302]);
  });

  for (const pattern of [['*'], ['pve3*'], ['pve2', 'pve3']])
    it(`leaves the node to its admin in a reboot of ${pattern.join(' and ')}${searchUnless(pattern[0] === 'pve3*')}`, async () => {
      const site = await inMode();
      site.maintain({ ...REBOOT, nodes: pattern, nodesThatMayBeOff: ['pve3'] });
      await site.until(() => site.condition('Stalled') !== undefined);
      await site.pass(10);
      expect(site.guestsLeft()).to.deep.equal([301, 302]);
      expect(site.maintenance().nodes?.at(-1)?.message).to.match(
        /`kubectl cslb drain pve3 --cluster \S+ -n \S+`/,
      );
    });

  it('does not reboot the node in a rolling reboot if the mode begins during its drain', async () => {
    const own = [301, 302, 303].map((vmid) => using(vm, vmid, 'pve3', 1));
    const site = await inMode([...NEIGHBOURS, ...own], { migrationBandwidth: '20Mi' });
    site.control.setMaintenance('pve3', false);
    site.maintain({ ...REBOOT, nodes: ['*'] });
    await site.until(() => site.migrations.length > 0);
    site.control.setMaintenance('pve3', true);
    await site.until(() => site.condition('Stalled') !== undefined);
    expect([site.hasRebooted(), site.guestsLeft().length]).to.deep.equal([false, 2]);
  });

  it('drains one of two nodes in the mode only with nodesThatMayBeOff, and sends no guest to the other', async () => {
    const site = await inMode(undefined, { nodes: nodes(5, 8, '32Gi') });
    site.control.setMaintenance('pve4', true);
    site.maintain(DRAIN);
    await site.pass(10);
    expect(site.guestsLeft()).to.deep.equal([301, 302]);
    expect(site.condition('Ready')?.message).to.include('pve4').and.include('nodesThatMayBeOff');
    site.change({ nodesThatMayBeOff: ['pve4'] });
    await site.finish();
    expect(site.guestsLeft()).to.deep.equal([]);
    expect(site.migrations.map(({ target }) => target)).not.to.include('pve4');
  });

  it('stalls a drain soon if HA keeps failing, and names the guest and its target', async () => {
    const site = await inMode([
      using(vm, 100, 'pve1', 26),
      using(vm, 200, 'pve2', 2),
      using(vm, 300, 'pve3', 12, HA),
    ]);
    site.maintain(DRAIN);
    await site.pass(10);
    expect(site.condition('Stalled')?.message).to.include('HA keeps failing to move 300 vm-300 to pve1.');
  });
});
