// @extended: It runs a whole operator for each case.
import { expect } from 'chai';
import { homeOnly, MIGRATE, withHomes } from '../../support/maintenance/ha-lab.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { HA, vm } from '../../support/maintenance/ordinary-clusters.ts';

describe('the reboot of a node that HA evacuates', () => {
  const openSite = maintainedSites();

  /** Starts the reboot of pve1, whose VM only HA can move. */
  async function reboot(migrationBandwidth: string, spec: object = {}) {
    const guests = [vm(100, 'pve1', 16, HA), vm(200, 'pve2', 4)];
    const site = await openSite(guests, {
      ...withHomes(guests, { nodesOf: homeOnly }),
      ...MIGRATE,
      migrationBandwidth,
    });
    site.maintain({ action: 'Reboot', onlyIf: 'Always', nodes: ['pve1'], ...spec });
    const state = () => site.maintenance().nodes?.[0]?.state;
    await site.until(() => state() === 'Rebooting');
    return { ...site, state };
  }

  it('goes on if the evacuation takes longer than the timeout, and also after a restart of the operator', async () => {
    const site = await reboot('6Mi');
    await site.pass(25);
    expect([site.state(), site.nodeOf(100)]).to.deep.equal(['Rebooting', 'pve1']);
    const message = site.condition('Ready')?.message ?? '';
    expect(message).to.include("The timeout does not include HA's evacuation of the node.");
    expect(Date.parse(/until (\S+) to/.exec(message)?.[1] ?? '')).to.be.above(site.clock.now());
    site.restart();
    await site.until(() => site.state() === 'Returning' || site.state() === 'Done');
    expect(site.warnings('NodeFailed')).to.deep.equal([]);
  });

  it('fails if the node does not come back within the timeout after its slow evacuation', async () => {
    const site = await reboot('6Mi');
    site.proxmox.control.failBoot('pve1');
    await site.until(() => site.nodeOf(100) !== 'pve1');
    await site.pass(18);
    expect(site.state()).to.equal('Rebooting');
    await site.pass(4);
    expect(site.condition('Ready')?.message).to.include('it does not respond');
  });

  it('fails if no migration ends within the timeouts of a migration and of the reboot together', async () => {
    const site = await reboot('1Mi', { migration: { timeout: '15m' } });
    await site.pass(33);
    expect(site.state()).to.equal('Rebooting');
    await site.pass(4);
    expect(site.condition('Ready')?.message).to.include('it has not gone down. Check its tasks');
  });

  it('does not blame a quick evacuation for a node that does not boot', async () => {
    const site = await reboot('1000Mi');
    site.proxmox.control.failBoot('pve1');
    await site.pass(15);
    expect([site.state(), site.nodeOf(100) === 'pve1']).to.deep.equal(['Rebooting', false]);
    expect(site.condition('Ready')?.message).to.include('to come back').and.not.include('slow');
  });

  it('says nothing of an evacuation that is quick', async () => {
    const site = await reboot('1000Mi');
    await site.until(() => {
      expect(site.condition('Ready')?.message).to.not.include('evacuation');
      return site.state() !== 'Rebooting';
    });
  });
});
