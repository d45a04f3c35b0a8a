import { expect } from 'chai';
import { planId } from '../../../../../../src/migrations/run/run.ts';
import { storedMigrationsOf } from '../../../../../../src/policy/evaluation/approval.ts';
import { gib } from '../../../../../support/balancing/cluster-model.ts';
import {
  conditionOf,
  expectConsistentRecord,
  messageOf,
  outcomes,
} from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';
import type { FakeGuest } from '../../../../../support/proxmox-cluster/fake-guest.ts';

const MINUTE = 60_000;
const APPROVE = 'pve-cslb.io/approve';
const WIDE = { concurrency: { total: 9, perNode: 9 } };
// A guest so large that two do not fit on a 100 GiB node, which uses 5 GiB itself.
const BIG = { memoryBytes: gib(60) };

/** Starts a policy with an approved plan of moves such as `401 pve1 pve4`, regardless of its strategy. */
async function begin(
  moves: readonly string[],
  guests: Readonly<Record<number, Partial<FakeGuest> & { readonly node: string }>>,
  spec: object = {},
): Promise<PolicyWorld> {
  const world = createPolicyWorld();
  for (const [vmid, { node, ...traits }] of Object.entries(guests)) {
    world.proxmox.addGuest(Number(vmid), node, traits);
  }
  world.apply('lab', { spec: { mode: 'Approve', interval: '1m', migration: WIDE, ...spec } });
  await world.run(MINUTE);
  const { uid, generation = 0 } = world.policy().metadata;
  world.editStatus('lab', ({ plan: made, ...status }) => {
    if (!made) throw new Error('there is no plan');
    const migrations = moves.map((move) => {
      const [vmid = '', source = '', target = ''] = move.split(' ');
      const { type = 'qemu', status: state } = guests[Number(vmid)] ?? {};
      const memory = state === 'stopped' ? '0' : '1Gi';
      return { vmid: Number(vmid), type, name: `vm-${vmid}`, source, target, memory, reason: 'it is so' };
    });
    const plan = { ...made, migrationCount: moves.length, migrations };
    return { ...status, plan: { ...plan, id: planId(uid, generation, plan.time, storedMigrationsOf(plan)) } };
  });
  world.apply('lab', { annotations: { [APPROVE]: world.policy().status?.plan?.id ?? '' } });
  return world;
}

function tasksOf(world: PolicyWorld): readonly string[] {
  return world.proxmox.tasks.map(({ vmid, source, target }) => `${vmid} ${source} ${target}`);
}

/** Whether any two tasks ran at the same time. */
function overlaps(world: PolicyWorld): boolean {
  const { tasks } = world.proxmox;
  return tasks.some((task, index) =>
    tasks.slice(index + 1).some(({ startTime }) => startTime < task.endTime),
  );
}

function dropped(world: PolicyWorld): readonly string[] {
  return world.events.filter(({ reason }) => reason === 'MigrationsDropped').map(({ message }) => message);
}

