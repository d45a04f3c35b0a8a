// @extended: It is slow.
import { expect } from 'chai';
import { apiError } from '../../support/kubernetes/fake-api-client.ts';
import {
  BOUND,
  boundWorld,
  conditionMessage,
  HOUR,
  MINUTE,
  PVE1,
  runUntil,
} from '../../support/maintenance/recovery-world.ts';
import {
  addKubernetesNode,
  addOtherCluster,
  addPod,
  cordonedNodes,
} from '../../support/policies/kubernetes-nodes.ts';
import { expectNoHarm, isComplete, rebooted } from '../../support/policies/maintenance-assertions.ts';
import {
  checkpointData,
  dismissProblem,
  reportedProblem,
  setCheckpoints,
} from '../../support/policies/own-namespace.ts';
import type { PolicyWorld } from '../../support/policies/policy-world.ts';
import { REBOOT_PVE3, worldWithGuest } from '../../support/policies/worker-reboot.ts';

const START = '`pvesh create /nodes/pve1/startall --force 1 --vms 900`';
const UNLOCK = '`pvesh delete /pools/pve-cslb-reboot`';
const UNCORDON = '`kubectl uncordon worker-1 && kubectl annotate node worker-1 pve-cslb.io/drained-`';

const statusOfGuest = ({ proxmox }: PolicyWorld) => proxmox.guests.get(BOUND)?.status;
const problemOf = ({ ownApi }: PolicyWorld) => reportedProblem(ownApi);

/** pve1 reboots, and has shut its guest down. */
async function rebooting(prepare?: (world: PolicyWorld) => void): Promise<PolicyWorld> {
  const world = boundWorld();
  world.isNamespaced = true;
  prepare?.(world);
  world.maintain(PVE1);
  expect(await world.run(HOUR, () => statusOfGuest(world) === 'stopped')).to.equal(true);
  return world;
}

/** worker-1 of another Kubernetes cluster is cordoned, and a budget keeps its pod there. */
async function cordoned(isNamespaced = true) {
  const world = worldWithGuest();
  world.isNamespaced = isNamespaced;
  const other = addOtherCluster(world);
  addKubernetesNode(other.client, 'worker-1', 900);
  addPod(other.client, 'web', 'worker-1');
  other.client.protectedPods.add('shop/web');
  expect(await world.run(HOUR, () => cordonedNodes(other.client).length > 0)).to.equal(true);
  return { world, other };
}

function deleteAllAndRestart(world: PolicyWorld): void {
  world.removeMaintenance();
  world.removeCluster();
  world.restart();
}

async function expectCleanedUp(world: PolicyWorld): Promise<void> {
  await world.run(HOUR);
  expect(statusOfGuest(world)).to.equal('running');
  expect(world.proxmox.power.lock).to.equal(undefined);
  expect(checkpointData(world.ownApi)).to.deep.equal({});
  expect(rebooted(world)).to.deep.equal(['pve1']);
  expectNoHarm(world);
}

