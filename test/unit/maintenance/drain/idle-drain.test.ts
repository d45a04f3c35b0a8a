// @extended: It is slow.
import { expect } from 'chai';
import { findCondition } from '../../../../src/api/condition-updates.ts';
import { RETRY_NODES } from '../../../../src/api/resource.ts';
import {
  guestsOn,
  isComplete,
  maintainedNode,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const DRAIN = { action: 'Drain', nodes: ['pve1'] };

function readyOf(world: PolicyWorld): string {
  const { status, message } = findCondition(world.maintenance().status?.conditions, 'Ready') ?? {};
  return `${status}: ${message}`;
}

describe('a maintenance that migrates nothing', () => {
  it('names the preflight check that keeps dropping its plan, and goes on once that passes', async () => {
    const world = createPolicyWorld(3, 1);
    let isBackingUp = true;
    world.proxmox.runsBackupOfMany = async () => isBackingUp;
    world.maintain(DRAIN);
    await world.run(3 * MINUTE);
    expect(readyOf(world)).to.match(
      /^False: None of the planned migrations could start \(.*backup.*keeps planning again/,
    );
    isBackingUp = false;
    expect(await world.run(10 * MINUTE, () => isComplete(world))).to.equal(true);
  });

  it('names its failed migration that delays its drain, until a retry ends that delay', async () => {
    const world = createPolicyWorld(3, 1);
    const [vmid = 0] = guestsOn(world, 'pve1');
    world.proxmox.course(vmid, { exitStatus: 'migration aborted' });
    world.maintain(DRAIN);
    await world.run(5 * MINUTE, () => world.maintenance().status?.history !== undefined);
    world.proxmox.course(vmid, {});
    await world.run(MINUTE);
    expect(readyOf(world)).to.match(
      /^False: The migration of .* has failed.* next attempt is at .* To retry now/,
    );
    world.maintain(DRAIN, 'kernel', { [RETRY_NODES]: 'now' });
    expect(await world.run(2 * MINUTE, () => guestsOn(world, 'pve1').length === 0)).to.equal(true);
  });

  it('names the guest that a drain waits for, and stays Ready while that guest proves its target', async () => {
    const world = createPolicyWorld(3, 4);
    world.maintain(DRAIN);
    const awaitsProof = () => /^True: pve1 is being drained.* has run on pve\d for 90 s/.test(readyOf(world));
    expect(await world.run(10 * MINUTE, awaitsProof)).to.equal(true);
  });

  it('names no migrations in flight if its drain times out between two migrations', async () => {
    const world = createPolicyWorld(3, 4);
    for (const vmid of guestsOn(world, 'pve1')) world.proxmox.course(vmid, { milliseconds: 9 * MINUTE });
    const migration = { concurrency: { total: 2, perNode: 2 } };
    world.maintain({ ...DRAIN, migration, timeouts: { drain: '10m' } });
    expect(await world.run(15 * MINUTE, () => stateOf(world, 'pve1') === 'Failed')).to.equal(true);
    expect(maintainedNode(world, 'pve1')?.message)
      .to.include('pve1 was not drained in time.')
      .and.not.include('in flight');
  });

  it('names a locked guest that delays a return, and says how long it is awaited', async () => {
    const world = createPolicyWorld(3, 1);
    const [vmid = 0] = guestsOn(world, 'pve1');
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always', afterwards: 'Return' });
    await world.run(60 * MINUTE, () => stateOf(world, 'pve1') === 'Settling');
    Object.assign(world.proxmox.guests.get(vmid) ?? {}, { lock: 'backup' });
    await world.run(15 * MINUTE);
    expect(readyOf(world)).to.match(
      new RegExp(`^False: Guests cannot return yet.*: ${vmid}\\. They are awaited until`),
    );
  });
});
