// @extended: It runs whole reboots.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { STOPPED } from '../../../src/api/resource.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import {
  container,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const REBOOT = {
  action: 'Reboot',
  nodes: ['pve1'],
  onlyIf: 'Always',
  migration: { containers: 'Restart', localDisks: true },
};
const SMALL_NODES = { nodes: nodes(3, 16, '32Gi') };
const TERRAFORM = { tags: ['terraform'] };
const using = (vmid: number, gibibytes: number, more: Partial<GuestDocument> = {}) =>
  vm(vmid, 'pve1', gibibytes + 1, { demand: { cpu: 0.1, memory: `${gibibytes}Gi` }, ...more });
/** pve1 uses 94% of its memory, so one of these guests cannot return. */
const crowded = (largest: Partial<GuestDocument>) => [
  using(100, 8),
  using(101, 8),
  using(102, 9, largest),
  using(103, 3),
];

describe('the return after a reboot', function () {
  this.timeout(180_000);
  const openSite = maintainedSites();

  for (const [kind, traits] of [
    ['has the tag pve-cslb-stay', { tags: ['pve-cslb-stay'] }],
    ['has a local disk', ON_ZFS],
  ] as const)
    it(`leaves a guest away that balancing may move, and not one that ${kind}, as its preview says${searchUnless(kind === 'has a local disk')}`, async () => {
      const site = await openSite(crowded(traits), SMALL_NODES);
      site.maintain(REBOOT);
      await site.until(() => site.maintenance().preview !== undefined);
      const notes = site
        .maintenance()
        .preview?.notes.map(({ message }) => message)
        .join(' ');
      await site.complete();
      const away = [100, 101, 102, 103].filter((vmid) => site.nodeOf(vmid) !== 'pve1');
      expect(away).to.have.lengthOf(1).and.not.include(102);
      expect(notes).to.include(`vm-${away[0]} will probably not return`);
    });

  for (const [failures, result] of [
    [1, 'brings it home at the second attempt'],
    [2, 'then gives up'],
  ] as const)
    it(`meets ${failures} failure(s) of an untied guest, and ${result}${searchUnless(failures === 1)}`, async () => {
      const site = await openSite([vm(100, 'pve1', 4, ON_ZFS)]);
      site.maintain(REBOOT);
      await site.until(() => site.maintenance().nodes?.[0]?.state === 'Settling');
      const failed = () => site.maintenance().history?.filter(({ outcome }) => outcome === 'Failed').length;
      for (let count = 1; count <= failures; count += 1) {
        site.proxmox.control.failNextMigration(100, 'migration aborted', 'broken pipe');
        await site.until(() => failed() === count);
      }
      await site.complete();
      expect(site.migrations).to.have.lengthOf(3);
      expect(site.nodeOf(100) === 'pve1').to.equal(failures === 1);
    });

  it('ends when `afterwards` is set to Stay, except for a tied guest', async () => {
    const untied = [101, 102, 103, 104].map((vmid) => vm(vmid, 'pve1', 4));
    const site = await openSite([vm(100, 'pve1', 4, TERRAFORM), ...untied]);
    site.maintain({ ...REBOOT, migration: { concurrency: { total: 1 } } });
    await site.until(() => site.migrations.length === 7);
    site.change({ afterwards: 'Stay' });
    await site.complete();
    expect(site.migrations).to.have.lengthOf(7);
    expect(site.nodeOf(100)).to.equal('pve1');
  });

  it('tries the rebooted node with an untied VM before it restarts a tied container @search', async () => {
    const site = await openSite([container(100, 'pve1', 2, TERRAFORM), vm(101, 'pve1', 4)]);
    site.maintain(REBOOT);
    await site.complete();
    expect(site.migrations.slice(2).map(({ vmid }) => vmid)).to.deep.equal([101, 100]);
  });

  it('brings a guest home after days of standstill if the drain has migrated it twice, to different nodes', async () => {
    const site = await openSite([vm(100, 'pve1', 4), vm(101, 'pve1', 4), vm(300, 'pve3', 24)]);
    const { control } = site.proxmox;
    site.maintain({ ...REBOOT, migration: { concurrency: { total: 1 } } });
    await site.until(() => site.migrations.length === 2);
    const { vmid = 0 } = site.migrations[0] ?? {};
    control.moveGuest(vmid, 'pve1');
    control.moveGuest(300, 'pve2');
    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Settling');
    const targets = site.migrations.filter((each) => each.vmid === vmid).map(({ target }) => target);
    expect(targets).to.deep.equal(['pve2', 'pve3']);
    site.change({}, { [STOPPED]: formatTime(site.clock.now()) });
    await site.pass(15);
    await site.passWithoutOperator(3 * 24 * 60);
    await site.pass(5);
    site.change({});
    await site.complete();
    expect([100, 101].map(site.nodeOf)).to.deep.equal(['pve1', 'pve1']);
  });

  it('does not say that all guests are home if it has left one where a user put it during a standstill', async () => {
    const site = await openSite([vm(100, 'pve1', 4), vm(101, 'pve1', 4)]);
    const ready = site.maintain(REBOOT);
    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Settling');
    site.change({}, { [STOPPED]: formatTime(site.clock.now()) });
    await site.pass(15);
    site.proxmox.control.moveGuest(100, site.nodeOf(100) === 'pve2' ? 'pve3' : 'pve2');
    await site.passWithoutOperator(3 * 24 * 60);
    await site.pass(5);
    site.change({});
    await site.until(() => {
      expect(ready()).to.not.include('All guests are home');
      return site.condition('Complete')?.status === 'True';
    });
    expect([100, 101].filter((vmid) => site.nodeOf(vmid) === 'pve1')).to.deep.equal([101]);
  });
});

