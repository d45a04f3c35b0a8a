import { expect } from 'chai';
import { createHaWorld } from '../../../../../support/policies/ha-worlds.ts';
import {
  expectConsistentRecord,
  history,
  inFlight,
  isBalanced,
  outcomes,
} from '../../../../../support/policies/policy-assertions.ts';
import type { PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;

function states(world: PolicyWorld): readonly string[] {
  return inFlight(world).map(({ vmid, state }) => `${vmid} ${state}`);
}

function requestsFor(world: PolicyWorld, vmid: number): number {
  return world.proxmox.requests.filter((request) => request.vmid === vmid).length;
}

describe('the migration of a guest that HA manages', () => {
  it('is in the state Queued at first, and succeeds once the guest has been on the target for 25 s @extended', async () => {
    const world = createHaWorld();
    await world.run(10 * SECOND_MS);
    expect(states(world)).to.deep.equal(['100 Queued']);
    expect(await world.run(HOUR_MS, () => world.proxmox.guests.get(100)?.node !== 'pve1')).to.equal(true);
    await world.run(24 * SECOND_MS);
    expect(states(world)).to.deep.equal(['100 Queued']);
    await world.run(5 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expect(history(world)[0]?.upid).to.contain(':hamigrate:100:');
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded', '200 Succeeded']);
    expectConsistentRecord(world);
  });

  it("counts only once towards the concurrency limits while HA's own task runs", async () => {
    const world = createHaWorld({ migration: { concurrency: { total: 2, perNode: 1 } } });
    await world.run(MINUTE_MS, () =>
      world.proxmox.tasks.some((task) => task.request && world.proxmox.isRunning(task)),
    );
    expect(states(world)).to.deep.equal(['100 Queued', '200 Queued']);
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expect(world.proxmox.requests).to.have.lengthOf(2);
    expectConsistentRecord(world);
  });

  it('counts as refused if the guest has not moved after 60 s @extended', async () => {
    const world = createHaWorld();
    world.proxmox.haCourse(100, 'Drops');
    await world.run(59 * SECOND_MS);
    expect(states(world)).to.deep.equal(['100 Queued']);
    await world.run(5 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal(['100 Refused']);
  });

  it('counts as refused after 60 s even if the target does not respond', async () => {
    const world = createHaWorld();
    world.proxmox.haCourse(100, 'Drops');
    await world.run(5 * SECOND_MS);
    world.proxmox.unreachable.add(inFlight(world)[0]?.target ?? '');
    await world.run(60 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal(['100 Refused']);
  });

  it('counts as refused at once if ha-manager rejects the request', async () => {
    const world = createHaWorld();
    world.proxmox.haCourse(100, 'RefusesAtOnce');
    await world.run(5 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal(['100 Refused']);
    expect(history(world)[0]?.message).to.contain("command 'ha-manager migrate vm:100");
  });

  it('is followed to its end even if the task that handed the request to HA was killed', async () => {
    const world = createHaWorld();
    world.proxmox.haCourse(100, 'IsKilled');
    await world.run(10 * SECOND_MS);
    expect(states(world)).to.deep.equal(['100 Queued']);
    await world.run(3 * MINUTE_MS, () => outcomes(world).length > 0);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expectConsistentRecord(world);
  });

  it('fails if HA moves the guest back', async () => {
    const world = createHaWorld();
    world.proxmox.haCourse(100, 'MovesBack');
    await world.run(3 * MINUTE_MS, () => outcomes(world).length > 0);
    expect(outcomes(world)).to.deep.equal(['100 Failed']);
    expect(history(world)[0]?.message).to.match(
      /HA moved the guest to pve\d and back\. Check the guest's HA rules/,
    );
    expect(world.proxmox.guests.get(100)?.node).to.equal('pve1');
  });

  it("fails, and is not repeated, if the guest enters HA's error state", async () => {
    const world = createHaWorld();
    world.proxmox.haCourse(100, 'Errs');
    await world.run(3 * MINUTE_MS, () => outcomes(world).length > 0);
    expect(outcomes(world)).to.deep.equal(['100 Failed']);
    expect(history(world)[0]?.message).to.contain("state 'error'");
    await world.run(5 * MINUTE_MS);
    expect(requestsFor(world, 100)).to.equal(1);
  });

  it('fails if the task that HA started fails', async () => {
    const world = createHaWorld();
    world.proxmox.course(100, { exitStatus: 'migration aborted' });
    await world.run(3 * MINUTE_MS, () => outcomes(world).length > 0);
    expect(outcomes(world)).to.deep.equal(['100 Failed']);
    expect(history(world)[0]?.message).to.contain("'migration aborted'");
  });

  it("is requested only while the guest's HA state is 'started'", async () => {
    const world = createHaWorld();
    for (const guest of world.proxmox.guests.values()) guest.haState = 'freeze';
    await world.run(5 * MINUTE_MS);
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(world.policy().status?.plan?.blocked?.map(({ reason }) => reason)).to.deep.equal(['HaState']);
  });

  for (const [what, change] of [
    ['stopped', { haState: 'stopped', status: 'stopped' }],
    ['taken from HA', { haManaged: false }],
  ] as const) {
    it(`fails if the guest is ${what} while the request waits`, async () => {
      const world = createHaWorld();
      world.proxmox.haCourse(100, 'Drops');
      await world.run(5 * SECOND_MS);
      Object.assign(world.proxmox.guests.get(100) ?? {}, change);
      await world.run(2 * MINUTE_MS);
      expect(outcomes(world)[0]).to.equal('100 Failed');
      expect(history(world).at(-1)?.message).to.contain(what);
    });
  }

  it('becomes Overdue after the timeout, and is still followed to its end @extended', async () => {
    const world = createHaWorld({ migration: { timeout: '1m', concurrency: { total: 1, perNode: 1 } } });
    world.proxmox.course(100, { milliseconds: 5 * MINUTE_MS });
    await world.run(2 * MINUTE_MS);
    expect(states(world)).to.deep.equal(['100 Overdue']);
    expect(world.events.filter(({ reason }) => reason === 'MigrationOverdue')).to.have.lengthOf(1);
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded', '200 Succeeded']);
    expectConsistentRecord(world);
  });

  it('is followed to its end even if Proxmox no longer lists the task of its request', async () => {
    const world = createHaWorld();
    await world.run(500);
    world.proxmox.pruned.add(world.proxmox.tasks[0]?.upid ?? '');
    await world.run(2 * MINUTE_MS, () => outcomes(world).length > 0);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
  });

  it("does not mistake the task that HA runs as root for another user's migration @extended", async () => {
    const world = createHaWorld();
    world.proxmox.nextStart(100, { kind: 'LostAfter' });
    await world.run(0, () => world.proxmox.tasks.length > 0);
    const [request] = world.proxmox.tasks;
    world.proxmox.withoutLog.add(request?.upid ?? '');
    const works = () => world.proxmox.tasks.some((task) => task.request && world.proxmox.isRunning(task));
    expect(await world.run(MINUTE_MS, works)).to.equal(true);
    await world.run(5 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal([]);
    world.proxmox.withoutLog.clear();
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded', '200 Succeeded']);
    expectConsistentRecord(world);
  });

  it('gets the outcome Superseded if the request was lost and another user asks HA to move the guest', async () => {
    const world = createHaWorld();
    world.proxmox.nextStart(100, { kind: 'LostBefore' });
    await world.run(SECOND_MS);
    world.proxmox.startForeign(100, 'pve4');
    await world.run(10 * SECOND_MS);
    expect(outcomes(world)).to.deep.equal(['100 Superseded']);
  });
});
