// @extended: It is slow.
import { expect } from 'chai';
import { OperatorError } from '../../../src/lib/errors.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import {
  BOUND,
  boundWorld,
  conditionMessage,
  expectCleanEnd,
  HOUR,
  MINUTE,
  outdatedWorld,
  PVE1,
  restore,
  runUntil,
} from '../../support/maintenance/recovery-world.ts';
import { addKubernetesNode, cordonedNodes, runKubelets } from '../../support/policies/kubernetes-nodes.ts';
import { isComplete, maintenanceCondition, rebooted } from '../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../support/policies/policy-world.ts';

const ALWAYS = 1_000;

describe('when its node can no longer be read, a finished maintenance', () => {
  async function completed(spec: object): Promise<PolicyWorld> {
    const world = outdatedWorld();
    world.maintain({ nodes: ['pve1'], ...spec });
    await expectCleanEnd(world);
    return world;
  }

  it('stops being Complete if a guest has appeared on the drained node', async () => {
    const world = await completed({ action: 'Drain' });
    world.proxmox.fail('readShutdownImpact', 'NodeUnreachable', ALWAYS);
    world.proxmox.addGuest(950, 'pve1');
    await world.run(2 * MINUTE);
    expect(isComplete(world)).to.equal(false);
  });

  for (const action of ['Drain', 'Reboot']) {
    it(`with the action ${action} stays Complete if the node was switched off`, async () => {
      const world = await completed({ action });
      world.proxmox.offline.add('pve1');
      expect(await world.run(HOUR, () => !isComplete(world))).to.equal(false);
    });
  }

  it('stalls if the node is up but its kernel versions stay unreadable', async () => {
    const world = await completed({});
    world.proxmox.fail('readKernels', 'ServerError', ALWAYS);
    await world.run(3 * HOUR);
    expect(isComplete(world)).to.equal(false);
    expect(conditionMessage(world, 'Stalled')).to.contain('whether pve1 needs a reboot');
  });

  it('stops being Complete if bootedBefore is set to a later time while the node is off', async () => {
    const world = await completed({});
    world.proxmox.offline.add('pve1');
    await world.run(HOUR);
    world.maintain({
      nodes: ['pve1'],
      onlyIf: 'BootedBefore',
      bootedBefore: formatTime(world.proxmox.now()),
    });
    await world.run(MINUTE);
    expect(isComplete(world)).to.equal(false);
  });
});

describe('a reboot during which all endpoints fail', () => {
  it('shows the command that starts its guests after the list of endpoints', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Rebooting');
    const failure =
      'https://pve1.example:8006 cannot be reached: there is no route to the host (EHOSTUNREACH). ';
    world.proxmox.readInventory = () => Promise.reject(new OperatorError('Unreachable', failure.repeat(12)));
    await world.run(HOUR);
    expect(conditionMessage(world, 'Stalled'))
      .to.contain('cannot be reached')
      .and.contain('startall --force 1 --vms 900`');
  });
});

describe('a cluster whose system reports cannot be read', () => {
  it('is rebooted only if the maintenance sets qdevice: None', async () => {
    const world = outdatedWorld();
    const { readShutdownImpact } = world.proxmox;
    world.proxmox.readShutdownImpact = async (node, signal, options) => ({
      ...(await readShutdownImpact(node, signal)),
      ...(!options?.hasNoQDevice && { quorum: { kind: 'Unreadable', detail: 'got timeout' } }),
    });
    world.maintain({ nodes: ['pve1'] });
    await world.run(HOUR);
    expect(rebooted(world)).to.deep.equal([]);
    world.maintain({ nodes: ['pve1'], qdevice: 'None' });
    await expectCleanEnd(world);
  });
});

describe('a blocked maintenance that has the lock', () => {
  it("stalls with the blocker's reason, even if an unrelated read fails every hour", async () => {
    const world = outdatedWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Draining');
    world.proxmox.power.stake = { ceph: { kind: 'Unreadable', detail: 'got timeout' } };
    for (let hour = 0; hour < 3; hour += 1) {
      world.proxmox.fail('readShutdownImpact', 'NodeUnreachable', 1);
      await world.run(HOUR);
    }
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True CephUnhealthy');
  });
});

describe('when it reboots the host of a Kubernetes Node, a maintenance', () => {
  async function rebooting(): Promise<PolicyWorld> {
    const world = boundWorld();
    world.evictsPodsFor = ['lab'];
    addKubernetesNode(world.api, 'worker-1', BOUND);
    world.lookForNodes();
    world.maintain(PVE1);
    await runUntil(world, 'Rebooting');
    return world;
  }

  async function runWithKubelets(world: PolicyWorld, milliseconds: number): Promise<void> {
    await world.run(milliseconds, () => {
      runKubelets(world);
      return isComplete(world);
    });
  }

  it('keeps the Node cordoned after being restored without its status, although the Node still looks Ready', async () => {
    const world = await rebooting();
    restore(world, { spec: world.maintenance().spec });
    await world.run(MINUTE);
    expect(cordonedNodes(world.api)).to.deep.equal(['worker-1']);
  });

  it("shows the guest's start command in the condition Stalled after being restored without its status", async () => {
    const world = await rebooting();
    await runWithKubelets(world, MINUTE);
    restore(world, { spec: world.maintenance().spec });
    await runWithKubelets(world, 30 * MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.contain('startall --force 1 --vms 900');
  });

  it('completes and uncordons the Node if the host stays off and nodesThatMayBeOff lists the host', async () => {
    const world = await rebooting();
    world.proxmox.power.broken.add('pve1');
    await runWithKubelets(world, 30 * MINUTE);
    world.proxmox.power.kernels.set('pve2', ['6.17.2-1-pve']);
    world.maintain({ ...PVE1, nodes: ['pve1', 'pve2'], nodesThatMayBeOff: ['pve1'] });
    await runWithKubelets(world, 15 * MINUTE);
    expect(isComplete(world), conditionMessage(world, 'Ready')).to.equal(true);
    expect(cordonedNodes(world.api)).to.deep.equal([]);
    expect(rebooted(world)).to.deep.equal(['pve1']);
  });
});
