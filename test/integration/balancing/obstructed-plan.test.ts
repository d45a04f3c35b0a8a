// @extended: It runs the whole operator.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { API_VERSION } from '../../../src/api/resource.ts';
import { type Fault, PASSING_FAULTS } from '../../support/maintenance/disturbances.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const GIB = 2 ** 30;
const using = (vmid: number, node: string, gib: number, sizeGib = gib) =>
  vm(vmid, node, sizeGib, { demand: { cpu: 0.2, memory: `${gib}Gi` }, uptime: '240h' });
const GUESTS = [
  ...[100, 101, 102, 103, 104, 105].map((vmid) => using(vmid, 'pve1', 8)),
  using(200, 'pve2', 1, 60),
  using(300, 'pve3', 1, 60),
];

const spike: Fault = ({ proxmox: { control } }) => {
  for (const vmid of [200, 300]) control.setDemand(vmid, { memory: 59 * GIB });
  return () => {
    for (const vmid of [200, 300]) control.setGuestStatus(vmid, 'stopped');
  };
};
const FAULTS = { ...PASSING_FAULTS, 'the memory of the targets spikes': spike };

describe('an approved plan that meets an obstacle', () => {
  const openSite = maintainedSites();

  async function offered(spec: object = {}) {
    const site = await openSite(GUESTS, { migrationBandwidth: '280Mi' });
    site.operate({ mode: 'Approve', placement: { overcommit: { memory: 'Unlimited' } }, ...spec });
    await site.pass(6);
    const { id = '', migrations: planned = [] } = site.status().plan ?? {};
    const [first = expect.fail(site.ready())] = planned;
    expect(planned).to.have.length.above(2);
    const events = (reason: string) =>
      site.api
        .all<never>('Event')
        .flatMap(({ reason: found, note }) => (found === reason ? String(note) : []));
    return {
      ...site,
      first,
      planned: planned.map(({ vmid }) => vmid),
      moved: () => site.migrations.map(({ vmid }) => vmid).sort(),
      approve: () => site.annotate({ 'pve-cslb.io/approve': id }),
      dropped: () => events('MigrationsDropped'),
      discarded: () => events('ApprovalDiscarded'),
    };
  }

  /** Returns a site whose plan has started its first migration. */
  async function running(spec: object = {}) {
    const site = await offered(spec);
    site.approve();
    await site.until(() => site.migrations.length > 0);
    return site;
  }

  // In CI, the faults take turns with the two moments.
  for (const [turn, [name, fault]] of Object.entries(FAULTS).entries()) {
    it(`makes all migrations if ${name} for 100 seconds of its run${searchUnless(turn % 2 === 1)}`, async () => {
      const site = await running();
      const end = fault(site, site.first);
      await site.pass(100 / 60);
      end();
      await site.pass(12);
      expect(site.dropped()).to.deep.equal([]);
      expect(site.moved()).to.deep.equal(site.planned.toSorted());
    });

    it(`makes all migrations if ${name} when it is approved${searchUnless(turn % 2 === 0)}`, async () => {
      const site = await offered();
      const end = fault(site, site.first);
      await site.pass(1);
      site.approve();
      await site.pass(0.5);
      end();
      await site.pass(15);
      expect([...site.discarded(), ...site.dropped()]).to.deep.equal([]);
      expect(site.moved()).to.deep.equal(site.planned.toSorted());
    });
  }

  for (const [name, cause] of [
    ['the cluster has no quorum', 'quorum'],
    ['no endpoint can be reached', 'refused'],
    ['pvestatd hangs on two nodes', 'The load is known for only'],
    ["the source's other guests are locked", 'locked (snapshot)'],
  ] as const) {
    it(`says until when it waits if ${name}, and drops the rest after five minutes`, async () => {
      const site = await running();
      const end = FAULTS[name](site, site.first);
      await site.until(() => site.ready()?.includes('The plan waits until') === true);
      const [, deadline = ''] = /The plan waits until (\S+),/.exec(site.ready() ?? '') ?? [];
      expect(Date.parse(deadline) - site.clock.now()).to.be.within(290_000, 300_000);
      await site.pass(4);
      expect(site.ready()).to.include(cause).and.include(deadline);
      expect(site.dropped()).to.deep.equal([]);

      await site.pass(1.5);
      expect(site.dropped()).to.not.be.empty;
      expect(site.ready()).to.not.include('The plan waits');
      const made = site.moved();
      end();
      await site.pass(15);
      expect(site.moved()).to.deep.equal(made);
    });
  }

  it('sends no guest to a node whose drain was created during an outage', async () => {
    const site = await running();
    const end = FAULTS['the cluster has no quorum'](site);
    await site.pass(1);
    const earlier = site.migrations.length;
    site.addMaintenance({ action: 'Drain', nodes: ['pve3'] });
    await site.pass(1);
    end();
    await site.pass(8);
    expect(site.migrations.slice(earlier).map(({ target }) => target)).to.not.include('pve3');
    expect(site.dropped().join()).to.include('is new, and may need');
  });

  it('outlasts an outage of four minutes, and another one later in its run', async () => {
    const site = await running();
    for (const count of [2, 3]) {
      const end = FAULTS['no endpoint can be reached'](site);
      await site.pass(4);
      end();
      await site.until(() => site.migrations.length === count);
    }
    expect(site.dropped()).to.deep.equal([]);
  });

  for (const [change, spec] of [
    ['a suspension', { suspend: true }],
    ['a changed spec', { maxMigrations: 9 }],
  ] as const) {
    it(`is dropped at once by ${change} during an outage`, async () => {
      const site = await running();
      FAULTS['the cluster has no quorum'](site);
      await site.pass(1);
      site.edit(spec);
      await site.pass(0.25);
      expect(site.dropped()).to.have.lengthOf(1);
    });
  }

  for (const change of ['is deleted', 'is replaced', 'is moved by a user'] as const) {
    it(`drops a migration at once whose guest ${change}, and makes the others`, async () => {
      const site = await running();
      const { control } = site.proxmox;
      const [, vmid = 0] = site.planned;
      if (change === 'is deleted') control.removeGuest(vmid);
      else if (change === 'is replaced') control.renameGuest(vmid, 'another');
      else control.moveGuest(vmid, 'pve3');
      await site.pass(4);
      expect(site.dropped()).to.have.lengthOf(1);
      expect(site.moved()).to.deep.equal(site.planned.filter((each) => each !== vmid).sort());
    });
  }

  it('is replaced by the relief of a node whose memory stays full for five minutes', async () => {
    const site = await offered();
    spike(site, site.first);
    await site.pass(1);
    site.approve();
    await site.pass(4);
    expect(site.ready()).to.match(/The approved plan cannot start yet: .* It stays approved until \d{4}-/);
    await site.pass(2.5);
    expect(site.discarded()).to.have.lengthOf(1);
    expect(site.moved()).to.deep.equal([]);
  });

  it('does not wait in mode Automatic, which needs no approval for its next plan', async () => {
    const site = await openSite(GUESTS, { migrationBandwidth: '280Mi' });
    site.operate({ strategy: 'Optimize', placement: { overcommit: { memory: 'Unlimited' } } });
    await site.until(() => site.migrations.length > 0);
    FAULTS['the cluster has no quorum'](site);
    await site.pass(1.5);
    expect(site.ready()).to.include('quorum').and.not.include('The plan waits');
  });
});

