import { expect } from 'chai';
import {
  conditionOf,
  expectConsistentRecord,
  history,
  inFlight,
  isBalanced,
  messageOf,
  outcomes,
} from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

function begin(spec: object = {}): PolicyWorld {
  const world = createPolicyWorld();
  world.apply('lab', { spec: { interval: '1m', ...spec } });
  return world;
}

function writesOf(world: PolicyWorld): number {
  return world.api.calls.filter(({ call }) => call === 'applyStatus').length;
}

function countCalls(world: PolicyWorld, call: string): number {
  return world.proxmox.calls.filter((each) => each === call).length;
}

describe('a policy', () => {
  it('migrates guests until the cluster is balanced, and records every migration', async () => {
    const world = begin();
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expectConsistentRecord(world);
    expect(outcomes(world)).to.deep.equal([
      '100 Succeeded',
      '200 Succeeded',
      '101 Succeeded',
      '201 Succeeded',
      '102 Succeeded',
      '202 Succeeded',
    ]);
    for (const { reason } of history(world))
      expect(reason).to.match(
        /^pve\d is busier than the rest\. pve\d's load score is \d+\.\d times pve\d's\.$/,
      );
    expect(world.policy().status).to.deep.include({
      inFlight: 0,
      migrations: [],
      observedGeneration: 1,
      totals: { succeeded: 6, failed: 0 },
    });
    expect(world.events.map(({ reason }) => reason)).to.deep.equal([
      ...['Planned', 'MigrationSucceeded', 'MigrationSucceeded'],
      ...['Planned', 'MigrationSucceeded', 'MigrationSucceeded'],
      ...['Planned', 'MigrationSucceeded', 'MigrationSucceeded'],
      'Balanced',
    ]);
  });

  for (const [name, spec, reason] of [
    ['DryRun', { mode: 'DryRun' }, 'DryRun'],
    ['suspend', { suspend: true }, 'Suspended'],
  ] as const) {
    it(`with ${name} shows its plan, and migrates nothing`, async () => {
      const world = begin(spec);
      await world.run(10 * MINUTE_MS);
      expect(world.proxmox.requests).to.deep.equal([]);
      expect(world.policy().status?.plan?.migrations.map(({ vmid }) => vmid)).to.deep.equal([100, 200]);
      expect(conditionOf(world, 'Ready')).to.equal(`True ${reason}`);
      expect(conditionOf(world, 'Balanced')).to.equal('False Imbalanced');
    });
  }

  it("counts other clients' migrations towards its concurrency limits @extended", async () => {
    const world = begin({ migration: { concurrency: { total: 2, perNode: 1 } } });
    world.proxmox.startForeign(300, 'pve4', { milliseconds: 5 * MINUTE_MS });
    let most = 0;
    const { onStart } = world.proxmox;
    world.proxmox.onStart = (request) => {
      most = Math.max(most, 1 + world.proxmox.tasks.filter(world.proxmox.isRunning).length);
      onStart(request);
    };
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expect(most).to.equal(2);
    expectConsistentRecord(world);
  });

  it("reads the inventory at most every ten seconds while another client's migration uses up the limit @extended", async () => {
    const world = begin({ migration: { concurrency: { total: 1, perNode: 1 } } });
    world.proxmox.startForeign(300, 'pve4', { milliseconds: 10 * MINUTE_MS });
    await world.run(9 * MINUTE_MS);
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(countCalls(world, 'readInventory')).to.be.within(2, 9 * 6 + 2);
    await world.run(5 * MINUTE_MS);
    expect(world.proxmox.requests).to.have.lengthOf.above(0);
  });

  it('waits 25 s after a migration before it evaluates again, so that the statistics are fresh @extended', async () => {
    const world = begin({ interval: '10s' });
    const judged: number[] = [];
    let reads = 0;
    await world.run(10 * MINUTE_MS, () => {
      const now = countCalls(world, 'readInventory');
      if (now > reads) judged.push(world.proxmox.now());
      reads = now;
      return isBalanced(world);
    });
    const ends = world.proxmox.tasks.map(({ endTime }) => endTime);
    for (const time of judged) {
      for (const end of ends) expect(time >= end && time < end + 25_000, `judged at ${time}`).to.equal(false);
    }
  });

  it('starts no further migration once it is suspended, and follows the running migration to its end', async () => {
    const world = begin({ migration: { concurrency: { total: 1, perNode: 1 } } });
    await world.run(HOUR_MS, () => inFlight(world).length === 1);
    world.apply('lab', { spec: { suspend: true } });
    await world.run(10 * MINUTE_MS);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expectConsistentRecord(world);
    expect(conditionOf(world, 'Ready')).to.equal('True Suspended');
    expect(world.events.map(({ reason }) => reason)).to.include('MigrationsDropped');
  });

  for (const [change, act] of [
    ['it is suspended', (world: PolicyWorld) => world.apply('lab', { spec: { suspend: true } })],
    [
      'its spec is changed',
      (world: PolicyWorld) => world.apply('lab', { spec: { exclusions: { vmids: [200] } } }),
    ],
    ['it is deleted', (world: PolicyWorld) => world.remove('lab')],
    ['its status is wiped', (world: PolicyWorld) => world.wipeStatus('lab')],
  ] as const) {
    it(`starts no further planned migration if ${change} while a request is being sent`, async () => {
      const world = begin({ mode: 'Automatic', migration: { concurrency: { total: 2, perNode: 1 } } });
      const { onStart } = world.proxmox;
      let posts = 0;
      world.proxmox.onStart = (request) => {
        onStart(request);
        posts += 1;
        if (posts === 1) act(world);
      };
      // Run only the reconcile that sends the request.
      await world.run(0, () => posts > 0);
      expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal([100]);
      expect(world.violations).to.deep.equal([]);
    });
  }

  it('applies a changed spec once its running migrations have ended', async () => {
    const world = begin();
    await world.run(HOUR_MS, () => inFlight(world).length === 2);
    world.apply('lab', { spec: { interval: '1m', tolerance: '90%' } });
    await world.run(4_000);
    expect(world.policy().status?.observedGeneration).to.equal(2);
    expect(conditionOf(world, 'Balanced')).to.equal('False Migrating');
    await world.run(2 * MINUTE_MS);
    expect(isBalanced(world)).to.equal(true);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded', '200 Succeeded']);
    expectConsistentRecord(world);
  });

  it('starts no further migration once it is deleted during a run', async () => {
    const world = begin({ migration: { concurrency: { total: 1, perNode: 1 } } });
    await world.run(HOUR_MS, () => inFlight(world).length === 1);
    world.remove();
    await world.run(10 * MINUTE_MS);
    expect(world.proxmox.requests).to.have.lengthOf(1);
    expect(world.violations).to.deep.equal([]);
  });

  it('that is terminating follows its running migration to the end, and starts no other', async () => {
    const world = begin({ migration: { concurrency: { total: 1, perNode: 1 } } });
    await world.run(HOUR_MS, () => inFlight(world).length === 1);
    world.markDeleted();
    await world.run(10 * MINUTE_MS);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expect(world.proxmox.requests).to.have.lengthOf(1);
    expect(inFlight(world)).to.deep.equal([]);
  });

  it('evaluates once for a new requested-at annotation, and records it in lastHandledReconcileAt', async () => {
    const world = begin({ mode: 'DryRun', interval: '1h' });
    await world.run(MINUTE_MS);
    expect(countCalls(world, 'readInventory')).to.equal(1);
    world.apply('lab', { annotations: { 'pve-cslb.io/requested-at': 'now' } });
    await world.run(MINUTE_MS);
    expect(countCalls(world, 'readInventory')).to.equal(2);
    expect(world.policy().status?.lastHandledReconcileAt).to.equal('now');
    world.enqueue();
    await world.run(MINUTE_MS);
    expect(countCalls(world, 'readInventory')).to.equal(2);
  });

  it('writes its status only once per interval while there is nothing to do', async () => {
    const world = begin({ tolerance: '100%', interval: '5m' });
    await world.run(MINUTE_MS);
    const before = writesOf(world);
    for (let minute = 0; minute < 30; minute += 1) {
      world.enqueue();
      await world.run(MINUTE_MS);
    }
    expect(writesOf(world) - before).to.equal(6);
  });

  it('trims its history to the limit, also when the limit is lowered @extended', async () => {
    const world = begin({ historyLimit: 3 });
    await world.run(HOUR_MS, () => isBalanced(world));
    expect(history(world).map(({ vmid }) => vmid)).to.deep.equal([202, 102, 201]);
    expect(world.policy().status?.totals).to.deep.equal({ succeeded: 6, failed: 0 });
    world.apply('lab', { spec: { interval: '1m', historyLimit: 1 } });
    await world.run(2 * MINUTE_MS);
    expect(history(world).map(({ vmid }) => vmid)).to.deep.equal([202]);
  });

  it('keeps no history with historyLimit: 0, but still counts its migrations in the totals @extended', async () => {
    const world = begin({ historyLimit: 0 });
    await world.run(HOUR_MS, () => isBalanced(world));
    expect(history(world)).to.deep.equal([]);
    expect(world.policy().status?.totals).to.deep.equal({ succeeded: 6, failed: 0 });
    expect(world.violations).to.deep.equal([]);
  });

  it('records a failed task with the error from its log, and continues with the other migrations', async () => {
    const world = begin();
    world.proxmox.course(100, {
      exitStatus: 'migration aborted',
      errorText: "can't migrate VM which uses local devices: hostpci0",
    });
    await world.run(MINUTE_MS - 1);
    expect(outcomes(world)).to.have.members(['100 Failed', '200 Succeeded']);
    expect(history(world).find(({ vmid }) => vmid === 100)?.message).to.contain('hostpci0');
    expect(world.policy().status?.totals).to.deep.equal({ succeeded: 1, failed: 1 });
    expectConsistentRecord(world);
  });

  it('records a request that Proxmox refuses, and continues with the other migrations', async () => {
    const world = begin();
    world.proxmox.nextStart(100, { kind: 'Refused', message: 'storage local is not available' });
    await world.run(MINUTE_MS - 1);
    expect(outcomes(world)).to.have.members(['100 Refused', '200 Succeeded']);
    expectConsistentRecord(world);
  });

  it('no longer reports Migrating once Proxmox has refused every migration of the plan', async () => {
    const world = begin({ interval: '5m' });
    for (const vmid of [100, 200]) {
      world.proxmox.nextStart(vmid, { kind: 'Refused', message: 'VM is locked (backup)' });
    }
    await world.run(MINUTE_MS);
    expect(outcomes(world)).to.deep.equal(['100 Refused', '200 Refused']);
    expect(conditionOf(world, 'Ready')).to.not.equal('True Migrating');
    expect(conditionOf(world, 'Balanced')).to.not.equal('False Migrating');
  });

  it('reports a migration that exceeds the timeout as Overdue, lets it run, and starts no other @extended', async () => {
    const world = begin({ migration: { timeout: '1m', concurrency: { total: 1, perNode: 1 } } });
    world.proxmox.course(100, { milliseconds: 10 * MINUTE_MS });
    await world.run(2 * MINUTE_MS);
    expect(inFlight(world).map(({ state }) => state)).to.deep.equal(['Overdue']);
    expect(conditionOf(world, 'Ready')).to.equal('False MigrationsOverdue');
    expect(messageOf(world, 'Ready')).to.contain('100');
    expect(world.proxmox.requests).to.have.lengthOf(1);
    expect(world.events.filter(({ reason }) => reason === 'MigrationOverdue')).to.have.lengthOf(1);
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expectConsistentRecord(world);
  });

  it('starts no planned migration while another is Overdue, and continues once that migration has ended @extended', async () => {
    const world = createPolicyWorld();
    world.proxmox.course(100, { milliseconds: 30 * MINUTE_MS });
    // This task keeps the second source busy until the first migration is overdue.
    world.proxmox.startForeign(205, 'pve5', { milliseconds: 10 * MINUTE_MS });
    const migration = { timeout: '5m', concurrency: { total: 3, perNode: 1 } };
    world.apply('lab', { spec: { interval: '1m', migration } });
    await world.run(29 * MINUTE_MS);
    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.deep.equal([100]);
    expect(conditionOf(world, 'Ready')).to.equal('False MigrationsOverdue');
    await world.run(5 * MINUTE_MS);
    expect(world.proxmox.requests.map(({ vmid }) => vmid)).to.include(200);
    expectConsistentRecord(world);
  });
});
