// @extended: It runs whole reboots.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { STOPPED } from '../../../src/api/resource.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const TIE = { tags: ['terraform'] };
const disk = (gibibytes: number) => ({ disks: [{ storage: 'zfs', size: `${gibibytes}Gi` }] });
const DAY_MINUTES = 24 * 60;

/** The sites start at midnight, and their maintenances at 00:20. These daily windows open at midnight. */
const daily = (duration: string) => ({
  windows: [{ schedule: '0 0 * * *', duration }],
  timeouts: { drain: '40m' },
});

function rebootSites() {
  const openSite = maintainedSites();
  return async (guests: readonly GuestDocument[], spec: object, cluster: object = {}) => {
    const site = await openSite(guests, { migrationBandwidth: '112Mi', ...cluster });
    const startTime = site.clock.now() - 20 * 60_000;
    const migration = { containers: 'Restart', localDisks: true };
    const ready = site.maintain({ action: 'Reboot', nodes: ['pve1'], onlyIf: 'Always', migration, ...spec });
    const minutesUntil = (minute: number) => minute - (site.clock.now() - startTime) / 60_000;
    return {
      ...site,
      ready,
      away: () => guests.filter(({ vmid, node }) => site.nodeOf(vmid) !== node).map(({ vmid }) => vmid),
      movesOf: (vmid: number) => site.migrations.filter((each) => each.vmid === vmid).length,
      entry: (name = 'pve1') => site.maintenance().nodes?.find((node) => node.name === name),
      passUntilMinute: (minute: number) => site.pass(minutesUntil(minute)),
      skipToMinute: (minute: number) => site.passWithoutOperator(minutesUntil(minute)),
      /** Replaces the windows by one that has just closed. */
      closeWindow(annotations?: Record<string, string>) {
        const opening = new Date(site.clock.now() - 181 * 60_000);
        const schedule = `${opening.getUTCMinutes()} ${opening.getUTCHours()} * * *`;
        site.change({ windows: [{ schedule, duration: '3h' }] }, annotations);
      },
    };
  };
}

