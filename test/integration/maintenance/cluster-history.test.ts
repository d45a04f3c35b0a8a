// @extended: It is slow.
import { expect } from 'chai';
import type { StoredCluster, StoredPolicy } from '../../../src/resources/kinds.ts';
import { historySites } from '../../support/maintenance/history-site.ts';
import { HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const RESIDENTS = [vm(100, 'pve1', 8), vm(200, 'pve2', 16)];
const ONE_GUEST = [...RESIDENTS, vm(300, 'pve3', 4)];
const SKEWED = [100, 101, 102, 103].map((vmid) => vm(vmid, 'pve1', 12));
const DRAIN = { action: 'Drain', nodes: ['pve3'] };
const RETURN = { action: 'Return', nodes: ['pve3'] };
const REBOOT = { action: 'Reboot', nodes: ['pve3'], onlyIf: 'Always' };
const guestsOfPve3 = (count: number, more = {}) =>
  Array.from({ length: count }, (_, index) => vm(300 + index, 'pve3', 1, more));

describe("a PveCluster's history", function () {
  this.timeout(120_000);
  const openSite = historySites();

  it('outlives a drain and a restart, so that history, why and undo know its migration', async () => {
    const site = await openSite(ONE_GUEST);
    await site.complete('repair', DRAIN);
    site.removeMaintenance('repair');
    await site.pass(1);
    site.restart();
    await site.pass(1);

    expect(site.recorded()).to.deep.equal(['300 pve3>pve1 Succeeded repair']);
    expect((await site.command('history --since 1d')).match(/qemu\/300/g)).to.have.lengthOf(1);
    expect(await site.command('why 300')).to.include('repair');
    expect(await site.command('undo 300')).to.include('qm migrate 300 pve3');
    expect(site.status().history ?? []).to.deep.equal([]);
    expect(site.status().totals).to.deep.equal({ succeeded: 0, failed: 0 });
  });

  it('lists the migrations of a drain and its return once, before and after their deletion', async () => {
    const site = await openSite(ONE_GUEST);
    await site.complete('repair', DRAIN);
    await site.complete('repair', RETURN);
    expect((await site.command('history')).match(/qemu\/300/g)).to.have.lengthOf(2);
    site.removeMaintenance('repair');
    site.api.remove('BalancePolicy', 'lab/soak');
    await site.pass(1);

    expect((await site.command('history')).match(/qemu\/300/g)).to.have.lengthOf(2);
    const { clusters } = JSON.parse(await site.command('history --output json'));
    expect(clusters[0].history).to.deep.equal(site.clusterStatus().history);
  });

  it('lets history total a period, with the imbalance around a run, and say that the record is shorter', async () => {
    const site = await openSite(SKEWED, {});
    await site.pass(60);
    const { history, totals } = JSON.parse(await site.command('history --since 7d --output json'))
      .clusters[0];
    expect(totals).to.include({ migrations: site.migrations.length, failures: 0 });
    const { before, after } = history.at(-1).imbalance;
    expect(Number.parseFloat(after)).to.be.below(Number.parseFloat(before));
    expect(await site.command('history --since 7d'))
      .to.include(`The imbalance was ${before} before this run, and ${after} after it.`)
      .and.match(/record is shorter.*\nTotal: /s);
  });

  it("has a policy's migrations even with a historyLimit of 0, and history then warns of no gap", async () => {
    const site = await openSite(SKEWED, { historyLimit: 0 });
    await site.pass(30);
    expect(site.recorded()).to.have.lengthOf(site.migrations.length).and.not.be.empty;
    expect(await site.command('history'))
      .to.include('qemu/10')
      .and.not.include('no longer');
  });

  for (const [kind, more] of [
    ['a VM', {}],
    ['an HA guest', HA],
  ] as const)
    for (const downMinutes of [undefined, 0.1, 180]) {
      const situation = downMinutes ? `while the operator is down for ${downMinutes} minutes` : 'meanwhile';
      it(`has the migration of ${kind} whose drain is deleted ${situation}${searchUnless((more === HA) === (downMinutes === 0.1))}`, async () => {
        const site = await openSite([...RESIDENTS, vm(300, 'pve3', 4, more), vm(301, 'pve3', 4)], undefined);
        site.maintain('repair', { ...DRAIN, migration: { concurrency: { total: 1 } } });
        await site.until(() => site.requestedTasks().some(({ id }) => id === '300'));
        if (downMinutes) site.kill();
        site.api.remove('NodeMaintenance', 'lab/repair');
        await site.pass(downMinutes ?? 0);
        if (downMinutes) site.restart();
        await site.pass(5);

        const { history = [], runs } = site.clusterStatus();
        expect(history.map(({ upid }) => upid)).to.have.members(
          site.requestedTasks().map(({ upid }) => upid),
        );
        expect(site.recorded().at(-1)).to.match(/^300 pve3>pve\d Succeeded repair$/);
        expect(runs).to.equal(undefined);
      });
    }

  it('has the failure of a migration whose policy is deleted while the operator is down', async () => {
    const site = await openSite(SKEWED, { migration: { concurrency: { total: 1 } } });
    site.proxmox.control.failNextMigration('AnyGuest', 'migration aborted', 'the link broke');
    await site.until(() => site.migrations.length > 0);
    site.kill();
    site.api.remove('BalancePolicy', 'lab/soak');
    await site.pass(10);
    site.restart();
    await site.pass(1);

    const [entry, ...others] = site.clusterStatus().history ?? [];
    expect(entry).to.deep.include({ outcome: 'Failed', owner: { kind: 'BalancePolicy', name: 'soak' } });
    expect(entry?.message).to.include('the link broke');
    expect(others).to.deep.equal([]);
  });

  it("leaves out a user's migration of a guest that a deleted drain had only planned", async () => {
    const site = await openSite([...ONE_GUEST, vm(301, 'pve3', 4)]);
    site.maintain('repair', { ...DRAIN, migration: { concurrency: { total: 1 } } });
    await site.until(() => site.migrations.length > 0);
    site.kill();
    site.api.remove('NodeMaintenance', 'lab/repair');
    await site.pass(3);
    site.proxmox.control.migrateAll('pve3', 'pve2');
    await site.pass(3);
    site.restart();
    await site.pass(2);
    expect([site.migrations.length, site.recorded().length]).to.deep.equal([2, 1]);
  });

  it('names the deleted drain as the owner of a migration that a new policy adopts', async () => {
    const site = await openSite(ONE_GUEST, { tolerance: '90%' }, { migrationBandwidth: '20Mi' });
    site.maintain('repair', DRAIN);
    await site.until(() => site.migrations.length > 0);
    site.kill();
    site.api.remove('NodeMaintenance', 'lab/repair');
    for (const policy of site.api.all<StoredPolicy>('BalancePolicy'))
      site.api.put({ ...policy, metadata: { ...policy.metadata, uid: 'new' }, status: {} });
    site.restart();
    await site.pass(5);

    expect(site.status().history).to.have.lengthOf(1);
    expect(site.recorded()).to.deep.equal(['300 pve3>pve1 Succeeded repair']);
    expect((await site.command('history')).match(/qemu\/300/g)).to.have.lengthOf(1);
  });

  it('shows a migration as failed once its guest is found harmed, although the drain is gone', async () => {
    const site = await openSite(ONE_GUEST);
    site.proxmox.control.addHarm({ effect: 'crash', after: '5m' });
    await site.complete('repair', DRAIN);
    site.removeMaintenance('repair');
    await site.pass(8);
    expect(site.recorded()).to.deep.equal(['300 pve3>pve1 Failed repair']);
  });

  it('takes over the histories of a release that kept none in the PveCluster', async () => {
    const site = await openSite(ONE_GUEST);
    await site.complete('repair', DRAIN);
    site.kill();
    const { history: _, ...status } = site.clusterStatus();
    for (const cluster of site.api.all<StoredCluster>('PveCluster')) site.api.put({ ...cluster, status });
    site.restart();
    await site.pass(1);
    site.api.remove('NodeMaintenance', 'lab/repair');
    expect(site.recorded()).to.deep.equal(['300 pve3>pve1 Succeeded repair']);
  });

  it('has nothing of another namespace that uses the same Proxmox cluster', async () => {
    const site = await openSite(ONE_GUEST);
    for (const kind of ['Secret', 'ConfigMap', 'PveCluster', 'BalancePolicy'])
      for (const {
        metadata: { uid: _, ...metadata },
        ...object
      } of site.api.all(kind))
        site.api.put({ ...object, metadata: { ...metadata, namespace: 'other' } });
    await site.complete('repair', DRAIN);
    await site.pass(2);

    const { status } = site.api.read<StoredCluster>('PveCluster', 'other/soak') ?? {};
    expect(status?.identity).to.equal(site.clusterStatus().identity);
    expect(status).to.not.have.any.keys('history', 'runs');
    expect(
      JSON.stringify(site.api.read<StoredPolicy>('BalancePolicy', 'other/soak')?.status?.history ?? []),
    ).to.equal('[]');
    expect(site.recorded()).to.have.lengthOf(1);
  });

  it('keeps a reboot after its maintenance is deleted, and history lists it', async () => {
    const site = await openSite(ONE_GUEST);
    await site.complete('kernel', { ...REBOOT, afterwards: 'Return' });
    site.removeMaintenance('kernel');
    await site.pass(1);

    expect(site.clusterStatus().reboots).to.have.lengthOf(1);
    expect(site.clusterStatus().reboots?.[0]).to.include({
      node: 'pve3',
      maintenance: 'kernel',
      outcome: 'Succeeded',
    });
    expect(await site.command('history')).to.match(/ pve3 .*Succeeded .*kernel/);
  });

  it('keeps the reboot of a node that does not come back as failed', async () => {
    const site = await openSite(ONE_GUEST);
    site.proxmox.control.failBoot('pve3');
    site.maintain('kernel', REBOOT);
    await site.pass(45);
    expect(site.clusterStatus().reboots?.map(({ outcome }) => outcome)).to.deep.equal(['Failed']);
  });

  // The numbers of writes are those of the last release without this history.
  for (const [guests, count, more, writesBefore] of [
    ['one VM', 1, {}, 23],
    ['twelve VMs', 12, {}, 100],
    ['three HA guests', 3, HA, 41],
    ['twelve stopped VMs', 12, { status: 'stopped' }, 62],
  ] as const)
    it(`adds at most a tenth to the ${writesBefore} status writes of a drain of ${guests}${searchUnless(count < 12)}`, async () => {
      const site = await openSite([...RESIDENTS, ...guestsOfPve3(count, more)], undefined, {
        migrationBandwidth: '1000Mi',
      });
      await site.pass(2);
      site.api.calls.length = 0;
      await site.complete('repair', DRAIN);
      const writes = site.api.calls.filter(({ call }) => call === 'applyStatus');
      expect(writes.length).to.be.at.most(1.1 * writesBefore);
      expect(site.recorded()).to.have.lengthOf(count);
    });
});
