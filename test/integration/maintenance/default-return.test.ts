// @extended: It runs whole reboots.
import { expect } from 'chai';
import { parse } from 'yaml';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { STOPPED } from '../../../src/api/resource.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { openQuickCommandWorld } from '../../support/maintenance/command-world.ts';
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
const TERRAFORM = { tags: ['terraform'] };
const SMALL_NODES = { nodes: nodes(3, 16, '32Gi') };
const WEEK_MINUTES = 7 * 24 * 60;
/** The sites start on a Sunday at midnight, and their maintenances at 00:20. This window closes at 01:00. */
const WEEKLY_WINDOW = { windows: [{ schedule: '0 0 * * 0', duration: '1h' }], timeouts: { drain: '30m' } };

const using = (vmid: number, gibibytes: number, more: Partial<GuestDocument> = {}) =>
  vm(vmid, 'pve1', gibibytes + 1, { demand: { cpu: 0.1, memory: `${gibibytes}Gi` }, ...more });

/** Only KSM lets these tied VMs fit on pve1, and their migrations undo that. */
const MERGED_VMS = [100, 101, 102, 103, 104].map((vmid) => using(vmid, 7, TERRAFORM));
const MERGING_NODES = { nodes: SMALL_NODES.nodes.map((node) => ({ ...node, ksmShare: 0.3 })) };

