// @extended: It is slow.
import { expect } from 'chai';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const MAY_MOVE_ALL = { containers: 'Restart', localDisks: true };
const DRAIN = { action: 'Drain', nodes: ['pve3'], migration: MAY_MOVE_ALL };
const GUESTS = [
  vm(300, 'pve3', 2),
  vm(301, 'pve3', 2, { tags: ['pve-cslb-stay'] }),
  vm(302, 'pve3', 2, { ha: { state: 'started', autoRebalance: false } }),
  vm(303, 'pve3', 2, { status: 'stopped' }),
  vm(304, 'pve3', 2, ON_ZFS),
  container(305, 'pve3', 2),
];

describe('the deletion of a complete drain', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();

  async function drained(policy: object | undefined, guests = GUESTS) {
    const site = await openSite(guests);
    site.maintain(DRAIN, { mode: 'Automatic', ...policy });
    if (!policy) site.remove('BalancePolicy');
    await site.complete();
    /** Deletes the drain, and returns its Events with the VMIDs for which they have a command that fits. */
    async function end() {
      const commands = guests.map(
        ({ vmid, type }) =>
          [vmid, `\`pvesh create /nodes/${site.nodeOf(vmid)}/${type}/${vmid}/migrate --target pve3`] as const,
      );
      site.remove('NodeMaintenance');
      await site.pass(2);
      const text = site.warnings('GuestsLeftBehind').join(' ');
      return { text, named: commands.filter(([, command]) => text.includes(command)).map(([vmid]) => vmid) };
    }
    return { ...site, end };
  }

  const CASES = [
    ['a default policy', {}, [301, 302, 303, 304, 305]],
    ['a policy that may restart and copy', { migration: MAY_MOVE_ALL }, [301, 302, 303]],
    ['a dry run', { mode: 'DryRun' }, [300, 301, 302, 303, 304, 305]],
    ['no policy', undefined, [300, 301, 302, 303, 304, 305]],
  ] as const;
  for (const [title, policy, vmids] of CASES)
    it(`gives the command for each guest that balancing never brings back, with ${title}${searchUnless(title !== 'a dry run')}`, async () => {
      const { text, named } = await (await drained(policy)).end();
      expect(named, text).to.deep.equal(vmids);
      expect(text).to.include(': balancing will not bring it back.');
    });

  it('warns of nothing if balancing may move every guest', async () => {
    expect((await (await drained({}, GUESTS.slice(0, 1))).end()).text).to.equal('');
  });

  it('follows a restart of the operator, and a guest that a user has moved meanwhile', async () => {
    const site = await drained({}, GUESTS.slice(0, 2));
    site.proxmox.control.moveGuest(301, site.nodeOf(301) === 'pve1' ? 'pve2' : 'pve1');
    site.restart();
    await site.pass(2);
    expect((await site.end()).named).to.deep.equal([301]);
  });

  it('lists the guests to check if the cluster cannot be read', async () => {
    const site = await drained({}, GUESTS.slice(0, 2));
    site.failingPaths.push(/cluster\/resources/);
    expect((await site.end()).text)
      .to.include('301 may be away from pve3: the cluster could not be read.')
      .and.not.include('will not bring');
  });

  it('makes no claim about a guest whose disks cannot be read', async () => {
    const site = await drained({}, GUESTS.slice(0, 1));
    site.failingPaths.push(/qemu\/300\//);
    expect((await site.end()).text)
      .to.include('balancing may not bring it back')
      .and.not.include('will not');
  });
});