describe('an approved plan of cslb balance that meets an obstacle', () => {
  const openLab = patchNightLabs();

  for (const [name, message] of [
    ['a lost quorum', 'shows more. The plan waits until'],
    ['a lock', 'locked (snapshot). The plan waits until'],
  ] as const) {
    it(`makes all migrations after ${name} of two minutes, and says why it waits`, async () => {
      const { cslb, cluster, control, clock, folder } = await openLab(ordinaryCluster(GUESTS.slice(0, 6)));
      const policy = join(folder, 'policy.json');
      const spec = { clusterRef: { name: 'lab' }, mode: 'Approve', strategy: 'Optimize' };
      writeFileSync(
        policy,
        JSON.stringify({ apiVersion: API_VERSION, kind: 'BalancePolicy', metadata: { name: 'lab' }, spec }),
      );
      const onPve1 = () => cluster.guests().filter(({ node }) => node === 'pve1');
      let since: number | undefined;
      const { code, text } = await cslb(['balance', '--policy', policy], {
        typed: ['y'],
        stopsWhen() {
          const isBetweenMigrations = cluster.tasks().every(({ exitStatus }) => exitStatus !== undefined);
          if (onPve1().length < 6 && isBetweenMigrations) since ??= clock.now();
          const isOn = since !== undefined && clock.now() - since < 120_000;
          if (name === 'a lost quorum') control.setQuorate(isOn ? false : undefined);
          else if (isOn) for (const { vmid } of onPve1()) control.lockGuest(vmid, 'snapshot');
          else if (since) for (const { vmid } of onPve1()) control.unlockGuest(vmid);
          return false;
        },
      });
      expect(code, text).to.equal(0);
      expect(text).to.include(message);
      expect(onPve1(), text).to.have.lengthOf(2);
    });
  }
});