describe('a reboot without `afterwards`', function () {
  this.timeout(180_000);
  const openSite = maintainedSites();
  const openLab = patchNightLabs();
  const GUESTS = [
    vm(100, 'pve1', 4, ON_ZFS),
    container(101, 'pve1', 2, ON_ZFS),
    vm(102, 'pve1', 4, TERRAFORM),
  ];
  const COMMAND = 'reboot pve1 --restart-containers --copy-local-disks';

  for (const [kind, traits] of [
    ['an untied', {}],
    ['a tied', TERRAFORM],
  ] as const)
    it(`makes no second attempt for ${kind} guest that a user has moved since the first, and names it as away${searchUnless(kind === 'a tied')}`, async () => {
      const site = await openSite([vm(100, 'pve1', 4, traits), vm(101, 'pve1', 4)]);
      site.maintain(REBOOT);
      await site.until(() => site.maintenance().nodes?.[0]?.state === 'Settling');
      site.proxmox.control.failNextMigration(100, 'migration aborted');
      await site.until(() => site.condition('Ready')?.message.includes('The next attempt is at') === true);
      const chosenNode = site.nodeOf(100) === 'pve2' ? 'pve3' : 'pve2';
      site.proxmox.control.moveGuest(100, chosenNode);
      await site.complete();
      await site.pass(20);
      expect([site.nodeOf(100), site.nodeOf(101)]).to.deep.equal([chosenNode, 'pve1']);
      expect(site.condition('Complete')?.message).to.include(
        `100 vm-100 is on ${chosenNode}, and was on pve1`,
      );
      expect(site.maintenance().nodes?.[0]?.message).to.include('somebody has moved it');
      expect(site.maintenance().displaced?.map(({ vmid }) => vmid) ?? []).to.deep.equal(
        'tags' in traits ? [100] : [],
      );
    });

  it('brings containers, local disks and excluded guests home in a rolling reboot @search', async () => {
    const guests = [
      ...GUESTS,
      vm(200, 'pve2', 4),
      container(201, 'pve2', 2),
      vm(300, 'pve3', 4, { tags: ['pve-cslb-stay'] }),
    ];
    const site = await openSite(guests);
    const policy = { mode: 'DryRun', exclusions: { vmids: [200], duringMaintenance: 'Migrate' } };
    const ready = site.maintain({ ...REBOOT, nodes: ['*'] }, policy);
    await site.complete();
    expect(guests.map(({ vmid }) => site.nodeOf(vmid))).to.deep.equal(guests.map(({ node }) => node));
    expect(site.migrations).to.have.lengthOf(2 * guests.length);
    expect(ready()).to.equal('3 of 3 nodes are done.');
  });

  for (const [flag, atHome] of [
    ['', [100, 101, 102]],
    [' --return', [100, 101, 102]],
    [' --no-return', [102]],
  ] as const) {
    it(`leaves the guests ${atHome.join(', ')} at home after \`cslb reboot${flag}\`${searchUnless(flag !== ' --return')}`, async () => {
      const { cslb, nodeOf } = await openLab(ordinaryCluster(GUESTS));
      const { code, text } = await cslb(`${COMMAND} --yes${flag}`);
      expect(code, text).to.equal(0);
      expect([100, 101, 102].filter((vmid) => nodeOf(vmid) === 'pve1')).to.deep.equal(atHome);
    });
  }

  it('brings the guests home after `kubectl cslb reboot`, and exports --no-return as Stay', async () => {
    const world = await openQuickCommandWorld(ordinaryCluster(GUESTS));
    try {
      const { stdout } = await world.run(`${COMMAND} --no-return --export`);
      expect(parse(stdout).spec.afterwards).to.equal('Stay');
      const { code, text } = await world.run(`${COMMAND} --yes`);
      expect(code, text).to.equal(0);
      const places = world
        .simulator()
        .cluster.guests()
        .map(({ node }) => node);
      expect(places).to.deep.equal(['pve1', 'pve1', 'pve1']);
    } finally {
      await world.close();
    }
  });

  it('shuts down only the tied guest that a rule keeps from returning, and brings the other one home @search', async () => {
    const site = await openSite([vm(100, 'pve1', 4, TERRAFORM), vm(101, 'pve1', 4, TERRAFORM)]);
    const rules = [{ name: 'on-pve2', type: 'Pin', guests: { vmids: [100] }, nodes: ['pve2'] }];
    site.maintain({ ...REBOOT, guestsThatCannotMove: 'Shutdown' }, { mode: 'DryRun', placement: { rules } });
    await site.complete();
    expect(site.migrations.map(({ vmid }) => vmid)).to.deep.equal([101, 101]);
    expect([100, 101].map(site.nodeOf)).to.deep.equal(['pve1', 'pve1']);
  });

  it('refuses --no-return beside --return or --end', async () => {
    const { cslb } = await openLab(ordinaryCluster(GUESTS));
    for (const flag of ['--return', '--end']) {
      const { code, text } = await cslb(`reboot ${flag} --no-return`);
      expect([code, text]).to.deep.equal([2, text]);
      expect(text).to.include(`${flag} and --no-return exclude each other`);
    }
  });

  it('states the price of both ways in its preview and its question, and of one way with --no-return', async () => {
    const { cslb } = await openLab(ordinaryCluster(GUESTS));
    const roundTrip = await cslb('reboot pve1 --copy-local-disks', { typed: ['n'] });
    expect(roundTrip.text)
      .to.include('101 ct-101 (copies 32Gi twice, down for about 12m in all)')
      .and.include('Local disks are copied a second time when their guests return: 100 vm-100, 101 ct-101.')
      .and.include('both ways, the longest takes about 12m')
      .and.include('containers are down twice and local disks are copied twice. Accept this downtime');
    const oneWay = await cslb('reboot pve1 --copy-local-disks --no-return', { typed: ['n'] });
    expect(oneWay.text)
      .to.include('101 ct-101 (copies 32Gi, down for about 6m)')
      .and.not.match(/twice|second time|both ways|--return/);
  });

  it('counts both copies towards maxContainerCopyTime', async () => {
    const limit = { guestsThatCannotMove: 'Shutdown', maxContainerCopyTime: '8m' };
    for (const [afterwards, outcome] of [
      [undefined, 'Shutdown'],
      ['Stay', 'Restart'],
    ]) {
      const site = await openSite([container(101, 'pve1', 2, ON_ZFS)]);
      site.maintain({ ...REBOOT, ...limit, afterwards, suspend: true });
      await site.until(() => site.maintenance().preview !== undefined);
      expect(site.maintenance().preview?.guests[0]).to.include({ outcome });
    }
  });
});

