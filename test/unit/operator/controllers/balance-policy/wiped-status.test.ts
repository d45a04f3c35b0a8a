import { expect } from 'chai';
import { createGroupWorld, createHaWorld } from '../../../../support/policies/ha-worlds.ts';
import {
  expectConsistentRecord,
  history,
  inFlight,
  isBalanced,
} from '../../../../support/policies/policy-assertions.ts';
import type { PolicyWorld } from '../../../../support/policies/policy-world.ts';
import { createSerialPolicyWorld } from '../../../../support/policies/serial-policy-world.ts';
import { sampledMoments } from '../../../../support/properties/searches.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

describe('a policy whose status is wiped', () => {
  it('records every task exactly once, whenever the wipe happens @extended @sampled', async () => {
    for (const at of sampledMoments(0, 60_000, 1_700)) {
      const world = createSerialPolicyWorld({ migration: { concurrency: { total: 2, perNode: 1 } } });
      await world.run(at);
      const before = history(world).flatMap(({ upid }) => upid ?? []);
      world.wipeStatus();
      expect(await world.run(HOUR_MS, () => isBalanced(world)), `wiped at ${at}`).to.equal(true);
      expect(world.violations).to.deep.equal([]);
      const recorded = [...before, ...history(world).flatMap(({ upid }) => upid ?? [])].toSorted();
      expect(recorded, `wiped at ${at}`).to.deep.equal(
        world.proxmox.tasks.map(({ upid }) => upid).toSorted(),
      );
    }
  });

  for (const [part, change] of [
    ['emptied', (status) => ({ ...status, migrations: [], inFlight: 0 })],
    ['removed @extended', ({ migrations: _, ...status }) => status],
    ['partly emptied @extended', (status) => ({ ...status, migrations: status.migrations?.slice(1) ?? [] })],
  ] as readonly (readonly [string, Parameters<PolicyWorld['editStatus']>[1]])[]) {
    it(`restores its migrations at once if only status.migrations is ${part}`, async () => {
      for (let at = 1_000; at < 60_000; at += 4_300) {
        const world = createSerialPolicyWorld({ migration: { concurrency: { total: 2, perNode: 1 } } });
        await world.run(at);
        const before = inFlight(world);
        world.editStatus('lab', change);
        await world.run(0);
        const present = [...inFlight(world), ...history(world)].map(({ id }) => id);
        expect(present, `at ${at}`).to.include.members(before.map(({ id }) => id));
        expect(await world.run(HOUR_MS, () => isBalanced(world)), `at ${at}`).to.equal(true);
        expectConsistentRecord(world);
        expect(world.events.map(({ reason }) => reason)).to.not.include('MigrationAdopted');
      }
    });
  }

  it('adopts its running tasks even after the operator restarts', async () => {
    const world = createSerialPolicyWorld({ migration: { concurrency: { total: 2, perNode: 1 } } });
    await world.run(5_000);
    world.wipeStatus();
    world.restart();
    await world.run(5_000);
    expect(inFlight(world).map(({ vmid, state }) => [vmid, state])).to.deep.equal([
      [100, 'Running'],
      [200, 'Running'],
    ]);
    expect(world.events.filter(({ reason }) => reason === 'MigrationAdopted')).to.have.lengthOf(2);
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expectConsistentRecord(world);
  });

  it('reports ForeignMigrations if the target of its own task stays unknown', async () => {
    const world = createSerialPolicyWorld();
    world.proxmox.course(100, { milliseconds: 10 * MINUTE_MS });
    await world.run(5_000);
    for (const { upid } of world.proxmox.tasks) world.proxmox.withoutLog.add(upid);
    world.wipeStatus();
    // Restart, because the old process still has the migrations in memory.
    world.restart();
    await world.run(5 * MINUTE_MS);
    const ready = world.policy().status?.conditions?.find(({ type }) => type === 'Ready');
    expect(ready?.reason).to.equal('ForeignMigrations');
    expect(ready?.message).to.include('guest 100').and.to.include(world.proxmox.user);
    expect(world.proxmox.requests).to.have.lengthOf(1);
  });

  it("adopts one task at once although another task's target cannot be read yet", async () => {
    const world = createSerialPolicyWorld({ migration: { concurrency: { total: 2, perNode: 1 } } });
    await world.run(5_000);
    world.proxmox.withoutLog.add(world.proxmox.tasks[1]?.upid ?? '');
    world.wipeStatus();
    // Restart, because the old process still has the migrations in memory.
    world.restart();
    await world.run(1_000);
    expect(inFlight(world).map(({ vmid }) => vmid)).to.deep.equal([100]);
  });

  it("starts nothing while its tasks' targets cannot be read, and continues balancing afterwards", async () => {
    const world = createSerialPolicyWorld({ migration: { concurrency: { total: 2, perNode: 1 } } });
    world.proxmox.course(200, { milliseconds: 10 * MINUTE_MS });
    await world.run(5_000);
    for (const { upid } of world.proxmox.tasks) world.proxmox.withoutLog.add(upid);
    world.wipeStatus();
    // Restart, because the old process still has the migrations in memory.
    world.restart();
    await world.run(MINUTE_MS);
    expect(world.proxmox.requests).to.have.lengthOf(2);
    world.proxmox.withoutLog.clear();
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expect(world.violations).to.deep.equal([]);
  });

  for (const [what, open] of [
    ['HA guests', () => createHaWorld({ migration: { concurrency: { total: 2, perNode: 1 } } })],
    ['guests that HA moves together', () => createGroupWorld()],
    ['the mode Approve', () => createSerialPolicyWorld({ mode: 'Approve' })],
    ['a policy that is suspended by now', () => createSerialPolicyWorld()],
  ] as const) {
    it(`keeps and records every running migration with ${what} @extended @sampled`, async () => {
      for (const at of sampledMoments(5_000, 40_000, 5_100)) {
        const world = open();
        await world.run(1_000);
        const { plan } = world.policy().status ?? {};
        if (what === 'the mode Approve' && plan)
          world.apply('lab', { annotations: { 'pve-cslb.io/approve': plan.id } });
        await world.run(at);
        const before = inFlight(world);
        const recorded = history(world);
        if (what.includes('suspended')) world.apply('lab', { spec: { suspend: true } });
        world.wipeStatus();
        await world.run(500);
        expect(inFlight(world).map(({ id }) => id)).to.deep.equal(before.map(({ id }) => id));
        await world.run(HOUR_MS);
        const ids = [...recorded, ...history(world)].map(({ upid }) => upid);
        const ours = world.proxmox.tasks.filter(({ user }) => user === world.proxmox.user);
        expect(ids.toSorted(), `wiped at ${at}`).to.deep.equal(ours.map(({ upid }) => upid).toSorted());
        expect(world.violations).to.deep.equal([]);
      }
    });
  }

  it('adopts its tasks after a restart without waiting for fresh statistics, whether or not it is suspended', async () => {
    for (const suspend of [false, true]) {
      const world = createSerialPolicyWorld({ migration: { concurrency: { total: 2, perNode: 1 } } });
      world.apply('other', { spec: { mode: 'DryRun', interval: '1h' } });
      await world.run(5_000);
      // Another policy has just ended a migration, so nothing is planned for 25 s.
      const endTime = new Date(world.proxmox.now()).toISOString();
      const [entry] = inFlight(world);
      world.editStatus('other', (status) => ({
        ...status,
        history: [
          {
            ...entry,
            id: 'other',
            vmid: 300,
            upid: undefined,
            outcome: 'Succeeded',
            message: 'Migrated.',
            endTime,
          },
        ],
      }));
      if (suspend) world.apply('lab', { spec: { suspend } });
      world.wipeStatus();
      world.restart();
      await world.run(1_000);
      expect(inFlight(world).map(({ vmid }) => vmid)).to.deep.equal([100, 200]);
    }
  });

  it('by deleting and recreating the policy adopts its running tasks at once', async () => {
    const world = createSerialPolicyWorld({ migration: { concurrency: { total: 2, perNode: 1 } } });
    await world.run(5_000);
    const { spec } = world.policy();
    world.remove();
    await world.run(2_000);
    world.apply('lab', { spec });
    await world.run(1_000);
    expect(inFlight(world).map(({ vmid }) => vmid)).to.deep.equal([100, 200]);
  });

  it("adopts, after a restart, the HA migration that it requested, but not another client's migration", async () => {
    const world = createHaWorld({ migration: { concurrency: { total: 2, perNode: 1 } }, maxMigrations: 1 });
    world.proxmox.startForeign(303, 'pve5', { milliseconds: 10 * MINUTE_MS });
    const isMoving = () => world.proxmox.tasks.some(({ vmid, user }) => vmid === 100 && user === 'root@pam');
    expect(await world.run(MINUTE_MS, isMoving)).to.equal(true);
    const [entry] = inFlight(world);
    world.wipeStatus();
    world.restart();
    await world.run(500);
    expect(inFlight(world).map(({ vmid, target, upid }) => [vmid, target, upid])).to.deep.equal([
      [100, entry?.target, entry?.upid],
    ]);
    await world.run(HOUR_MS, () => history(world).length > 0);
    expect(history(world)[0]).to.deep.include({ upid: entry?.upid, outcome: 'Succeeded' });
  });
});
