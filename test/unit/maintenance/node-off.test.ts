// @extended: It is slow.
import { expect } from 'chai';
import {
  boundWorld,
  conditionMessage,
  expectCleanEnd,
  PVE1,
  runUntil,
} from '../../support/maintenance/recovery-world.ts';
import {
  expectNoHarm,
  isComplete,
  maintenanceCondition,
  rebooted,
  stateOf,
} from '../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const HOUR = 3_600_000;
const SPEC = { nodes: ['pve3', 'pve4'], onlyIf: 'Always' };
const ALLOWED = { ...SPEC, nodesThatMayBeOff: ['pve3'] };

const told = (world: PolicyWorld) =>
  world.maintenance().status?.conditions?.find(({ type }) => type === 'Ready')?.message;

describe('a node that stays off', () => {
  it('is reported with a hint to use nodesThatMayBeOff, is skipped once listed there, and gets its turn when it is back', async () => {
    const world = createPolicyWorld();
    const { power } = world.proxmox;
    power.broken.add('pve3');
    world.maintain(SPEC);
    expect(await world.run(6 * HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    expect(told(world)).to.contain('If it stays off, name it in spec.nodesThatMayBeOff');
    const others = rebooted(world).filter((node) => node !== 'pve3');
    power.mayBeOff.add('pve3');
    world.maintain(ALLOWED);
    expect(await world.run(6 * HOUR, () => isComplete(world))).to.equal(true);
    expect(maintenanceCondition(world, 'Ready')).to.equal('True Complete');
    expect(told(world)).to.match(
      /^1 of 1 nodes are done\. Guests that have not returned: .* on pve3.* pve3 is off, .* `pvecm delnode pve3`\.$/,
    );
    expect(rebooted(world)).to.have.lengthOf(others.length + 2);
    power.broken.delete('pve3');
    expect(await world.run(6 * HOUR, () => stateOf(world, 'pve3') === 'Done')).to.equal(true);
    expectNoHarm(world);
  });

  it('does not block the other nodes if it is in nodesThatMayBeOff and goes off while the lock is requested', async () => {
    const world = createPolicyWorld();
    world.proxmox.onCall = (call) => {
      if (call === 'takeRebootLock') world.proxmox.offline.add('pve3');
    };
    world.proxmox.power.lockAnswer = { kind: 'Held', by: 'somebody' };
    world.maintain(ALLOWED);
    await world.run(HOUR, () => world.proxmox.offline.size > 0);
    world.proxmox.power.lockAnswer = undefined;
    world.proxmox.power.mayBeOff.add('pve3');
    expect(await world.run(6 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.deep.equal(['pve4']);
  });
});

describe('when a node in nodesThatMayBeOff stays off after a reboot that shut a guest down,', () => {
  const LISTED = { ...PVE1, nodesThatMayBeOff: ['pve1'] };

  async function late(): Promise<PolicyWorld> {
    const world = boundWorld();
    world.proxmox.power.bootMs = 2 * HOUR;
    world.maintain(LISTED);
    await runUntil(world, 'Failed');
    await world.run(HOUR);
    expect(conditionMessage(world, 'Stalled')).to.contain('startall --force 1 --vms 900');
    return world;
  }

  it('the maintenance stalls until the node is back and the guest is started', async () => {
    await expectCleanEnd(await late());
  });

  it('a retry skips the node and ends the stall', async () => {
    const world = await late();
    world.maintain(LISTED, 'kernel', { 'pve-cslb.io/retry-nodes': 'now' });
    await world.run(60_000);
    expect(maintenanceCondition(world, 'Stalled')).to.equal(undefined);
    expect(told(world)).to.contain('pve1 is off');
  });
});
