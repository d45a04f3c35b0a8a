// @extended: It is slow.
import { expect } from 'chai';
import { apiError } from '../../../support/kubernetes/fake-api-client.ts';
import {
  BOUND,
  boundWorld,
  conditionMessage,
  expectCleanEnd,
  freezeInventory,
  HOUR,
  MINUTE,
  outdatedWorld,
  PVE1,
  runUntil,
} from '../../../support/maintenance/recovery-world.ts';
import { addKubernetesNode, addPod, cordonedNodes } from '../../../support/policies/kubernetes-nodes.ts';
import {
  isComplete,
  isLeaving,
  maintenanceCondition,
} from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';

const UNLOCK = '`pvesh delete /pools/pve-cslb-reboot`';

/** pve1 is drained and locked, and its Kubernetes node is cordoned with a pod that may not leave. */
async function holdEverything(): Promise<PolicyWorld> {
  const world = boundWorld();
  addKubernetesNode(world.api, 'worker', BOUND);
  addPod(world.api, 'db', 'worker');
  world.api.protectedPods.add('shop/db');
  world.evictsPodsFor = ['lab'];
  world.lookForNodes();
  world.maintain(PVE1);
  expect(await world.run(HOUR, () => cordonedNodes(world.api).length > 0)).to.equal(true);
  expect(world.proxmox.power.lock).to.contain('pve1 is in maintenance.');
  return world;
}

describe('the lock and the cordons of a maintenance', () => {
  const removeCluster = (world: PolicyWorld) => world.api.remove('PveCluster', 'lab/lab');
  const remove = (world: PolicyWorld) => world.removeMaintenance();
  const suspend = (world: PolicyWorld) => world.maintain({ ...PVE1, suspend: true });
  const restart = (world: PolicyWorld) => world.restart();
  const breakInventory = (world: PolicyWorld) => world.proxmox.fail('readInventory', 'ServerError', 999);
  for (const [what, ...steps] of [
    ['the maintenance is suspended', suspend],
    ['the maintenance is suspended while the inventory is unreadable', breakInventory, suspend],
    ['the maintenance is deleted and the operator restarts', remove, restart],
    ['the PveCluster is deleted', removeCluster],
    ['the maintenance and its PveCluster are deleted together', removeCluster, remove],
  ] as const) {
    it(`are released if ${what}`, async () => {
      const world = await holdEverything();
      for (const step of steps) step(world);
      await world.run(MINUTE);
      expect(world.proxmox.power.lock).to.equal(undefined);
      expect(cordonedNodes(world.api)).to.deep.equal([]);
      expect(world.api.read('NodeMaintenance', 'lab/kernel')?.metadata.finalizers ?? []).to.deep.equal([]);
    });
  }

  it('can be released with plain kubectl, as the condition Stalled suggests if reconciles keep failing', async () => {
    const world = await holdEverything();
    breakInventory(world);
    await world.run(HOUR);
    expect(conditionMessage(world, 'Stalled')).to.include(
      '`kubectl annotate --overwrite --field-manager cslb -n lab nmaint kernel pve-cslb.io/stopped="$(date -u +%FT%TZ)"`',
    );
  });

  it("delay the maintenance's deletion until they are released, and the condition Stalled says how to release them by hand", async () => {
    const world = await holdEverything();
    world.proxmox.power.keepsLock = true;
    world.removeMaintenance();
    await world.run(11 * MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.contain(UNLOCK).and.contain('"finalizers":null');
    world.proxmox.power.keepsLock = false;
    expect(await world.run(2 * MINUTE, () => !isLeaving(world))).to.equal(true);
    expect(world.proxmox.power.lock).to.equal(undefined);
  });

  it('keep the maintenance from completing, and stall it, if a Kubernetes Node cannot be uncordoned', async () => {
    const world = await holdEverything();
    world.api.protectedPods.clear();
    await runUntil(world, 'Rebooting');
    world.api.failKind('patch', 'Node', apiError(500));
    expect(await world.run(30 * MINUTE, () => isComplete(world))).to.equal(false);
    expect(conditionMessage(world, 'Stalled')).to.contain('kubectl uncordon worker');
  });

  it("keep the maintenance from completing, and stall it, if the lock's pool cannot be deleted", async () => {
    const world = boundWorld();
    world.proxmox.power.keepsLock = true;
    world.maintain(PVE1);
    expect(await world.run(30 * MINUTE, () => isComplete(world))).to.equal(false);
    expect(conditionMessage(world, 'Stalled')).to.contain(UNLOCK);
    world.proxmox.power.keepsLock = false;
    await expectCleanEnd(world);
  });

  for (const state of ['Draining', 'Rebooting']) {
    it(`are released despite failed DELETE requests if a maintenance without a finalizer is deleted while its node is ${state}`, async () => {
      const world = boundWorld();
      world.isNamespaced = true;
      world.maintain(PVE1);
      await runUntil(world, state);
      world.removeMaintenance();
      world.restart();
      await world.adoptOrphan();
      world.proxmox.fail('releaseRebootLock', 'ServerError', 2);
      await world.run(15 * MINUTE);
      expect(world.proxmox.power.lock).to.equal(undefined);
    });
  }
});

describe('the guests that a reboot has shut down', () => {
  it('are started even if the maintenance is deleted and their node boots later than timeouts.reboot', async () => {
    const world = boundWorld();
    world.proxmox.power.bootMs = 30 * MINUTE;
    world.maintain(PVE1);
    await runUntil(world, 'Rebooting');
    world.removeMaintenance();
    await world.run(HOUR);
    expect(world.proxmox.power.starts).to.deep.equal([BOUND]);
  });

  it('are started even if the PveCluster is deleted during the reboot', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Rebooting');
    world.api.remove('PveCluster', 'lab/lab');
    await world.run(15 * MINUTE);
    expect(world.proxmox.power.starts).to.deep.equal([BOUND]);
    expect(world.proxmox.power.lock).to.equal(undefined);
  });

  it('are named in the condition Stalled, with their start command, if Proxmox stays unreadable', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Settling');
    world.proxmox.fail('readInventory', 'Unreachable', 999);
    await world.run(25 * MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.contain('startall --force 1 --vms 900`');
  });

  it('are named in the condition Stalled, with their start command, if Proxmox keeps returning the inventory from before the reboot', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Drained');
    await freezeInventory(world);
    await world.run(25 * MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.contain('startall --force 1 --vms 900`');
  });

  it('do not keep the maintenance from completing if a user has deleted them', async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Settling');
    world.proxmox.removeGuest(BOUND);
    await expectCleanEnd(world);
  });
});