describe('a reboot with a window', function () {
  this.timeout(300_000);
  const open = rebootSites();

  it('begins a turn only if both ways fit into the rest of the window, and takes a shorter turn meanwhile', async () => {
    const site = await open([vm(100, 'pve1', 1, disk(150)), vm(200, 'pve2', 4)], {
      ...daily('90m'),
      nodes: ['pve1', 'pve2'],
    });
    await site.passUntilMinute(45);
    expect([site.movesOf(100), site.entry('pve2')?.state]).to.deep.equal([0, 'Done']);
    expect(site.ready()).to.match(/The window closes at \S+, and a reboot may take longer: about 1h1\dm/);
    await site.passUntilMinute(80);
    expect(site.ready()).to.match(/The window closes at \S+, and a reboot may take longer\. /);
    await site.skipToMinute(DAY_MINUTES - 5);
    await site.passUntilMinute(DAY_MINUTES + 85);
    expect([site.condition('Complete')?.status, site.away()]).to.deep.equal(['True', []]);
  });

  it('names the length that a turn needs before the window opens, and completes it over two windows', async () => {
    const guests = [
      vm(100, 'pve1', 2, { ...TIE, ...disk(40) }),
      vm(101, 'pve1', 2, disk(120)),
      vm(102, 'pve1', 2, disk(90)),
    ];
    const site = await open(guests, { ...daily('1h'), windows: [{ schedule: '0 1 * * *', duration: '1h' }] });
    await site.pass(2);
    const need = /The turn of pve1 needs a window of about 2h(10m)?, but the longest lasts 1h\./;
    expect(site.ready()).to.match(need);
    expect(site.condition('Ready')?.status).to.equal('True');
    expect(site.maintenance().preview?.blockers[0]?.message).to.match(need);
    await site.passUntilMinute(130);
    expect([site.away(), site.movesOf(100), site.entry()?.rebootTime]).to.deep.equal([
      [101, 102],
      0,
      undefined,
    ]);
    await site.skipToMinute(DAY_MINUTES + 55);
    await site.passUntilMinute(DAY_MINUTES + 150);
    expect([site.condition('Complete')?.status, site.away(), site.movesOf(100)]).to.deep.equal([
      'True',
      [],
      2,
    ]);
  });

  it('moves nothing if the tied guests alone fit no window, and goes on once the window is as long as it says', async () => {
    const windows = [{ schedule: '0 1 * * *', duration: '1h' }];
    const site = await open([vm(100, 'pve1', 2, { ...TIE, ...disk(150) })], { ...daily('1h'), windows });
    await site.pass(2);
    expect(site.ready()).to.include('its tied guests alone need 1h30m: 100 vm-100. Extend the window');
    await site.passUntilMinute(70);
    expect([site.migrations, site.condition('Stalled')?.status]).to.deep.equal([[], 'True']);
    site.change({ windows: [{ schedule: '11 1 * * *', duration: '1h30m' }] });
    await site.passUntilMinute(160);
    expect([site.condition('Complete')?.status, site.away()]).to.deep.equal(['True', []]);
  });

  it('asks for a longer timeouts.drain too if the way out needs it, and completes with both', async () => {
    const windows = [{ schedule: '0 1 * * *', duration: '1h' }];
    const site = await open([vm(100, 'pve1', 2, { ...TIE, ...disk(300) })], { ...daily('1h'), windows });
    await site.pass(2);
    expect(site.ready()).to.match(
      /window of about 2h20m.*Extend the window, and timeouts.drain to 1h10m, or remove their ties/,
    );
    site.change({
      windows: [{ schedule: '0 1 * * *', duration: '2h20m' }],
      timeouts: { drain: '1h10m', reboot: '20m' },
    });
    await site.passUntilMinute(200);
    expect([site.condition('Complete')?.status, site.away()]).to.deep.equal(['True', []]);
  });

  it('learns that the network is slow, and does not move a tied guest back and forth again', async () => {
    const site = await open([vm(100, 'pve1', 2, { ...TIE, ...disk(20) })], daily('1h'), {
      migrationBandwidth: '12Mi',
    });
    await site.passUntilMinute(100);
    expect([site.away(), site.movesOf(100), site.entry()?.rebootTime]).to.deep.equal([[], 2, undefined]);
    await site.skipToMinute(DAY_MINUTES - 5);
    await site.passUntilMinute(DAY_MINUTES + 15);
    expect(site.movesOf(100)).to.equal(2);
    expect(site.ready()).to.include('its tied guests alone need');
  });

  const MIXED = [
    vm(100, 'pve1', 2, TIE),
    container(101, 'pve1', 1, TIE),
    vm(102, 'pve1', 2),
    container(103, 'pve1', 1),
  ];

  it('brings VMs and tied containers home after the window has closed, and other containers in the next one', async () => {
    const site = await open(MIXED, {});
    await site.until(() => site.entry()?.state === 'Settling');
    site.closeWindow();
    await site.pass(40);
    expect(site.away()).to.deep.equal([103]);
    expect(site.condition('Ready')).to.include({ status: 'True', reason: 'OutsideWindow' });
    expect(site.maintenance().hold).to.equal(undefined);
    site.change({ windows: [] });
    await site.complete();
    expect(site.away()).to.deep.equal([]);
  });

  it('restarts no further untied container if the window closes during their return', async () => {
    const guests = [101, 102, 103].map((vmid) => container(vmid, 'pve1', 1));
    const site = await open(guests, { migration: { containers: 'Restart', concurrency: { total: 1 } } });
    await site.until(() => site.migrations.length === 4);
    site.closeWindow();
    await site.pass(20);
    expect(site.away()).to.have.lengthOf(2);
  });

  for (const gates of [undefined, ['AfterReboot']])
    it(`brings only the tied guests back to a half-drained node${gates ? ', and passes no gate for that' : ''}${searchUnless(gates !== undefined)}`, async () => {
      const site = await open(MIXED, { gates });
      await site.until(() => site.migrations.length === 4);
      site.closeWindow();
      await site.pass(30);
      expect(site.away()).to.deep.equal([102, 103]);
      expect(site.entry())
        .to.include({ state: 'Waiting', reason: 'OutsideWindow' })
        .and.not.have.property('rebootTime');
      expect(site.maintenance()).to.not.have.any.keys('hold', 'gate');
      site.change({ windows: [], gates: undefined });
      await site.complete();
      expect(site.away()).to.deep.equal([]);
    });

  for (const [situation, moment, stillAway] of [
    ['half drained', 'Draining', [102, 103]],
    ['rebooted', 'Settling', [103]],
  ] as const)
    it(`brings the tied guests of a ${situation} node home once a stop ends outside the window`, async () => {
      const site = await open(MIXED, {});
      await site.until(() => site.migrations.length === 4 && site.entry()?.state === moment);
      site.closeWindow({ [STOPPED]: formatTime(site.clock.now()) });
      await site.pass(20);
      expect(site.away()).to.have.lengthOf(4);
      site.change({});
      await site.pass(20);
      expect(site.away()).to.deep.equal(stillAway);
    });

  it('reboots a drained node after a suspension, although the return of its untied guest outlasts the window', async () => {
    const site = await open([vm(100, 'pve1', 2, disk(100))], daily('90m'));
    await site.until(() => site.migrations.length === 1);
    site.change({ suspend: true });
    await site.passUntilMinute(60);
    expect([site.away(), site.entry()?.state]).to.deep.equal([[100], 'Waiting']);
    site.change({ suspend: false });
    await site.passUntilMinute(95);
    expect([site.condition('Complete')?.status, site.away()]).to.deep.equal(['True', []]);
  });

  it('brings a tied guest home at once if a suspension has left too little of the window for its turn', async () => {
    const guests = [100, 101].map((vmid) => vm(vmid, 'pve1', 2, { ...TIE, ...disk(80) }));
    const site = await open(guests, daily('100m'));
    await site.until(() => site.migrations.length === 1);
    site.change({ suspend: true });
    await site.passUntilMinute(50);
    expect(site.away()).to.have.lengthOf(1);
    site.change({ suspend: false });
    await site.passUntilMinute(75);
    expect([site.away(), site.migrations.length, site.entry()?.state]).to.deep.equal([[], 2, 'Waiting']);
  });

  it('brings a tied guest home if the drain times out, and its last migration outlasts the window', async () => {
    const guests = [100, 101].map((vmid) => vm(vmid, 'pve1', 2, { ...TIE, ...disk(80) }));
    const site = await open(guests, { timeouts: { drain: '10m' } });
    await site.until(() => site.entry()?.state === 'Failed');
    site.closeWindow();
    await site.pass(30);
    expect([site.away(), site.migrations.length, site.entry()?.state]).to.deep.equal([[], 2, 'Waiting']);
  });

  it('brings tied guests home at once whose return an earlier release has left for the next window', async () => {
    const site = await open(MIXED, {});
    await site.until(() => site.entry()?.state === 'Settling');
    site.closeWindow({ [STOPPED]: formatTime(site.clock.now()) });
    await site.pass(20);
    site.operators.at(-1)?.kill();
    const nodes = [{ ...site.entry(), state: 'Done', reason: 'OutsideWindow' }];
    for (const object of site.api.all('NodeMaintenance'))
      site.api.put({ ...object, ...{ status: { ...site.maintenance(), nodes } } });
    site.change({});
    site.restart();
    await site.pass(20);
    expect(site.away()).to.deep.equal([103]);
  });

  it('lets no new operator restart a tied container outside the window once its return has failed twice', async () => {
    const site = await open([container(102, 'pve1', 2, TIE), container(103, 'pve1', 2)], {});
    await site.until(() => site.entry()?.state === 'Settling');
    site.closeWindow();
    await site.failTwice(102);
    await site.pass(10);
    await site.passWithoutOperator(30);
    await site.pass(10);
    expect([site.movesOf(102), site.away()]).to.deep.equal([3, [102, 103]]);
  });

  it('does not go on trying outside the window if a tied guest cannot return', async () => {
    const site = await open(MIXED, {});
    await site.until(() => site.entry()?.state === 'Settling');
    site.proxmox.control.lockGuest(100, 'suspended');
    site.closeWindow();
    await site.pass(30);
    const entry = site.entry();
    await site.pass(60);
    expect([site.entry(), site.away()]).to.deep.equal([entry, [100, 103]]);
    expect(site.condition('GuestsDisplaced')?.status).to.equal('True');
  });
});

