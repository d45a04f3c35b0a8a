import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { expectNoHarm, isComplete, stateOf } from '../policies/maintenance-assertions.ts';
import { setCheckpoints } from '../policies/own-namespace.ts';
import { createPolicyWorld, type PolicyWorld } from '../policies/policy-world.ts';

/** Small worlds and steps for tests of what a maintenance acquires and releases. */

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const BOUND = 900;
export const PVE1 = { nodes: ['pve1'], guestsThatCannotMove: 'Shutdown' } as const;

/** Adds a guest that cannot leave pve1 and has no `onboot`. */
export function addManualGuest({ proxmox }: PolicyWorld, vmid: number): void {
  proxmox.addGuest(vmid, 'pve1');
  proxmox.withLocalDisks.add(vmid);
  proxmox.power.mayStop.set(vmid, 'ByHand');
}

/** Three nodes with an outdated kernel. pve1 has the guest 100, pve2 has 101, and so on. */
export function outdatedWorld(guestsEach = 1): PolicyWorld {
  const world = createPolicyWorld(3, guestsEach);
  for (const node of ['pve1', 'pve2', 'pve3'])
    world.proxmox.power.kernels.set(node, ['6.14.8-1-pve', '6.17.2-1-pve']);
  return world;
}

/** An outdated world whose pve1 also has the guest `BOUND`. */
export function boundWorld(): PolicyWorld {
  const world = outdatedWorld();
  addManualGuest(world, BOUND);
  return world;
}

/** Adds the namespace `other`, whose objects know nothing of those in `lab` although they share its nodes. */
export function addTenant(world: PolicyWorld): void {
  world.proxmox.identityProven = false;
  world.setCluster('Ready');
  world.putCluster('other/lab');
  world.setCluster('Ready', 'other/lab');
}

export async function runUntil(world: PolicyWorld, state: string): Promise<void> {
  expect(await world.run(3 * HOUR, () => stateOf(world, 'pve1') === state), `pve1 is ${state}`).to.equal(
    true,
  );
}

export function conditionMessage(
  world: PolicyWorld,
  type: 'Ready' | 'Stalled',
  name?: string,
): string | undefined {
  return findCondition(world.maintenance(name).status?.conditions, type)?.message;
}

/** Recreates the PveCluster and the maintenance with new UIDs, for a new operator with these checkpoints. */
export function restore(
  world: PolicyWorld,
  { spec, status }: Pick<StoredMaintenance, 'spec' | 'status'>,
  checkpoints = {},
): void {
  setCheckpoints(world.ownApi, checkpoints);
  world.api.remove('NodeMaintenance', 'lab/kernel');
  world.removeCluster();
  world.putCluster();
  world.setCluster('Ready');
  world.maintain(spec);
  if (status) world.api.put({ ...world.maintenance(), status });
  world.restart();
}

/** The maintenance completes, with every guest running and nothing held. */
export async function expectCleanEnd(world: PolicyWorld): Promise<void> {
  expect(await world.run(3 * HOUR, () => isComplete(world)), conditionMessage(world, 'Ready')).to.equal(true);
  expect(world.proxmox.power.lock).to.equal(undefined);
  expect(world.maintenance().metadata.finalizers ?? []).to.deep.equal([]);
  expect([...world.proxmox.guests.values()].filter(({ status }) => status !== 'running')).to.deep.equal([]);
  expectNoHarm(world);
}

/** Every later read returns the inventory as it is now. */
export async function freezeInventory({ proxmox }: PolicyWorld): Promise<void> {
  const inventory = await proxmox.readInventory(new AbortController().signal);
  proxmox.readInventory = async () => inventory;
}
