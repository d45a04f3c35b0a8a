// @extended: It is slow.
import { expect } from 'chai';
import { assessLock, unlockCommands } from '../../../../src/maintenance/hold/foreign-lock.ts';
import { describeLock } from '../../../../src/proxmox/nodes/reboot-lock.ts';
import { cluster, guest, haService, node } from '../../../support/balancing/cluster-model.ts';
import { addTenant } from '../../../support/maintenance/recovery-world.ts';
import {
  expectNoHarm,
  isComplete,
  maintainedNode,
  maintenanceCondition,
  rebooted,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const ONE = { nodes: ['pve3'], onlyIf: 'Always' };
const ELSEWHERE = "pve5 reboots. NodeMaintenance 'rack/kernel', another-uid";

describe('the reboot lock of a cluster', () => {
  it('keeps maintenances in different namespaces from taking two nodes down at once @extended', async () => {
    const world = createPolicyWorld(3, 1);
    addTenant(world);
    world.maintain({ onlyIf: 'Always' });
    world.maintain({ onlyIf: 'Always' }, 'other/kernel');
    const isDone = () => isComplete(world) && isComplete(world, 'other/kernel');
    expect(await world.run(24 * HOUR, isDone)).to.equal(true);
    expect(rebooted(world)).to.have.lengthOf(6);
    expect(world.proxmox.power.lock).to.equal(undefined);
    expectNoHarm(world);
  });

  it('makes a maintenance wait while another holder has it, and the message gives the command that removes the lock @extended', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.lock = ELSEWHERE;
    world.maintain(ONE);
    await world.run(HOUR);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False ClusterHeld');
    expect(maintainedNode(world, 'pve3')?.message).to.equal(
      `The pool pve-cslb-reboot says that another node reboots: '${ELSEWHERE}'. If that is over, remove it: \`pvesh delete /pools/pve-cslb-reboot\`.`,
    );
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(world.proxmox.power.lock).to.equal(ELSEWHERE);
    world.proxmox.power.lock = undefined;
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it("is reported with a removal command that first empties the lock's pool, if a user has put guests into that pool", () => {
    const guests = [guest(101, 'pve1', { pool: 'pve-cslb-reboot' }), guest(102, 'pve1')];
    expect(unlockCommands(cluster({ guests }))).to.equal(
      '`pvesh set /pools/pve-cslb-reboot --delete 1 --vms 101`, then `pvesh delete /pools/pve-cslb-reboot`',
    );
  });

  for (const [state, isAbandoned] of [
    ['migrate', false],
    ['started', true],
  ] as const) {
    it(`counts as ${isAbandoned ? 'abandoned' : 'in use'} half an hour after its request if the node is still up, with an HA guest in the state ${state}`, () => {
      const time = '2026-01-01T00:00:00Z';
      const lock = describeLock({
        id: 'uid',
        name: 'rack/kernel',
        cluster: 'uid',
        node: 'pve1',
        time,
        guests: [],
      });
      const model = cluster({
        nodes: [node('pve1')],
        guests: [guest(101, 'pve1', { ha: haService({ state }) })],
      });
      const wait = assessLock(
        lock,
        { cluster: model, proxmoxTime: Date.parse(time) + 30 * MINUTE },
        20 * MINUTE,
      );
      expect(wait.stalled === true).to.equal(isAbandoned);
    });
  }

  it('keeps the drain from starting if another operator takes the lock first', async () => {
    const world = createPolicyWorld();
    world.proxmox.onCall = (call) => {
      if (call === 'takeRebootLock') world.proxmox.power.lock ??= ELSEWHERE;
    };
    world.maintain(ONE);
    await world.run(HOUR);
    expect(stateOf(world, 'pve3')).to.equal('Waiting');
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False ClusterHeld');
    expect(world.maintenance().status).to.not.have.property('reboot');
    expect(rebooted(world)).to.deep.equal([]);
  });

  for (const [what, arrange] of [
    ['Proxmox refuses the reboot', (world: PolicyWorld) => world.proxmox.power.faults.set('pve3', 'Refused')],
    ['the node fails to return', (world: PolicyWorld) => world.proxmox.power.broken.add('pve3')],
  ] as const) {
    it(`is released if ${what}`, async () => {
      const world = createPolicyWorld();
      arrange(world);
      world.maintain(ONE);
      expect(await world.run(2 * HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
      expect(world.proxmox.power.lock).to.equal(undefined);
    });
  }

  it('is released later if Proxmox is unreachable at the end of the reboot', async () => {
    const world = createPolicyWorld();
    world.maintain(ONE);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Settling');
    expect(world.proxmox.power.lock).to.contain('pve3 reboots.');
    world.proxmox.fail('releaseRebootLock', 'Unreachable');
    expect(await world.run(HOUR, () => stateOf(world, 'pve3') === 'Done')).to.equal(true);
    await world.run(HOUR);
    expect(world.proxmox.power.lock).to.equal(undefined);
  });

  it('is released later if Proxmox is unreachable when the node fails', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.broken.add('pve3');
    world.maintain(ONE);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting');
    world.proxmox.fail('releaseRebootLock', 'Unreachable');
    expect(await world.run(2 * HOUR, () => stateOf(world, 'pve3') === 'Failed')).to.equal(true);
    await world.run(HOUR);
    expect(world.proxmox.power.lock).to.equal(undefined);
  });

  it('is released when a user has recreated the maintenance during the reboot', async () => {
    const world = createPolicyWorld();
    world.isNamespaced = true;
    world.maintain(ONE);
    await world.run(HOUR, () => stateOf(world, 'pve3') === 'Rebooting');
    const { uid } = world.maintenance().metadata;
    world.removeMaintenance();
    world.maintain(ONE);
    expect(world.maintenance().metadata.uid).not.to.equal(uid);
    expect(await world.run(2 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.deep.equal(['pve3']);
    expect(world.proxmox.power.lock).to.equal(undefined);
  });

  it("is requested again at most about once a minute, and the error is reported, if Proxmox fails to create the lock's pool", async () => {
    const world = createPolicyWorld();
    const message = "create pool failed: cfs-lock 'file-user_cfg' error: got lock request timeout";
    world.proxmox.power.lockAnswer = { kind: 'Failed', message };
    world.maintain(ONE);
    await world.run(HOUR);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False ClusterHeld');
    expect(maintainedNode(world, 'pve3')?.message).to.contain(message);
    expect(world.proxmox.calls.filter((call) => call === 'takeRebootLock')).to.have.lengthOf.below(70);
    world.proxmox.power.lockAnswer = undefined;
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it('does not let a node reboot while another is down that a user has just rebooted without the lock', async () => {
    const world = createPolicyWorld();
    const { power } = world.proxmox;
    world.proxmox.onCall = (call) => {
      if (call !== 'takeRebootLock' || power.reboots.length > 0) return;
      // The reboot only becomes visible two seconds later.
      for (const guest of world.proxmox.guests.values()) if (guest.node === 'pve5') guest.node = 'pve4';
      void world.proxmox.rebootNode('pve5', new AbortController().signal, () => true);
    };
    world.maintain(ONE);
    expect(await world.run(2 * HOUR, () => isComplete(world))).to.equal(true);
    expect(rebooted(world)).to.deep.equal(['pve5', 'pve3']);
    expectNoHarm(world);
  });

  it('is not released by a former leader if the new leader has requested the reboot meanwhile', async () => {
    const world = createPolicyWorld();
    let isCertain = true;
    world.leadership = { isCertain: () => isCertain };
    world.proxmox.onCall = (call) => {
      const { status, ...rest } = world.maintenance();
      if (call !== 'rebootNode' || !status?.reboot) return;
      // This process was paused for so long that its successor has stored a new intent.
      isCertain = false;
      const reboot = { ...status.reboot, intentTime: '2030-01-01T00:00:00Z', requests: 2 };
      world.api.put({ ...rest, status: { ...status, reboot } });
    };
    world.maintain(ONE);
    await world.run(HOUR, () => !isCertain);
    expect(stateOf(world, 'pve3')).to.equal('Rebooting');
    expect(world.maintenance().status?.reboot?.requests).to.equal(2);
    expect(world.proxmox.power.lock).to.contain('pve3 reboots.');
  });

  it('is replaced by a time slot and the preflight check if the token may not create pools', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.mayLock = false;
    world.proxmox.onCall = (call) => {
      // A user reboots another node first, which only becomes visible seconds later.
      if (call === 'takeRebootLock' && world.proxmox.power.reboots.length === 0)
        world.proxmox.power.rebootByHand('pve5');
    };
    world.maintain(ONE);
    expect(await world.run(2 * HOUR, () => isComplete(world))).to.equal(true);
    expect(world.proxmox.power.reboots.map(({ node }) => node)).to.deep.equal(['pve5', 'pve3']);
    const told = world.events.find(({ reason }) => reason === 'NodeRebooting');
    expect(told?.message).to.contain('Pool.Allocate on /pool');
    expectNoHarm(world);
  });
});