describe('a maintenance that cannot proceed', () => {
  it('stalls at once with the reason NoRoom if the targets lack memory, and suggests placement.overfill', async () => {
    const world = outdatedWorld();
    world.proxmox.addGuest(100, 'pve1', { memoryBytes: 60 * 2 ** 30 });
    world.proxmox.addGuest(101, 'pve2', { memoryBytes: 60 * 2 ** 30 });
    world.proxmox.addGuest(102, 'pve3', { memoryBytes: 60 * 2 ** 30 });
    world.maintain(PVE1);
    await world.run(5 * MINUTE);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NoRoom');
    expect(conditionMessage(world, 'Stalled')).to.contain('`placement.overfill: Allow`');
    expect(world.events.map(({ type, reason }) => `${type} ${reason}`)).to.deep.equal(['Warning NoRoom']);
  });

  it('stalls only after timeouts.drain if a node is unavailable, even across a restart, and continues when the node is back', async () => {
    const world = outdatedWorld();
    world.proxmox.unknownNodes.add('pve3');
    world.maintain({ ...PVE1, timeouts: { drain: '10m' } });
    await world.run(9 * MINUTE);
    expect(maintenanceCondition(world, 'Stalled')).to.equal(undefined);
    await world.run(3 * MINUTE);
    world.restart();
    await world.run(2 * MINUTE);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NodeUnavailable');
    world.proxmox.unknownNodes.clear();
    await expectCleanEnd(world);
  });
});
