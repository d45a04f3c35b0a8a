// @extended: It reboots simulated nodes.
import { expect } from 'chai';
import { startBackup } from '../../../simulator/guests/backup.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { fullestInPreview, MIGRATE, withHomes } from '../../support/maintenance/ha-lab.ts';
import { BLOCKED, NODES, openLab, RANKED, using } from '../../support/maintenance/ha-sites.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** HA sends VM 100 to pve2, where it fits once guest 201 has moved to pve3. */
function guestsWith(make: typeof vm) {
  return [
    using(vm, 100, 'pve1', 11, HA),
    using(vm, 200, 'pve2', 14, HA),
    using(make, 201, 'pve2', 5),
    using(vm, 300, 'pve3', 8, HA),
  ];
}

const GUESTS = guestsWith(vm);
const MEMORY_LIMIT = 0.92;
const FAILURE = { exitStatus: 'migration aborted', reason: 'broken pipe' };
const MAKES_ROOM = 'it is on pve2, and moves to make room there for the guests that HA moves.';

describe("cslb reboot if another guest has to leave HA's target", () => {
  for (const version of ['8.4', '9.1', '9.2'] as const)
    it(`moves that guest first on ${version}, says why, and brings it back with --return${searchUnless(version !== '9.1')}`, async () => {
      const lab = await openLab(GUESTS, { ...RANKED, version }, MIGRATE);
      const { code, text } = await lab.cslb('reboot pve1 --return');
      expect(code, text).to.equal(0);
      expect(text).to.include(`201 vm-201: ${MAKES_ROOM}`).and.not.include('will probably not return');
      expect(lab.migrations()[0]).to.include({ vmid: 201, target: 'pve3' });
      expect(lab.peakMemory()).to.be.below(MEMORY_LIMIT).and.closeTo(fullestInPreview(text), 0.02);
      expect(lab.displaced()).to.deep.equal([]);
    });

  it('brings that guest back even if HA takes long to return its own', async () => {
    const lab = await openLab(GUESTS, RANKED, { ...MIGRATE, migrationBandwidth: '20Mi' });
    const { code, text } = await lab.cslb('reboot pve1 --return');
    expect(code, text).to.equal(0);
    expect(lab.displaced()).to.deep.equal([]);
  });

  it('is blocked, and starts nothing, if that guest has a stale lock', async () => {
    const guests = GUESTS.map((guest) =>
      guest.vmid === 201 ? { ...guest, lock: 'backup' as const } : guest,
    );
    const lab = await openLab(guests, RANKED, MIGRATE);
    const { code, text } = await lab.cslb('reboot --dry-run');
    expect(code, text).to.equal(BLOCKED);
    expect(text).to.include('--failback 0');
  });

  it('leaves that guest on its new node with --no-return', async () => {
    const lab = await openLab(GUESTS, RANKED, MIGRATE);
    const { code, text } = await lab.cslb('reboot pve1 --no-return');
    expect(code, text).to.equal(0);
    expect(lab.displaced()).to.deep.equal([201]);
  });

  for (const words of ['reboot', 'reboot --no-return'])
    it(`keeps the memory limit through every turn of ${words}${searchUnless(words === 'reboot')}`, async () => {
      const lab = await openLab(GUESTS, RANKED, MIGRATE);
      const { code, text } = await lab.cslb(words);
      expect(code, text).to.equal(0);
      expect(lab.peakMemory()).to.be.below(MEMORY_LIMIT).and.closeTo(fullestInPreview(text), 0.02);
      if (words === 'reboot') expect(lab.displaced()).to.deep.equal([]);
    });

  it('completes if the migration that makes room fails once', async () => {
    const lab = await openLab(GUESTS, RANKED, MIGRATE);
    lab.cluster.injectedFailures.set(201, FAILURE);
    const { code, text } = await lab.cslb('reboot pve1');
    expect(code, text).to.equal(0);
    expect(lab.migrations().filter(({ vmid, source }) => vmid === 201 && source === 'pve2')).to.have.lengthOf(
      2,
    );
    expect(lab.peakMemory()).to.be.below(MEMORY_LIMIT);
  });

  it('restarts a container for that only with permission, and names it', async () => {
    const lab = await openLab(guestsWith(container), RANKED, MIGRATE);
    expect((await lab.cslb('reboot pve1')).code).to.equal(BLOCKED);
    expect(lab.migrations()).to.deep.equal([]);
    const { code, text } = await lab.cslb('reboot pve1 --restart-containers');
    expect(code, text).to.equal(0);
    expect(text).to.include('restart 201 ct-201').and.include(`201 ct-201: ${MAKES_ROOM}`);
  });

  it('moves no other guest for cslb drain, in which HA moves nothing', async () => {
    const lab = await openLab(GUESTS, RANKED, MIGRATE);
    const { code, text } = await lab.cslb('drain pve1');
    expect(code).to.equal(BLOCKED);
    expect(text).not.to.include('vm-201');
    expect(lab.migrations()).to.deep.equal([]);
  });
});