for (const afterwards of [undefined, 'Stay']) {
  describe(`the tied guests of a reboot with ${afterwards ? '`afterwards: Stay`' : 'the default'}${searchUnless(afterwards === 'Stay')}`, function () {
    this.timeout(180_000);
    const openSite = maintainedSites();
    const TIED = [using(100, 4, TERRAFORM), container(101, 'pve1', 2, TERRAFORM)];

    async function reach(state: string, spec: object = {}, guests = TIED, cluster: object = SMALL_NODES) {
      const site = await openSite(guests, cluster);
      site.maintain({ ...REBOOT, afterwards, ...spec });
      await site.until(() => site.maintenance().nodes?.[0]?.state === state);
      const away = () => guests.map(({ vmid }) => vmid).filter((vmid) => site.nodeOf(vmid) !== 'pve1');
      return {
        ...site,
        away,
        control: site.proxmox.control,
        stop: () => site.change({}, { [STOPPED]: formatTime(site.clock.now()) }),
        resume: () => site.change({}),
        async expectReturn() {
          await site.complete();
          expect(away()).to.deep.equal([]);
        },
      };
    }

    it('return after a stop has ended @search', async () => {
      const site = await reach('Settling');
      site.stop();
      await site.pass(15);
      expect([site.away(), site.condition('Complete')?.status]).to.deep.equal([[100, 101], 'False']);
      site.resume();
      await site.expectReturn();
    });

    it('return although their window has closed @search', async () => {
      const site = await reach('Settling', WEEKLY_WINDOW);
      for (const vmid of [100, 101]) site.control.lockGuest(vmid, 'snapshot');
      await site.passWithoutOperator(40);
      for (const vmid of [100, 101]) site.control.unlockGuest(vmid);
      await site.expectReturn();
    });

    it('return after the operator was down for longer than timeouts.drain @search', async () => {
      const site = await reach('Returning');
      await site.passWithoutOperator(180);
      await site.expectReturn();
    });

    it('return to a home that was off for a while during the return @search', async () => {
      const site = await reach('Settling');
      for (const vmid of [100, 101]) site.control.lockGuest(vmid, 'snapshot');
      await site.until(() => site.maintenance().nodes?.[0]?.state === 'Returning');
      site.control.setNodeOffline('pve1');
      for (const vmid of [100, 101]) site.control.unlockGuest(vmid);
      await site.pass(20);
      expect(site.condition('Ready')).to.include({ status: 'False', reason: 'NodeUnavailable' });
      site.control.setNodeOnline('pve1');
      await site.pass(10);
      site.change({}, { 'pve-cslb.io/retry-nodes': 'now' });
      await site.expectReturn();
    });

    it('return after a user has rebooted their half-drained node during a stop', async () => {
      const bootedBefore = '2026-01-04T00:10:00Z';
      const site = await reach('Draining', { onlyIf: 'BootedBefore', bootedBefore });
      site.stop();
      await site.passWithoutOperator(3 * 24 * 60);
      await site.pass(10);
      expect(site.away()).to.have.lengthOf(1);
      site.control.reboot('pve1');
      await site.pass(20);
      site.resume();
      await site.expectReturn();
    });

    it('return although one of them was stopped while it was away @search', async () => {
      const site = await reach('Settling');
      site.control.actAsUser(100, 'shutdown');
      await site.expectReturn();
    });

    it('return to a home that they fill above relieveAbove', async () => {
      const guests = [100, 101, 102, 103].map((vmid) => using(vmid, 7, TERRAFORM));
      const site = await reach('Draining', {}, guests);
      expect(JSON.stringify(site.maintenance().preview?.notes)).not.to.include('not return');
      await site.expectReturn();
      expect(site.memory()[0]).to.be.above(92);
    });

    it('return before the other guests @search', async () => {
      const guests = [using(100, 7), using(101, 7), using(102, 7), using(103, 7, TERRAFORM)];
      const site = await reach('Settling', {}, guests);
      await site.complete();
      expect(site.migrations.find(({ target }) => target === 'pve1')?.vmid).to.equal(103);
    });

    it('return although the first attempt has failed', async () => {
      const site = await reach('Settling');
      site.control.failNextMigration(100, 'migration aborted');
      await site.until(() => site.condition('Ready')?.message.includes('The next attempt is at') === true);
      await site.expectReturn();
    });

    it('stay away once the second attempt has failed too @search', async () => {
      const site = await reach('Settling');
      site.control.failNextMigration(100, 'migration aborted');
      await site.until(() => site.maintenance().history?.[0]?.outcome === 'Failed');
      site.control.failNextMigration(100, 'migration aborted');
      await site.complete();
      expect(
        site.migrations.filter(({ vmid, target }) => vmid === 100 && target === 'pve1'),
      ).to.have.lengthOf(2);
      expect(site.condition('Complete')?.message).to.include('Guests that have not returned: 100 vm-100');
    });

    it('return to a home that was filled during a stop, and displace no guest that has to stay', async () => {
      const newcomers = [
        using(200, 9, { node: 'pve2', tags: ['pve-cslb-stay'] }),
        using(300, 10, { node: 'pve3' }),
        using(301, 2, { node: 'pve3' }),
      ];
      const site = await reach('Settling', {}, [using(100, 14, TERRAFORM), ...newcomers]);
      site.stop();
      await site.pass(10);
      for (const { vmid } of newcomers) site.control.moveGuest(vmid, 'pve1');
      await site.pass(10);
      site.resume();
      await site.complete();
      expect(site.away()).to.deep.equal([300]);
    });

    it('do not leave a home that could not take them back, until their tie is ignored', async () => {
      const site = await reach('Waiting', {}, MERGED_VMS, MERGING_NODES);
      await site.pass(10);
      expect(site.migrations).to.deep.equal([]);
      expect(site.condition('Stalled')?.message).to.include('`migration.ignoreTies: [OtherTool]`');
      expect(site.maintenance().preview?.notes[0]?.message).to.match(
        /^The ties of 100 vm-100, .+ need consent, because 10\d vm-10\d could not return after the reboot/,
      );
      site.change({ migration: { ignoreTies: ['OtherTool'] } });
      await site.complete();
    });
  });
}