describe('a reboot of a node whose guests only its own backup job saves', function () {
  this.timeout(300_000);
  const open = rebootSites();
  const jobAt = (schedule: string) => ({ backupJobs: [{ id: 'usb', node: 'pve1', schedule }] });

  for (const [storage, traits, minute] of [
    ['shared storage', {}, 32],
    ['local disks', disk(50), 59],
  ] as const)
    it(`waits for a job that would start during the turn of guests on ${storage}, and names them all${searchUnless(storage === 'local disks')}`, async () => {
      const site = await open(
        [100, 101, 102].map((vmid) => vm(vmid, 'pve1', 4, traits)),
        {},
        jobAt(`00:${minute}`),
      );
      await site.passUntilMinute(minute);
      expect(site.migrations).to.deep.equal([]);
      expect(site.ready()).to.include('100 vm-100, 101 vm-101, 102 vm-102 could miss that backup');
      await site.pass(60);
      await site.complete();
      expect(site.away()).to.deep.equal([]);
    });

  it('does not wait for a job that starts after the turn', async () => {
    const site = await open([vm(100, 'pve1', 4)], {}, jobAt('00:55'));
    await site.passUntilMinute(45);
    expect([site.entry()?.state, site.away()]).to.deep.equal(['Done', []]);
  });
});
