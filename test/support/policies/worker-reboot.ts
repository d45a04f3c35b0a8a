import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { addBoundGuest, addKubernetesNode, addPod, cordonedNodes, runKubelets } from './kubernetes-nodes.ts';
import { guestsOn, isComplete, rebooted } from './maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from './policy-world.ts';

/** A world in which pve3 is to reboot with the guest 900, which cannot leave it. */

export const MINUTE = 60_000;
export const REBOOT_PVE3 = {
  nodes: ['pve3'],
  onlyIf: 'Always',
  guestsThatCannotMove: 'Shutdown',
  timeouts: { drain: '15m' },
};

export function worldWithGuest(): PolicyWorld {
  const world = createPolicyWorld(4, 1);
  world.evictsPodsFor = ['lab'];
  addBoundGuest(world, 900, 'pve3');
  world.lookForNodes();
  world.maintain(REBOOT_PVE3);
  return world;
}

/** The guest is the Node worker-1, with the pod `web` and the DaemonSet's pod `logs`. */
export function worldWithWorker(): PolicyWorld {
  const world = worldWithGuest();
  addKubernetesNode(world.api, 'worker-1', 900);
  addPod(world.api, 'web', 'worker-1');
  addPod(world.api, 'logs', 'worker-1', { owner: 'DaemonSet' });
  return world;
}

export function messageOf(world: PolicyWorld, type: 'Ready' | 'Stalled' = 'Ready'): string | undefined {
  return findCondition(world.maintenance().status?.conditions, type)?.message;
}

export async function runUntil(world: PolicyWorld, isDone: () => boolean, minutes = 60): Promise<void> {
  const wasDone = await world.run(minutes * MINUTE, isDone);
  expect(wasDone, JSON.stringify(world.api.all('NodeMaintenance'))).to.equal(true);
}

/** Runs with kubelets until the host has rebooted once and every node is given back. */
export async function finish(world: PolicyWorld, api = world.api): Promise<void> {
  await runUntil(world, () => {
    runKubelets(world);
    runKubelets(world, api);
    return isComplete(world) && cordonedNodes(api).length === 0;
  });
  expect(rebooted(world)).to.deep.equal(['pve3']);
}

/** The maintenance waits with this message, and has migrated, cordoned and evicted nothing. */
export async function expectUntouched(world: PolicyWorld, message: string, api = world.api): Promise<void> {
  const guests = guestsOn(world, 'pve3');
  await world.run(5 * MINUTE);
  expect(messageOf(world)).to.include(message);
  expect(rebooted(world)).to.deep.equal([]);
  expect(guestsOn(world, 'pve3')).to.deep.equal(guests);
  const writes = api.calls.filter(
    ({ call, dryRun, body = {} }) => (call === 'evict' && !dryRun) || 'spec' in body,
  );
  expect(writes.filter(({ kind }) => ['Node', 'Pod'].includes(kind.kind))).to.deep.equal([]);
}