describe('when a maintenance and its PveCluster are deleted just before an operator restart, the operator', () => {
  for (const isNamespaced of [true, false]) {
    it(`reports the commands that start the stopped guest and release the lock, if the maintenance had ${isNamespaced ? 'no' : 'a'} finalizer`, async () => {
      const world = await rebooting((each) => Object.assign(each, { isNamespaced }));
      deleteAllAndRestart(world);
      await world.run(MINUTE);
      expect(world.api.all('NodeMaintenance')).to.deep.equal([]);
      expect(problemOf(world))
        .to.include("The NodeMaintenance 'lab/kernel' is deleted")
        .and.include("PveCluster 'lab/lab' is gone")
        .and.include(START)
        .and.include(UNLOCK);
    });
  }

  it("reports the command that uncordons the maintenance's Node in another Kubernetes cluster", async () => {
    const { world } = await cordoned();
    deleteAllAndRestart(world);
    await world.run(MINUTE);
    expect(problemOf(world)).to.include(UNCORDON).and.not.include('retry-nodes');
  });

  it('keeps reporting the leftovers across further restarts, until a user dismisses the report', async () => {
    const world = await rebooting();
    deleteAllAndRestart(world);
    await world.run(MINUTE);
    const problem = problemOf(world);
    world.restart();
    expect(await world.run(30 * HOUR, () => problemOf(world) !== problem)).to.equal(false);
    await dismissProblem(world.ownApi);
    world.restart();
    await world.run(2 * MINUTE);
    expect(checkpointData(world.ownApi)).to.deep.equal({});
    const { reconciles } = world;
    await world.run(HOUR);
    expect(world.reconciles).to.equal(reconciles);
  });

  it('reports the leftovers again if the checkpoint ConfigMap is emptied', async () => {
    const world = await rebooting();
    deleteAllAndRestart(world);
    await world.run(MINUTE);
    setCheckpoints(world.ownApi, {});
    world.syncCheckpoints();
    await world.run(10 * MINUTE);
    expect(problemOf(world)).to.include(START);
  });

  it('cleans up once a user restores the PveCluster', async () => {
    const world = await rebooting();
    deleteAllAndRestart(world);
    await world.run(5 * HOUR);
    world.putCluster();
    world.setCluster('Ready');
    await expectCleanedUp(world);
  });

  it('starts no guest if a new PveCluster of the same name points to another Proxmox cluster', async () => {
    const world = await rebooting();
    deleteAllAndRestart(world);
    world.putCluster();
    world.setCluster({ ...world.readyCluster(), identity: 'another' });
    await world.run(HOUR);
    expect(world.proxmox.power.starts).to.deep.equal([]);
    expect(problemOf(world)).to.include('now points to another cluster').and.include(START);
  });

  it('hands the cordoned Node over to a new maintenance of the same name', async () => {
    const { world } = await cordoned();
    deleteAllAndRestart(world);
    await world.run(MINUTE);
    world.putCluster();
    world.setCluster('Ready');
    world.maintain({ ...REBOOT_PVE3, suspend: true });
    await world.run(2 * MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.include(UNCORDON);
    expect(problemOf(world)).to.equal(undefined);
  });
});

describe('when a maintenance is deleted but its PveCluster remains, the operator', () => {
  it('starts the stopped guest after a restart, even if the token cannot take the lock', async () => {
    const world = await rebooting(({ proxmox }) => Object.assign(proxmox.power, { mayLock: false }));
    expect(world.proxmox.power.lock).to.equal(undefined);
    world.removeMaintenance();
    world.setCluster(undefined);
    world.restart();
    expect(await world.run(2 * MINUTE, () => problemOf(world) !== undefined)).to.equal(false);
    world.setCluster('Ready');
    await expectCleanedUp(world);
  });

  for (const lastWrite of [1, 2]) {
    it(`cleans up with what is stored in the lock if all checkpoint writes after number ${lastWrite} fail`, async () => {
      const world = await rebooting(({ ownApi }) => {
        ownApi.failNth('patch', lastWrite + 1, apiError(503));
        ownApi.fail('patch', apiError(503), { times: 1_000 });
      });
      world.removeMaintenance();
      world.restart();
      await world.run(HOUR);
      expect(statusOfGuest(world)).to.equal('running');
      expect(world.proxmox.power.lock).to.equal(undefined);
    });
  }

  it('hands a failed node and its stopped guest over to a new maintenance of the same name', async () => {
    const world = await rebooting();
    world.proxmox.power.bootMs = 2 * HOUR;
    await runUntil(world, 'Failed');
    world.removeMaintenance();
    await world.run(10 * MINUTE);
    world.restart();
    world.maintain(PVE1);
    await world.run(MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.include('did not return').and.include(START);
    await world.run(HOUR);
    await expectCleanedUp(world);
  });

  it("keeps reporting that Proxmox rejects the guest's start, and retries at most every five minutes", async () => {
    const world = await rebooting();
    let requests = 0;
    world.proxmox.startGuests = async () => {
      requests += 1;
      return { kind: 'Refused', message: 'no' };
    };
    world.removeMaintenance();
    await world.run(15 * MINUTE);
    expect(await world.run(HOUR, () => !problemOf(world)?.includes(START))).to.equal(false);
    expect(requests).to.be.within(2, 15);
  });

  it('releases the lock and the cordon, but starts no guest, once a user dismisses the report of leftovers', async () => {
    const { world, other } = await cordoned();
    other.client.protectedPods.clear();
    world.proxmox.power.mayStop.set(BOUND, 'ByHand');
    world.proxmox.power.bootMs = 2 * HOUR;
    await world.run(HOUR, () => statusOfGuest(world) === 'stopped');
    world.removeMaintenance();
    await world.run(HOUR);
    expect(problemOf(world)).to.include('--vms 900').and.include(UNLOCK).and.include(UNCORDON);
    await dismissProblem(world.ownApi);
    world.syncCheckpoints();
    await world.run(3 * HOUR);
    expect(world.proxmox.power.lock).to.equal(undefined);
    expect(cordonedNodes(other.client)).to.deep.equal([]);
    expect(checkpointData(world.ownApi)).to.deep.equal({});
    expect(world.proxmox.power.starts).to.deep.equal([]);
  });

  it('reports the stopped guest while its node is overdue, and starts the guest when the node is back', async () => {
    const world = await rebooting();
    world.proxmox.power.bootMs = 2 * HOUR;
    world.removeMaintenance();
    await world.run(10 * MINUTE);
    expect(problemOf(world)).to.equal(undefined);
    await world.run(HOUR);
    expect(problemOf(world)).to.include(START);
    await world.run(HOUR);
    await expectCleanedUp(world);
  });

  it('reports the guest of an offline node as stopped, even if stale statistics show the guest running', async () => {
    const world = await rebooting();
    world.proxmox.power.bootMs = 2 * HOUR;
    Object.assign(world.proxmox.guests.get(BOUND) ?? {}, { status: 'running' });
    world.removeMaintenance();
    await world.run(HOUR);
    expect(problemOf(world)).to.include(START);
  });

  it('does not start the guest if its node took 30 hours to boot, and reports the guest until a user starts it', async () => {
    const world = await rebooting();
    world.proxmox.power.bootMs = 30 * HOUR;
    world.removeMaintenance();
    await world.run(32 * HOUR);
    expect(world.proxmox.power.lock).to.equal(undefined);
    expect(problemOf(world)).to.include(START);
    Object.assign(world.proxmox.guests.get(BOUND) ?? {}, { status: 'running' });
    await expectCleanedUp(world);
  });

  it("reports a guest that fails to start, even after the maintenance's finalizer is gone", async () => {
    const world = await rebooting((each) => Object.assign(each, { isNamespaced: false }));
    world.proxmox.power.failingStarts.add(BOUND);
    world.removeMaintenance();
    await world.run(2 * HOUR);
    expect(problemOf(world)).to.include(START);
  });

  it('starts the guest after a late boot and its own restart, although the finalizer and the lock are gone', async () => {
    const world = await rebooting((each) => Object.assign(each, { isNamespaced: false }));
    world.proxmox.power.bootMs = 30 * MINUTE;
    world.removeMaintenance();
    await world.run(25 * MINUTE);
    expect(world.proxmox.power.lock).to.equal(undefined);
    world.restart();
    await expectCleanedUp(world);
  });

  it('uncordons the Kubernetes Node at once, in case the operator is uninstalled next', async () => {
    const { world, other } = await cordoned();
    world.removeMaintenance();
    await world.run(1_000);
    expect(cordonedNodes(other.client)).to.deep.equal([]);
  });

  it('reports a Proxmox cluster that stays unreachable, and cleans up once the cluster is ready', async () => {
    const world = await rebooting();
    world.removeMaintenance();
    world.setCluster({ ...world.readyCluster(), kind: 'NotReady', reason: 'Unreachable', message: 'No.' });
    await world.run(HOUR);
    expect(problemOf(world)).to.include('is not ready').and.include(START);
    world.setCluster('Ready');
    await expectCleanedUp(world);
  });

  it('reports a lock that cannot be deleted, until the deletion succeeds', async () => {
    const world = await rebooting();
    world.proxmox.power.keepsLock = true;
    world.removeMaintenance();
    await world.run(HOUR);
    expect(problemOf(world)).to.include(UNLOCK).and.not.include(START);
    world.proxmox.power.keepsLock = false;
    await expectCleanedUp(world);
  });

  it('reports a Kubernetes Node that it may not uncordon, until the permission is granted', async () => {
    const { world, other } = await cordoned();
    other.client.failKind('patch', 'Node', apiError(403));
    world.removeMaintenance();
    await world.run(MINUTE);
    expect(problemOf(world)).to.include(UNCORDON);
    other.client.failKind('patch', 'Node', undefined);
    await world.run(2 * MINUTE);
    expect(cordonedNodes(other.client)).to.deep.equal([]);
    expect(checkpointData(world.ownApi)).to.deep.equal({});
  });
});

describe('a maintenance that RBAC forbids the operator to read', () => {
  it('keeps its lock and its cordon for two minutes, because the permission may come back', async () => {
    const { world, other } = await cordoned();
    world.api.failKind('get', 'NodeMaintenance', apiError(403));
    const isReleased = () => cordonedNodes(other.client).length === 0 || !world.proxmox.power.lock;
    expect(await world.run(2 * MINUTE, isReleased)).to.equal(false);
    await world.run(2 * MINUTE);
    expect([cordonedNodes(other.client), world.proxmox.power.lock]).to.deep.equal([[], undefined]);
  });
});

describe('the checkpoint of a maintenance', () => {
  it('lists the guest to start before the reboot is requested, and is written at most ten times for one node', async () => {
    const world = boundWorld();
    let atReboot = '';
    world.proxmox.onCall = (call) => {
      if (call === 'rebootNode') atReboot = Object.values(checkpointData(world.ownApi)).join();
    };
    world.maintain(PVE1);
    await expectCleanedUp(world);
    expect(atReboot).to.include('"guests":[900]');
    expect(world.ownApi.calls.filter(({ call }) => call === 'patch').length).to.be.at.most(10);
  });

  it('causes one warning, and does not block the reboot, if the operator may not write the ConfigMap', async () => {
    const world = await rebooting(({ ownApi }) => ownApi.failKind('patch', 'ConfigMap', apiError(403)));
    await expectCleanedUp(world);
    expect(isComplete(world)).to.equal(true);
    const warnings = world.logger.lines.filter(({ message }) => message.startsWith('Checkpoints'));
    expect(warnings).to.have.length(1);
  });

  it('is removed once a user has removed the finalizer of a stalled deletion', async () => {
    const { world } = await cordoned(false);
    deleteAllAndRestart(world);
    await world.run(15 * MINUTE);
    expect(conditionMessage(world, 'Stalled')).to.include(UNCORDON);
    world.api.remove('NodeMaintenance', 'lab/kernel');
    await world.run(HOUR);
    expect(checkpointData(world.ownApi)).to.deep.equal({});
  });

  it("is kept and reported if another tool's finalizer delays the deletion", async () => {
    const world = await rebooting();
    const stored = world.maintenance();
    world.api.put({ ...stored, metadata: { ...stored.metadata, finalizers: ['foregroundDeletion'] } });
    deleteAllAndRestart(world);
    await world.run(MINUTE);
    world.api.remove('NodeMaintenance', 'lab/kernel');
    await world.run(2 * MINUTE);
    expect(problemOf(world)).to.include(START);
  });

  it('is removed without touching malformed or foreign entries of the ConfigMap', async () => {
    const foreign = { 'one.json': '{"kind":"NodeMaintenance"', 'two.json': '{}', notes: 'mine' };
    const world = await rebooting();
    setCheckpoints(world.ownApi, { ...checkpointData(world.ownApi), ...foreign });
    world.removeMaintenance();
    world.restart();
    await world.run(HOUR);
    expect(statusOfGuest(world)).to.equal('running');
    expect(checkpointData(world.ownApi)).to.deep.equal(foreign);
  });
});
