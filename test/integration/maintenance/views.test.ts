// @extended: It runs the whole operator.
import { expect } from 'chai';
import { guestsOfNode } from '../../../src/presentation/node-guests.ts';
import { askPlugin as ask } from '../../support/maintenance/ask-plugin.ts';
import { DRAIN, sitesToDrain } from '../../support/maintenance/drain-of-three.ts';
import { container, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const RETURN = { action: 'Return' };
const REBOOT = { ...DRAIN, action: 'Reboot', onlyIf: 'Always', afterwards: 'Return' };
const STAYS = /stays|cannot migrate at present|[Nn]o other node/;

describe('the views of a maintenance', function () {
  this.timeout(180_000);
  const openSite = sitesToDrain();
  type Site = Awaited<ReturnType<typeof openSite>>;

  async function drained(...cluster: Parameters<typeof openSite>): Promise<Site> {
    const site = await openSite(...cluster);
    site.addMaintenance(DRAIN);
    await site.finish();
    await site.pass(2);
    return site;
  }

  const panel = (site: Site, node: string) =>
    guestsOfNode(node, site.guestSources(), site.clock.now()).map(
      ({ vmid, mobility }) => `${vmid} ${mobility}`,
    );

  describe('tell of a guest', () => {
    it('that it is about to leave, and that a guest of another node stays', async () => {
      const site = await openSite();
      site.addMaintenance(DRAIN);
      await site.untilStarted(1);
      expect(await ask(site, 'why', '202')).to.equal(
        'Guest 202 is about to leave pve2 for the maintenance soak. ',
      );
      expect(await ask(site, 'why', '100')).to.match(STAYS);
      expect(panel(site, 'pve2')).to.have.members(['200 Planned', '201 Planned', '202 Planned']);
    });

    it('that it is about to leave, although the status lists only eight other guests', async () => {
      const site = await openSite(Array.from({ length: 12 }, (_, at) => vm(200 + at, 'pve2', 1)));
      site.addMaintenance(DRAIN);
      await site.untilStarted(1);
      for (const vmid of ['210', '211'])
        expect(await ask(site, 'why', vmid)).to.match(/about to leave|is migrating/);
    });

    it('its new node at once, with the reason of its migration', async () => {
      const site = await openSite();
      site.addMaintenance(DRAIN);
      await site.untilStarted(2);
      const { vmid, target } = site.migrations[0] ?? expect.fail('Nothing has migrated.');
      expect(await ask(site, 'why', `${vmid}`))
        .to.match(/by the maintenance soak, from pve2 .* Why it was planned: /)
        .and.not.match(/leave pve2|stays on pve2/);
      expect(panel(site, 'pve2').join()).to.not.include(vmid);
      expect(panel(site, target).join()).to.include(vmid);
    });

    it("the drain's reason, if it cannot leave", async () => {
      const site = await openSite([vm(200, 'pve2', 4), container(201, 'pve2', 2)]);
      site.addMaintenance(DRAIN);
      await site.pass(3);
      expect(await ask(site, 'why', '201')).to.match(
        /^Guest 201 has to leave pve2 for the maintenance soak, but cannot: .*restart/,
      );
      expect(panel(site, 'pve2')).to.include('201 Blocked');
    });

    it('that it is about to return, until it is back', async () => {
      const site = await drained();
      site.change(RETURN);
      await site.untilStarted(5);
      const [back, moving] = site.migrations.slice(3).map(({ vmid }) => vmid);
      const last = [200, 201, 202].find((vmid) => vmid !== back && vmid !== moving);
      expect(await ask(site, 'why', `${last}`))
        .to.include('is about to return to pve2')
        .and.not.match(STAYS);
      expect(await ask(site, 'why', `${moving}`)).to.include('to pve2 for the maintenance soak');
      expect(await ask(site, 'why', `${back}`)).to.not.include('about to return');
    });

    it('that it waits to return while its node reboots', async () => {
      const site = await openSite();
      site.addMaintenance(REBOOT);
      await site.until(() => site.maintenance().nodes?.[0]?.state === 'Rebooting');
      expect(await ask(site, 'why', '200'))
        .to.include('is waiting to return to pve2')
        .and.not.match(STAYS);
    });

    it('a way back that copies local disks, even after the maintenance has lost that setting', async () => {
      const site = await drained();
      site.change({ migration: {} });
      expect(await ask(site, 'undo', '202')).to.include('qm migrate 202 pve2 --online --with-local-disks');
    });
  });

  describe('have a headline that', () => {
    for (const isRestarted of [false, true])
      it(`names a suspended drain, with the true number of guests left${isRestarted ? ' after a restart' : ''}`, async () => {
        const site = await openSite();
        expect(site.view().indicator).to.equal('Good');
        site.addMaintenance(DRAIN);
        await site.untilStarted(1);
        site.change({ suspend: true });
        if (isRestarted) site.restart();
        await site.pass(10);
        const { indicator, headline, maintenances } = site.view();
        expect(indicator).to.equal('Paused');
        expect(headline).to.match(/^The drain of pve2 in soak is suspended\./);
        expect(maintenances[0]?.nodes[0]?.state).to.equal('has suspended draining, guests left: 2');
        site.change({ suspend: false });
        await site.untilStarted(2);
        expect(site.view().plan?.summary).to.equal('1 of 3 done');
      });

    it('is not green while a reboot waits for its window', async () => {
      const site = await openSite();
      site.addMaintenance({
        ...REBOOT,
        windows: [{ schedule: '0 1 1 6 *', duration: '5h', timeZone: 'UTC' }],
      });
      await site.pass(2);
      expect(site.view()).to.include({
        indicator: 'Paused',
        headline: 'The reboot of pve2 in soak waits for its window.',
      });
      expect(await ask(site, 'why', '200'))
        .to.include('has to leave pve2')
        .and.include('stays on pve2');
    });

    it('is green beside a maintenance whose nodes need no reboot', async () => {
      const site = await openSite();
      site.addMaintenance({ ...REBOOT, onlyIf: 'KernelOutdated' });
      await site.finish();
      expect(site.view()).to.include({ indicator: 'Good', headline: 'soak is balanced.' });
    });

    it('lets a drained node be switched off, until its guests are called back', async () => {
      const site = await drained();
      expect(site.view().headline).to.match(/^pve2 of soak is drained, and may be switched off\./);
      expect(site.view().indicator).to.not.equal('Good');
      expect(await ask(site, 'status')).to.include('may be switched off');
      site.change(RETURN);
      expect(site.view().headline).to.not.include('switched off');
      await site.finish();
      await site.pass(20);
      expect(site.view().indicator).to.equal('Good');
    });

    it('says that a drained node is offline', async () => {
      const site = await drained();
      site.proxmox.control.setNodeOffline('pve2');
      await site.pass(10);
      expect(site.view().headline).to.match(/^pve2 of soak is drained, and offline\./);
    });

    it('does not let a drained node be switched off while another node is missing', async () => {
      const site = await drained();
      // A guest that goes down while it is still watched would stall the drain.
      await site.pass(15);
      site.proxmox.control.setNodeOffline('pve3');
      await site.pass(10);
      expect(await ask(site, 'status')).to.not.include('may be switched off');
      expect(site.view().maintenances[0]?.indicator).to.equal('Warning');
    });

    it('does not let a drained node be switched off while it serves a storage', async () => {
      const tank = {
        name: 'tank',
        type: 'nfs',
        content: 'images',
        shared: true,
        server: 'pve2',
        size: '4Ti',
      } as const;
      const { storages = [] } = ordinaryCluster([]);
      const own = [vm(200, 'pve2', 4, { disks: [{ storage: 'tank', size: '8Gi' }] })];
      const site = await drained(own, { storages: [...storages, tank] });
      expect(site.view().indicator).to.equal('Warning');
      expect(site.view().headline).to.match(/^pve2 of soak is drained, but must not be switched off yet\./);
    });
  });

  describe("have a return's plan that", () => {
    for (const [cause, spec] of [
      ['a drain', DRAIN],
      ['a reboot', REBOOT],
    ] as const)
      it(`lists all three guests throughout, after ${cause}${searchUnless(spec === REBOOT)}`, async () => {
        const site = await openSite();
        site.addMaintenance(spec);
        if (spec === DRAIN) await site.finish().then(() => site.change(RETURN));
        const summaries = [];
        for (const count of [4, 5, 6]) {
          await site.untilStarted(count);
          summaries.push(site.view().plan?.summary);
          expect(site.view().plan?.migrations.map(({ target }) => target)).to.deep.equal([
            'pve2',
            'pve2',
            'pve2',
          ]);
        }
        expect(summaries).to.deep.equal(['3 migrations', '1 of 3 done', '2 of 3 done']);
      });

    it('leaves out the guests that a suspended drain never moved', async () => {
      const site = await openSite();
      site.addMaintenance(DRAIN);
      await site.untilStarted(1);
      site.change({ suspend: true });
      await site.pass(10);
      site.change({ ...RETURN, suspend: false });
      await site.untilStarted(2);
      expect(site.view().plan?.summary).to.equal('1 migration');
    });

    it('keeps a failed migration while other guests arrive', async () => {
      const site = await drained();
      site.proxmox.control.failNextMigration(200, 'migration aborted');
      site.change(RETURN);
      await site.untilStarted(6);
      expect(site.view().plan?.summary).to.equal('1 of 3 failed, 1 done');
      await site.until(() => !site.maintenance().migrations?.length);
      await site.pass(0.3);
      expect(site.view().plan?.summary).to.equal('1 of 3 failed, 2 done');
    });
  });

  it('warn of a finished return that has left a guest away', async () => {
    const site = await drained();
    const guest = site.proxmox.cluster.guests.get(201) ?? expect.fail('Guest 201 is missing.');
    guest.lock = 'suspended';
    site.change(RETURN);
    await site.finish();
    const [maintenance] = site.view().maintenances;
    expect(maintenance).to.include({ indicator: 'Warning', isFinished: true });
    expect(maintenance?.nodes[0]?.state).to.equal('is back in service without 1 guest');
    expect(await ask(site, 'why', '201')).to.include(
      'was not brought back to pve2 by the maintenance soak: locked',
    );
  });
});