describe('planned migrations that depend on each other', () => {
  const SWAP = ['401 pve1 pve4', '402 pve3 pve1', '401 pve4 pve3'];
  const PAIR = { 401: { node: 'pve1', ...BIG }, 402: { node: 'pve3', ...BIG } };

  it('run one after the other, so that two guests swap nodes by way of a third node @extended', async () => {
    const world = await begin(SWAP, PAIR);
    await world.run(10 * MINUTE, () => outcomes(world).length === 3);
    expect(tasksOf(world)).to.deep.equal(SWAP);
    expect(overlaps(world)).to.equal(false);
    expect(outcomes(world)).to.deep.equal(['401 Succeeded', '402 Succeeded', '401 Succeeded']);
    expect(dropped(world)).to.deep.equal([]);
    expectConsistentRecord(world);
  });

  it('are reported as waiting in the condition Ready, with the cause', async () => {
    const world = await begin(SWAP, PAIR);
    await world.run(
      MINUTE,
      () => conditionOf(world, 'Ready') === 'True Migrating' && tasksOf(world).length === 1,
    );
    await world.run(5_000);
    expect(messageOf(world, 'Ready')).to.equal(
      '1 migration in flight, 2 to come. vm-402 (402) waits: pve1 has no room for its memory. The waiting migration is checked again once the earlier ones have ended.',
    );
  });

  it('are dropped if the migration that they depend on fails, and the policy plans again', async () => {
    const world = await begin(SWAP, PAIR);
    world.proxmox.course(401, { exitStatus: 'migration aborted' });
    await world.run(10 * MINUTE, () => dropped(world).length === 2);
    expect(tasksOf(world)).to.deep.equal(['401 pve1 pve4']);
    expect(dropped(world)[0]).to.match(/401.*its migration to pve4 did not succeed/);
    expect(dropped(world)[1]).to.match(/402.*pve1 has no room/);
    expect(
      await world.run(5 * MINUTE, () => conditionOf(world, 'Ready') === 'True AwaitingApproval'),
    ).to.equal(true);
    expectConsistentRecord(world);
  });

  it('do not wait five minutes for the room that a failed migration was to make', async () => {
    const world = await begin(SWAP.slice(0, 2), PAIR);
    world.proxmox.course(401, { exitStatus: 'migration aborted' });
    await world.run(10 * MINUTE, () => outcomes(world).length === 1);
    await world.run(1.5 * MINUTE);
    expect(dropped(world).join()).to.match(/402.*pve1 has no room/);
  });

  describe('in a swap of guests between two full nodes', () => {
    const EXCHANGE = ['401 pve3 pve4', '402 pve4 pve3'];
    const FULL = {
      400: { node: 'pve3', memoryBytes: gib(85.5) },
      401: { node: 'pve3', memoryBytes: gib(1) },
      402: { node: 'pve4', memoryBytes: gib(1) },
    };

    it('run one after the other, although the target of the second has enough free memory @extended', async () => {
      const world = await begin(EXCHANGE, FULL, { strategy: 'Optimize' });
      await world.run(10 * MINUTE, () => outcomes(world).length === 2);
      expect(tasksOf(world)).to.deep.equal(EXCHANGE);
      expect(overlaps(world)).to.equal(false);
    });

    it('stop if the first fails, so that the full node does not exceed relieveAbove @extended', async () => {
      const world = await begin(EXCHANGE, FULL, { strategy: 'Optimize' });
      world.proxmox.course(401, { exitStatus: 'migration aborted' });
      await world.run(10 * MINUTE, () => dropped(world).length > 0);
      expect(tasksOf(world)).to.deep.equal(['401 pve3 pve4']);
      expect(dropped(world)[0]).to.include('guest 401 has not left pve3 to make room for it');
    });
  });

  it('are dropped after five minutes if they lack room, and hold up no independent migration meanwhile', async () => {
    const world = await begin(['402 pve3 pve1', '100 pve1 pve4'], PAIR);
    await world.run(MINUTE, () => tasksOf(world).length > 0);
    expect([tasksOf(world), dropped(world)]).to.deep.equal([['100 pve1 pve4'], []]);
    await world.run(10 * MINUTE, () => dropped(world).length > 0);
    expect(dropped(world)).to.have.lengthOf(1);
    expect(dropped(world)[0]).to.match(/402.*pve1 has no room/);
    expect(tasksOf(world)).to.deep.equal(['100 pve1 pve4']);
  });

  it('wait for every guest that makes room for an exchange, and are not dropped', async () => {
    const moves = ['100 pve1 pve4', '101 pve1 pve3', '401 pve3 pve1'];
    const world = await begin(
      moves,
      { 401: { node: 'pve3' } },
      { strategy: 'Optimize', load: { window: '0s' } },
    );
    await world.run(10 * MINUTE, () => tasksOf(world).length === 3);
    expect(tasksOf(world)).to.deep.equal(moves);
  });

  it('keep their order if they share a target, even if the later migration could start first', async () => {
    const world = await begin(['401 pve1 pve4', '402 pve3 pve4'], PAIR, {
      migration: { concurrency: { total: 9, perNode: 1 } },
    });
    // This migration keeps pve1 busy, so 401 has to wait, and therefore 402 too.
    world.proxmox.startForeign(100, 'pve6', { milliseconds: 2 * MINUTE });
    await world.run(6 * MINUTE, () => tasksOf(world).length === 2);
    expect(tasksOf(world)).to.deep.equal(['100 pve1 pve6', '401 pve1 pve4']);
    await world.run(10 * MINUTE, () => dropped(world).length > 0);
    expect(dropped(world)[0]).to.match(/402.*pve4 has no room/);
  });
});

describe('guests that a rule keeps apart', () => {
  const guests = { 401: { node: 'pve1' }, 402: { node: 'pve2' }, 403: { node: 'pve3' } };
  const moves = ['401 pve1 pve4', '402 pve2 pve5', '403 pve3 pve6'];
  const rule = (vmids: readonly number[]) => ({
    placement: { rules: [{ name: 'apart', type: 'AntiAffinity', guests: { vmids } }] },
  });

  it('are migrated one after the other @extended', async () => {
    const world = await begin(moves, guests, rule([401, 402, 403]));
    await world.run(10 * MINUTE, () => outcomes(world).length === 3);
    expect(tasksOf(world)).to.deep.equal(moves);
    expect(overlaps(world)).to.equal(false);
  });

  it('are migrated one at a time, while a guest outside the rule migrates concurrently', async () => {
    const world = await begin(moves, guests, rule([401, 403]));
    await world.run(10 * MINUTE, () => outcomes(world).length === 3);
    expect(tasksOf(world)).to.deep.equal(moves);
    const [first, second, third] = world.proxmox.tasks;
    if (!first || !second || !third) throw new Error('a task is missing');
    expect(second.startTime).to.be.below(first.endTime);
    expect(third.startTime).to.be.at.least(first.endTime);
  });
});