describe("a NodeMaintenance for which another guest has to leave HA's target", function () {
  this.timeout(120_000);
  const openSite = maintainedSites();

  async function startReboot(spec: object = {}, changes: Partial<ScenarioDocument> = {}) {
    const site = await openSite(GUESTS, {
      nodes: NODES,
      ...withHomes(GUESTS, RANKED),
      ...MIGRATE,
      ...changes,
    });
    const ready = site.maintain({ action: 'Reboot', nodes: ['pve1'], onlyIf: 'Always', ...spec });
    const state = () => site.maintenance().nodes?.[0]?.state;
    /** Lets time pass until the test holds. The maintenance must never stall, overfill a node, or be drained too early. */
    const watchUntil = (isReached: () => boolean) =>
      site.until(() => {
        expect(findCondition(site.maintenance().conditions, 'Stalled')?.status, ready()).not.to.equal('True');
        expect(Math.max(...site.memory())).to.be.below(100 * MEMORY_LIMIT);
        if (state() === 'Drained') expect(site.nodeOf(201)).to.equal('pve3');
        return isReached();
      });
    const isComplete = () => site.condition('Complete')?.status === 'True';
    return { ...site, ready, state, watchUntil, isComplete };
  }

  it('waits without a stall if that migration fails once, and names the guest', async () => {
    const site = await startReboot();
    site.proxmox.cluster.injectedFailures.set(201, FAILURE);
    await site.watchUntil(() => site.ready()?.includes('201 vm-201 may make room later') === true);
    expect(site.state()).to.equal('Draining');
    site.restart();
    await site.watchUntil(site.isComplete);
    expect(site.migrations.filter(({ vmid, source }) => vmid === 201 && source === 'pve2')).to.have.lengthOf(
      2,
    );
    expect(site.maintenance().history?.find(({ source }) => source === 'pve2')?.purpose).to.equal(
      'Makes room on pve2 for the guests that HA moves.',
    );
  });

  it('moves that guest once, and back, if the operator restarts in every state and during that migration', async () => {
    const site = await startReboot({ afterwards: 'Return' }, { migrationBandwidth: '50Mi' });
    while (!site.isComplete()) {
      const [state, count] = [site.state(), site.migrations.length];
      await site.watchUntil(
        () => site.isComplete() || site.state() !== state || site.migrations.length > count,
      );
      site.restart();
    }
    const targets = site.migrations.filter(({ vmid }) => vmid === 201).map(({ target }) => target);
    expect(targets).to.deep.equal(['pve3', 'pve2']);
    expect(site.nodeOf(100)).to.equal('pve1');
  });

  it('moves that guest only once the window opens', async () => {
    const site = await startReboot({ windows: [{ schedule: '0 1 * * *', duration: '4h', timeZone: 'UTC' }] });
    await site.watchUntil(() => site.migrations.length > 0);
    expect(site.migrations[0]?.time).to.be.at.least(Date.UTC(2026, 0, 4, 1));
    await site.watchUntil(site.isComplete);
  });

  it("moves that guest only after a backup job that HA's guest could miss", async () => {
    const site = await startReboot({}, { backupJobs: [{ id: 'nightly', schedule: '00:30', guests: [100] }] });
    await site.watchUntil(() => site.migrations.length > 0);
    expect(site.migrations[0]?.time).to.be.above(Date.UTC(2026, 0, 4, 0, 30));
    await site.watchUntil(site.isComplete);
  });

  it('names the ways out while that guest is being backed up before the turn, and goes on by itself afterwards', async () => {
    const site = await startReboot();
    const { cluster } = site.proxmox;
    const node = cluster.nodes.get('pve2') ?? expect.fail('pve2 is missing');
    const guests = [...cluster.guestsOn('pve2')].filter(({ vmid }) => vmid === 201);
    startBackup(cluster, { node, guests, mode: 'snapshot', durationMs: 600_000 }, '');
    await site.until(() => site.ready()?.includes('--failback 0') === true);
    expect(site.migrations).to.deep.equal([]);
    await site.until(site.isComplete);
    expect(site.migrations[0]).to.include({ vmid: 201, target: 'pve3' });
  });
});

describe("cslb reboot if HA's busy guest would use all CPUs of its target for a few minutes", () => {
  const busy = (cpus: number, cpu: number, gibibytes: number) => ({
    cpus,
    demand: { cpu, memory: `${gibibytes}Gi` },
  });
  const onDisk = (size: string) => ({ disks: [{ storage: 'zfs', size }] });

  for (const version of ['8.4', '9.2'] as const)
    for (const [title, make, size] of [
      ['copies no large disk', vm, '800Gi'],
      ['restarts no container', container, '8Gi'],
    ] as const)
      it(`${title} of that target on ${version}${searchUnless(version === '9.2')}`, async () => {
        const guests = [
          vm(100, 'pve1', 10, { ...HA, ...busy(5, 4.5, 10) }),
          using(vm, 101, 'pve1', 7, onDisk('16Gi')),
          ...[200, 201, 202].map((vmid) => make(vmid, 'pve2', 4, { ...busy(2, 1.2, 4), ...onDisk(size) })),
          using(vm, 300, 'pve3', 16),
        ];
        const lab = await openLab(
          guests,
          { ...RANKED, version },
          { ...MIGRATE, migrationBandwidth: '110Mi' },
        );
        const { code, text } = await lab.cslb('reboot pve1 --return --copy-local-disks --restart-containers');
        expect(code, text).to.equal(0);
        expect(lab.migrations().filter(({ vmid }) => vmid >= 200)).to.deep.equal([]);
        expect(lab.peakMemory()).to.be.below(MEMORY_LIMIT);
      });
});
