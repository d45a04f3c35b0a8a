// @extended: It runs the whole operator.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { interruptCorosyncAtStart } from '../../support/maintenance/quorum-faults.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const OUTAGE_MS = 30_000;
const RESTARTS = { migration: { containers: 'Restart' } };

const guestsOn = (node: string, count: number, kind = vm, more: Partial<GuestDocument> = {}) =>
  Array.from({ length: count }, (_, at) =>
    kind(100 + at, node, 8, { demand: { cpu: 0.1, memory: '7600Mi' }, uptime: '240h', ...more }),
  );

const KINDS = { 'a VM': [vm, {}], 'a VM under HA': [vm, HA], 'a container': [container, {}] } as const;

describe('a quorum that is lost before a migration locks its guest', () => {
  const openSite = maintainedSites();

  async function offered(guests = guestsOn('pve1', 6)) {
    const site = await openSite(guests, { migrationBandwidth: '280Mi' });
    site.operate({ mode: 'Approve', ...RESTARTS });
    await site.pass(6);
    const { id = '', migrations: planned = [] } = site.status().plan ?? {};
    expect(planned, site.ready()).to.have.length.above(2);
    return { ...site, planned, approve: () => site.annotate({ 'pve-cslb.io/approve': id }) };
  }

  for (const [name, [kind, more]] of Object.entries(KINDS)) {
    for (const outageMs of [OUTAGE_MS, 100_000]) {
      it(`costs an approved plan no migration of ${name} after ${outageMs / 1_000} s, and blames nobody${searchUnless((name === 'a VM') === (outageMs === OUTAGE_MS))}`, async () => {
        const site = await offered(guestsOn('pve1', 6, kind, more));
        interruptCorosyncAtStart(site, outageMs);
        site.approve();
        await site.until(() => site.status().history !== undefined);
        const { history = [], cooldowns = [], failingTargets = [] } = site.status();
        expect(history[0]?.outcome).to.equal('NotStarted');
        expect(history[0]?.message).to.include('quorum').and.not.include('Permission denied');
        expect([...cooldowns, ...failingTargets]).to.deep.equal([]);

        await site.pass(20);
        expect(
          site.planned.map(({ vmid }) => site.nodeOf(vmid)),
          site.ready(),
        ).to.deep.equal(site.planned.map(({ target }) => target));
        expect([...site.proxmox.cluster.guests.values()].map(({ status }) => status)).to.not.include(
          'stopped',
        );
        expect(site.warnings('GuestHarmed')).to.deep.equal([]);
      });
    }

    it(`costs ${name} no return after a reboot${searchUnless(name === 'a VM under HA')}`, async () => {
      const site = await openSite(guestsOn('pve3', 3, kind, more), { migrationBandwidth: '280Mi' });
      site.maintain({ nodes: ['pve3'], onlyIf: 'Always', afterwards: 'Return', ...RESTARTS });
      await site.until(() => site.maintenance().nodes?.[0]?.state === 'Rebooting');
      interruptCorosyncAtStart(site, OUTAGE_MS);
      await site.complete();
      expect(site.maintenance().history?.map(({ outcome }) => outcome)).to.include('NotStarted');
      const atHome = [...site.proxmox.cluster.guestsOn('pve3')];
      expect(
        atHome.map(({ status }) => status),
        site.condition('Complete')?.message,
      ).to.deep.equal(['running', 'running', 'running']);
    });
  }

  it('costs an approved plan no migration that Proxmox refuses for the lack of a quorum', async () => {
    const site = await offered();
    const { transport, control } = site.proxmox;
    const { send } = transport;
    transport.send = (request, signal) => {
      if (request.method === 'POST' && site.status().history === undefined) control.setQuorate(false);
      return send(request, signal);
    };
    site.approve();
    await site.until(() => site.status().history !== undefined);
    control.setQuorate(undefined);
    await site.pass(20);
    expect(site.status().history?.at(-1)?.outcome).to.equal('NotStarted');
    expect(site.planned.map(({ vmid }) => site.nodeOf(vmid))).to.deep.equal(
      site.planned.map(({ target }) => target),
    );
  });

  it('backs off if every migration costs the quorum', async () => {
    const site = await openSite(guestsOn('pve1', 6));
    interruptCorosyncAtStart(site, OUTAGE_MS, Number.POSITIVE_INFINITY);
    site.operate();
    await site.pass(60);
    const inFirstHour = site.migrations.length;
    await site.pass(60);
    expect(inFirstHour).to.be.within(3, 10);
    expect(site.migrations.length - inFirstHour).to.be.below(4);
    expect(site.status().history?.[0]).to.include({ outcome: 'Failed' });
    expect(site.status().history?.[0]?.message).to.include('quorum');
  });

  it('counts a permission error on a storage as a failure, and not as a lost quorum', async () => {
    const site = await offered();
    const reason = "unable to open file '/mnt/pve/nas/images/100.tmp' - Permission denied";
    for (const { vmid } of site.planned)
      site.proxmox.control.failNextMigration(vmid, 'migration aborted', reason);
    site.approve();
    await site.until(() => site.status().history !== undefined);
    expect(site.status().history?.[0]).to.include({ outcome: 'Failed', message: `${reason}.` });
  });
});

describe('a VM that is left paused by its live migration', () => {
  const openSite = maintainedSites();

  for (const [name, more] of Object.entries({ 'a VM': {}, 'a VM under HA': HA })) {
    it(`gets the advice to end the target's copy first, if ${name} loses the quorum at its handover`, async () => {
      const site = await openSite(guestsOn('pve1', 6, vm, more), { migrationBandwidth: '110Mi' });
      const { cluster, control } = site.proxmox;
      site.operate();
      await site.until(() =>
        [...cluster.arrivals.values()].some((each) => each.arrivedBytes() > 0.8 * each.totalBytes),
      );
      control.interruptCorosync(OUTAGE_MS);
      await site.pass(4);

      const { vmid, status, staleProcessOn } =
        [...cluster.guests.values()].find((guest) => guest.lock) ?? expect.fail();
      expect(status).to.equal('postmigrate');
      const commands = [...(site.ready() ?? '').matchAll(/`(qm [^`]+)` on (\w+)/g)].map(
        ([, line, node]) => `${node}: ${line}`,
      );
      expect(commands, site.ready()).to.deep.equal([
        `${staleProcessOn}: qm stop ${vmid} --skiplock --migratedfrom pve1`,
        `pve1: qm unlock ${vmid} && qm resume ${vmid}`,
      ]);
      expect(site.ready()).to.include('To go on anyway');
      const [entry] = site.status().history ?? [];
      expect(entry).to.include({ vmid, outcome: 'Failed' }).and.not.have.property('downtime');
      expect(entry?.message).to.include('quorum');
      expect(site.status().failingTargets ?? []).to.deep.equal([]);
    });
  }

  it('gets no advice to stop it if it is paused on its target', async () => {
    const site = await openSite(guestsOn('pve1', 6));
    for (const vmid of site.proxmox.cluster.guests.keys())
      site.proxmox.control.failNextMigration(vmid, 'migration problems', 'timeout', 'paused');
    site.operate();
    await site.until(() => site.ready()?.includes('qm resume') === true);
    expect(site.ready()).to.not.include('qm stop');
    expect(site.status().history?.at(-1)).to.include({ outcome: 'Failed' }).and.not.have.property('downtime');
  });
});