describe('a stopped guest in a planned drain', () => {
  const drain = { placement: { drainNodes: ['pve1'] } };
  const stopped = { node: 'pve1', type: 'lxc', status: 'stopped' } as const;

  it('is migrated offline, even if it is a container and the policy allows no restarts', async () => {
    const vm = { ...stopped, type: 'qemu' } as const;
    const world = await begin(['401 pve1 pve3', '402 pve1 pve4'], { 401: stopped, 402: vm }, drain);
    await world.run(10 * MINUTE, () => outcomes(world).length === 2);
    expect(outcomes(world)).to.have.members(['401 Succeeded', '402 Succeeded']);
    for (const request of world.proxmox.requests) expect(request.stopped).to.equal(true);
    expect(world.policy().status?.history?.map(({ memory }) => memory)).to.deep.equal(['0', '0']);
    expectConsistentRecord(world);
  });

  it('is migrated by HA, and stays stopped, if its HA state is stopped', async () => {
    const ha = { ...stopped, haManaged: true, haState: 'stopped' };
    const world = await begin(['401 pve1 pve3'], { 401: ha }, drain);
    await world.run(10 * MINUTE, () => outcomes(world).length === 1);
    expect(outcomes(world)).to.deep.equal(['401 Succeeded']);
    expect(world.policy().status?.history?.[0]?.message).to.equal(
      'Migrated by HA. The guest was not running before the move.',
    );
  });

  it('gets the outcome Refused, not Failed, if HA drops the request', async () => {
    const ha = { ...stopped, haManaged: true, haState: 'stopped' };
    const world = await begin(['401 pve1 pve3'], { 401: ha }, drain);
    world.proxmox.haCourse(401, 'Drops');
    await world.run(10 * MINUTE, () => outcomes(world).length === 1);
    expect(outcomes(world)).to.deep.equal(['401 Refused']);
  });

  it('causes no ContainerStopped Event if its migration fails @extended', async () => {
    const world = await begin(['401 pve1 pve3'], { 401: stopped }, drain);
    world.proxmox.course(401, { exitStatus: 'migration aborted' });
    await world.run(10 * MINUTE);
    expect(outcomes(world)).to.deep.equal(['401 Failed']);
    expect(world.events.map(({ reason }) => reason)).to.not.include('ContainerStopped');
  });

  it('is not migrated if it was started just before the preflight check', async () => {
    const world = await begin(['402 pve1 pve3'], { 402: { ...stopped, type: 'qemu' } }, drain);
    world.proxmox.onCall = (call) => {
      // The guest starts after the inventory is read, but before the guest itself is.
      if (call === 'readGuest') Object.assign(world.proxmox.guests.get(402) ?? {}, { status: 'running' });
    };
    await world.run(MINUTE, () => tasksOf(world).length > 0);
    expect(JSON.stringify(world.policy().status?.conditions)).to.match(/the guest is running/);
    expect(world.proxmox.requests).to.deep.equal([]);
  });

  it('is not migrated if its node is not in drainNodes', async () => {
    const world = await begin(['401 pve1 pve3'], { 401: stopped }, { placement: { drainNodes: ['pve2'] } });
    await world.run(5 * MINUTE);
    expect(world.proxmox.requests).to.deep.equal([]);
  });
});

describe('an approved swap of guests, whose first migration goes to the busier node,', () => {
  const EXCHANGE = ['402 pve6 pve1', '401 pve1 pve6'];
  const GUESTS = { 401: { node: 'pve1' }, 402: { node: 'pve6' }, 403: { node: 'pve2' } };
  const windowOf = (duration: string) => ({ windows: [{ schedule: '0 0 * * *', duration }] });

  it('keeps its approval and waits for the next window if the current window closes in 30 seconds', async () => {
    const world = await begin(EXCHANGE, GUESTS, { ...windowOf('90s'), approvalTimeout: '48h' });
    await world.run(20_000);

    expect(conditionOf(world, 'Ready')).to.equal('True OutsideWindow');
    expect(messageOf(world, 'Ready')).to.include('too soon to finish an exchange of guests');
    await world.run(MINUTE);
    expect(tasksOf(world)).to.deep.equal([]);
    expect(world.policy().status).to.not.have.property('lastHandledApproval');
  });

  for (const [bandwidthLimit, tasks] of [
    ['1Gi', EXCHANGE.slice(0, 1)],
    ['1Mi', []],
  ] as const) {
    it(`${tasks.length > 0 ? 'begins' : 'waits'} in a window of ten minutes at a bandwidthLimit of ${bandwidthLimit}`, async () => {
      const world = await begin(EXCHANGE, GUESTS, { ...windowOf('10m'), migration: { bandwidthLimit } });
      await world.run(1_000);
      expect(tasksOf(world)).to.deep.equal(tasks);
    });
  }

  it('is dropped if, after an earlier migration, the window closes too soon to finish the swap @extended', async () => {
    const migration = { concurrency: { total: 1, perNode: 1 } };
    const world = await begin(['403 pve2 pve5', ...EXCHANGE], GUESTS, { ...windowOf('140s'), migration });
    await world.run(10 * MINUTE);

    expect(tasksOf(world)).to.deep.equal(['403 pve2 pve5']);
    expect(dropped(world)).to.deep.equal([
      '2 planned migrations are cancelled: the window closes too soon to finish an exchange of guests',
    ]);
  });
});