describe('a status that lists every returning guest in `away`, beside `awayFrom`,', function () {
  this.timeout(180_000);
  const openSite = maintainedSites();
  const GUESTS = [vm(100, 'pve1', 4, TERRAFORM), container(101, 'pve1', 2), vm(102, 'pve1', 4)];

  for (const [afterwards, away] of [
    [undefined, [100, 101, 102]],
    ['Stay', [100]],
  ] as const)
    for (const [state, migrationCount] of [
      ['Draining', 2],
      ['Returning', 4],
    ] as const)
      it(`is completed from the state ${state}${afterwards ? ', with `afterwards: Stay`' : ''}${searchUnless((state === 'Draining') === (afterwards === 'Stay'))}`, async () => {
        const site = await openSite(GUESTS);
        site.maintain({ ...REBOOT, afterwards });
        await site.until(() => site.migrations.length >= migrationCount);
        expect(site.maintenance().nodes?.[0]?.state).to.equal(state);
        site.operators.at(-1)?.kill();
        for (const object of site.api.all('NodeMaintenance'))
          site.api.put({ ...object, ...{ status: { ...site.maintenance(), away, awayFrom: 'pve1' } } });
        site.restart();
        await site.complete();
        expect([100, 101, 102].filter((vmid) => site.nodeOf(vmid) === 'pve1')).to.deep.equal(away);
        expect(site.maintenance()).to.not.have.any.keys('away', 'awayFrom', 'displaced');
      });
});

describe('cslb reboot', function () {
  this.timeout(300_000);
  const openLab = patchNightLabs();

  it('names no guest as away if it is continued after its first migrations have left the history', async () => {
    const guests = Array.from({ length: 27 }, (_, at) => vm(100 + at, 'pve1', 1));
    const { cslb, cluster } = await openLab(ordinaryCluster(guests));
    const stopsWhen = () => cluster.tasks().filter(({ type }) => type === 'qmigrate').length >= 53;
    await cslb('reboot pve1 --yes', { stopsWhen });
    const { code, text } = await cslb('reboot pve1 --yes');
    expect(code, text).to.equal(0);
    expect(text).to.include('Every guest that was migrated is back on its node.');
  });

  it('brings a tied guest home with --no-return that an ended reboot has left away', async () => {
    const { cslb, clock, nodeOf } = await openLab(ordinaryCluster([container(101, 'pve1', 2, TERRAFORM)]));
    const command = 'reboot pve1 --yes --restart-containers --no-return';
    await cslb(command, { stopsWhen: () => nodeOf(101) !== 'pve1' });
    expect((await cslb('reboot --end')).text).to.include('101 ct-101 is on');
    await clock.advance(600_000);
    const { code, text } = await cslb(command);
    expect([code, nodeOf(101)], text).to.deep.equal([0, 'pve1']);
  });

  it('advises --end --return for a guest only once it fits on its home', async () => {
    const { cslb, control, clock, nodeOf } = await openLab(ordinaryCluster(crowded({}), SMALL_NODES));
    const { text } = await cslb('reboot pve1 --yes');
    expect(text).to.include('Make room on their nodes').and.not.include('--end --return');
    control.actAsUser([100, 101].find((vmid) => nodeOf(vmid) === 'pve1') ?? 0, 'stop');
    await clock.advance(600_000);
    expect((await cslb('reboot --end')).text).to.include('To move them back: `cslb reboot --end --return');
  });
});
