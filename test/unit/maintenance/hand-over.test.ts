// @extended: It is slow.
import { expect } from 'chai';
import { apiError } from '../../support/kubernetes/fake-api-client.ts';
import {
  BOUND,
  boundWorld,
  expectCleanEnd,
  HOUR,
  MINUTE,
  PVE1,
  runUntil,
} from '../../support/maintenance/recovery-world.ts';
import { cordonedNodes } from '../../support/policies/kubernetes-nodes.ts';
import { expectNoHarm, rebooted } from '../../support/policies/maintenance-assertions.ts';
import { setCheckpoints } from '../../support/policies/own-namespace.ts';
import type { PolicyWorld } from '../../support/policies/policy-world.ts';
import { worldWithWorker } from '../../support/policies/worker-reboot.ts';

const OWN_POD = { namespace: 'lab', name: 'operator' };
const FINALIZER = ['pve-cslb.io/reboot'];
const finalizersOf = (world: PolicyWorld) => world.maintenance().metadata.finalizers ?? [];

/** pve1 reboots, and the operator runs in the namespace of the maintenance. */
async function rebooting(prepare?: (world: PolicyWorld) => void): Promise<PolicyWorld> {
  const world = Object.assign(boundWorld(), { ownPod: OWN_POD });
  prepare?.(world);
  world.maintain(PVE1);
  await runUntil(world, 'Rebooting');
  return world;
}

function putNamespace(
  { api }: PolicyWorld,
  metadata: object = { deletionTimestamp: '2026-01-01T00:00:00Z' },
) {
  api.put({ apiVersion: 'v1', kind: 'Namespace', metadata: { namespace: '', name: 'lab', ...metadata } });
}

/** Deletes the namespace, pods first, and installs the operator and the PveCluster again after a delay. */
async function reinstall(world: PolicyWorld, delayMs: number): Promise<void> {
  putNamespace(world);
  await world.shutDown();
  expect(finalizersOf(world)).to.deep.equal([]);
  world.removeMaintenance();
  world.removeCluster();
  setCheckpoints(world.ownApi, {});
  world.restart();
  await world.run(delayMs);
  world.putCluster();
  world.setCluster('Ready');
}

describe('an operator whose own namespace is deleted', () => {
  for (const delayMs of [MINUTE, 72 * HOUR]) {
    it(`lets a running reboot be finished by an operator that is installed ${delayMs / MINUTE} min later`, async () => {
      const world = await rebooting();
      await reinstall(world, delayMs);
      await world.adoptOrphan();
      await world.run(HOUR);
      expect(world.proxmox.power.starts).to.deep.equal([BOUND]);
      expect(world.proxmox.power.lock).to.equal(undefined);
      expect(rebooted(world)).to.deep.equal(['pve1']);
      expectNoHarm(world);
    });
  }

  it('lets a running reboot be finished by the same maintenance once that is applied again from Git', async () => {
    const world = await rebooting();
    await reinstall(world, MINUTE);
    world.maintain(PVE1);
    await world.adoptOrphan();
    await expectCleanEnd(world);
    expect(rebooted(world)).to.deep.equal(['pve1']);
  });

  it('lets the next operator start the guests that a reboot has shut down, even if their node has failed meanwhile', async () => {
    const world = await rebooting(({ proxmox }) => Object.assign(proxmox.power, { bootMs: HOUR }));
    await world.run(30 * MINUTE);
    expect(world.proxmox.power.lock).to.equal(undefined);
    await reinstall(world, HOUR);
    await world.adoptOrphan();
    await world.run(HOUR);
    expect(world.proxmox.power.starts).to.deep.equal([BOUND]);
  });

  it('ends a drain, and releases its cordon and its lock', async () => {
    const world = Object.assign(worldWithWorker(), { ownPod: OWN_POD });
    world.api.protectedPods.add('shop/web');
    expect(await world.run(HOUR, () => cordonedNodes(world.api).length > 0)).to.equal(true);
    putNamespace(world);
    await world.shutDown();
    expect(cordonedNodes(world.api)).to.deep.equal([]);
    expect(world.proxmox.power.lock).to.equal(undefined);
    expect(finalizersOf(world)).to.deep.equal([]);
  });

  it("keeps the maintenance's finalizer, and logs the start command, if no lock exists that could tell the next operator which guest is down", async () => {
    const world = await rebooting(({ proxmox }) => Object.assign(proxmox.power, { mayLock: false }));
    putNamespace(world);
    await world.shutDown();
    expect(finalizersOf(world)).to.deep.equal(FINALIZER);
    expect(JSON.stringify(world.logger.lines.at(-1))).to.include('startall --force 1 --vms 900');
  });

  it("keeps the maintenance's finalizer if the lock cannot be written", async () => {
    const world = await rebooting();
    world.proxmox.power.lockAnswer = { kind: 'Failed', message: 'no quorum' };
    putNamespace(world);
    await world.shutDown();
    expect(finalizersOf(world)).to.deep.equal(FINALIZER);
  });
});

describe('an operator that shuts down during a reboot', () => {
  const cases: Readonly<Record<string, (world: PolicyWorld) => void>> = {
    'is not being deleted': (world) => putNamespace(world, {}),
    'cannot be read': (world) => {
      putNamespace(world);
      world.api.failKind('get', 'Namespace', apiError(403));
    },
  };
  for (const [what, prepare] of Object.entries(cases)) {
    it(`keeps the finalizer and the lock if its namespace ${what}`, async () => {
      const world = await rebooting();
      const { lock } = world.proxmox.power;
      prepare(world);
      await world.shutDown();
      expect(finalizersOf(world)).to.deep.equal(FINALIZER);
      expect(world.proxmox.power.lock).to.equal(lock);
    });
  }
});
