// @extended: It runs the whole operator on the simulator.

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { backupSites, vmsOn } from '../../support/closed-loop/backup-site.ts';
import { container, HA, nodes, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** The first node is the operator's endpoint. Guests migrate from the second node to the third. */
const ROLES = ['endpoint', 'source', 'target'];
const SKEWS = ROLES.flatMap((role, position) =>
  [119, -119].map((seconds) => ({
    role,
    title: `the ${role}'s clock is almost two minutes ${seconds > 0 ? 'ahead' : 'behind'}`,
    nodes: nodes(3, 16, '64Gi').map((node, at) => ({
      ...node,
      bootTime: '1m',
      clockOffsetSeconds: at === position ? seconds : 0,
    })),
  })),
);
/** The reboot of three nodes takes a little less than this if their clocks agree. */
const REBOOT_MINUTES = 42;
const RESTARTS = { migration: { containers: 'Restart' } };

// CI runs each test only for the role whose clock matters most to that test.
for (const { role, title, nodes } of SKEWS) {
  describe(`the operator, if ${title},`, function () {
    this.timeout(120_000);
    const sites = backupSites();

    async function open(guests: readonly GuestDocument[]) {
      const site = await sites(guests, { nodes, minutesBefore: 600, migrationBandwidth: '2Gi' });
      await site.pass(20);
      return site;
    }

    /** Starts to balance VMs, and returns once the first has arrived. */
    async function migrateFirst(site: Awaited<ReturnType<typeof open>>): Promise<number> {
      site.operate();
      const vmid = () => site.migrations[0]?.vmid ?? 0;
      for (let step = 0; step < 100 && site.nodeOf(vmid()) !== 'pve3'; step += 1) await site.pass(0.05);
      return vmid();
    }

    for (const [what, traits] of Object.entries({
      VMs: {},
      'HA containers': { type: 'lxc', ...HA },
    } as const)) {
      it(`balances ${what} without a warning${searchUnless(role === 'endpoint')}`, async () => {
        const site = await open(vmsOn([3, 7, 0], traits));
        site.operate(RESTARTS);
        await site.pass(20);
        expect(site.warnings()).to.deep.equal([]);
        expect(site.ready()).to.include('within the tolerance');
      });
    }

    it(`does not report a VM that a user shuts down right after its arrival${searchUnless(role === 'target')}`, async () => {
      const site = await open(vmsOn([3, 7, 0]));
      const vmid = await migrateFirst(site);
      await site.pass(0.2);
      site.proxmox.control.actAsUser(vmid, 'shutdown');
      await site.pass(5);
      expect(site.warnings()).to.deep.equal([]);
    });

    for (const [effect, after, traits, report] of [
      ['crash', '20s', HA, 'has crashed and was started again'],
      ['freeze', '0s', {}, 'is frozen'],
    ] as const) {
      it(`still reports a VM that ${report}${searchUnless(role === 'target')}`, async () => {
        const site = await open(vmsOn([3, 7, 0], traits));
        site.proxmox.control.addHarm({ effect, after, when: 'arrival', times: 1 });
        await migrateFirst(site);
        await site.pass(5);
        expect(site.warnings().join()).to.include(report);
      });
    }

    it(`does not report a crash when a user repairs a harmed guest${searchUnless(role === 'target')}`, async () => {
      const site = await open([vm(200, 'pve2', 4)]);
      site.proxmox.control.addHarm({ effect: 'crash', after: '20s', when: 'arrival', times: 1 });
      site.maintain({ action: 'Drain', nodes: ['pve2'] });
      await site.pass(3);
      expect(site.condition('Stalled')?.status).to.equal('True');
      site.proxmox.control.actAsUser(200, 'start');
      await site.pass(5);
      expect(site.warnings().join()).not.to.include('started again');
      expect(site.condition('Stalled')?.status).not.to.equal('True');
    });

    it(`reboots every node, and brings its guests back without delay${searchUnless(title === SKEWS.at(-1)?.title)}`, async () => {
      const guests = [1, 2, 3].flatMap((at) => [
        vm(100 * at, `pve${at}`, 4, HA),
        container(100 * at + 1, `pve${at}`, 2),
        vm(100 * at + 2, `pve${at}`, 2, { config: { hostpci0: '0000:01:00' } }),
      ]);
      const site = await open(guests);
      const reboot = {
        action: 'Reboot',
        onlyIf: 'Always',
        afterwards: 'Return',
        guestsThatCannotMove: 'Shutdown',
      };
      site.maintain({ ...reboot, nodes: ['pve1', 'pve2', 'pve3'], ...RESTARTS });
      await site.pass(REBOOT_MINUTES);
      expect(site.warnings()).to.deep.equal([]);
      expect(site.condition('Complete')?.status, site.condition('Ready')?.message).to.equal('True');
      expect(guests.map(({ vmid }) => site.nodeOf(vmid))).to.deep.equal(guests.map(({ node }) => node));
    });

    for (const minutes of [-3, -2, 2]) {
      it(`saves every guest if balancing begins ${minutes} minutes from the time of a backup job${searchUnless(role === 'source')}`, async () => {
        const night = { nodes, minutesBefore: 10, savingMinutes: 0.5, migrationBandwidth: '200Mi' };
        const guests = vmsOn([3, 7, 0]);
        const site = await sites(guests, night);
        await site.pass(10 + minutes);
        site.operate();
        await site.pass(12);
        expect(site.failedBackups()).to.deep.equal([]);
        expect(guests.filter(({ vmid }) => !site.isSaved(vmid)).map(({ vmid }) => vmid)).to.deep.equal([]);
      });
    }
  });
}