describe('the return to a node that starts no guest since its reboot', function () {
  this.timeout(180_000);
  const openSite = maintainedSites();

  it('fails with the VM that copies least, and leaves every container running elsewhere', async () => {
    const containers = [container(101, 'pve1', 2), container(102, 'pve1', 2)];
    const site = await openSite([vm(100, 'pve1', 2, ON_ZFS), ...containers, vm(103, 'pve1', 16)]);
    site.maintain(REBOOT);
    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Settling');
    site.proxmox.control.failStarts('pve1');
    await site.until(() => site.condition('Stalled') !== undefined);
    const returns = site.migrations.filter(({ target }) => target === 'pve1');
    expect(returns.map(({ vmid }) => vmid)).to.deep.equal([103]);
    expect(site.condition('Stalled')?.reason).to.equal('NodeDegraded');
    const states = [...site.proxmox.cluster.guests.values()].map(({ status }) => status);
    expect(states).to.deep.equal(['running', 'running', 'running', 'running']);
  });
});

describe('a reboot that has stood still for days', function () {
  this.timeout(180_000);
  const openSite = maintainedSites();

  it('brings home the guests of its half-drained node, except one that a user has moved on @search', async () => {
    const site = await openSite([100, 101, 102].map((vmid) => vm(vmid, 'pve1', 4)));
    site.maintain(REBOOT);
    await site.until(() => site.migrations.length === 2);
    site.change({ suspend: true });
    await site.pass(5);
    const [first, second] = site.migrations;
    const chosenNode = second?.target === 'pve2' ? 'pve3' : 'pve2';
    site.proxmox.control.moveGuest(second?.vmid ?? 0, chosenNode);
    await site.passWithoutOperator(WEEK_MINUTES);
    await site.pass(1);
    site.change({ suspend: false });
    await site.complete();
    expect([first, second].map((each) => site.nodeOf(each?.vmid ?? 0))).to.deep.equal(['pve1', chosenNode]);
  });
});

describe('`cslb reboot --yes` for tied guests that could not return', function () {
  this.timeout(180_000);
  const openLab = patchNightLabs();

  it('starts nothing without the consent that a drain needs', async () => {
    const { cslb, reboots } = await openLab(ordinaryCluster(MERGED_VMS, MERGING_NODES));
    const refused = await cslb('reboot pve1 --yes');
    expect([refused.code, reboots()], refused.text).to.deep.equal([2, []]);
    expect(refused.text).to.include('--ignore-tie OtherTool');
    const accepted = await cslb('reboot pve1 --yes --ignore-tie OtherTool');
    expect([accepted.code, reboots()], accepted.text).to.deep.equal([0, ['pve1']]);
  });
});
