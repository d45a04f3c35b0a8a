import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { MaintainedNode } from '../../../src/api/generated/node-maintenance.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import type { PolicyWorld } from './policy-world.ts';

/** Returns a condition's status and reason, such as `True Complete`, or undefined if it is absent. */
export function maintenanceCondition(
  world: PolicyWorld,
  type: 'Ready' | 'Stalled' | 'Complete',
  name?: string,
): string | undefined {
  const condition = findCondition(world.maintenance(name).status?.conditions, type);
  return condition && `${condition.status} ${condition.reason}`;
}

export function isComplete(world: PolicyWorld, name?: string): boolean {
  return maintenanceCondition(world, 'Complete', name)?.startsWith('True') ?? false;
}

/** Whether the maintenance was deleted but is still held by its finalizer. */
export function isLeaving({ api }: PolicyWorld, name = 'kernel'): boolean {
  const maintenance = api.read<StoredMaintenance>('NodeMaintenance', `lab/${name}`);
  return maintenance?.metadata.deletionTimestamp !== undefined;
}

export function maintainedNode(world: PolicyWorld, node: string, name?: string): MaintainedNode | undefined {
  return world.maintenance(name).status?.nodes?.find((each) => each.name === node);
}

export function stateOf(world: PolicyWorld, node: string, name?: string): string | undefined {
  return maintainedNode(world, node, name)?.state;
}

/** The nodes that the operator rebooted, in order. */
export function rebooted({ proxmox }: PolicyWorld): readonly string[] {
  return proxmox.power.reboots.filter(({ by }) => by === 'Operator').map(({ node }) => node);
}

export function guestsOn({ proxmox }: PolicyWorld, node: string): readonly number[] {
  return [...proxmox.guests.values()].filter((guest) => guest.node === node).map(({ vmid }) => vmid);
}

/**
 * Asserts that no guest was shut down, no second node was down, and no request was sent without a stored
 * intent.
 */
export function expectNoHarm(world: PolicyWorld): void {
  expect(world.violations).to.deep.equal([]);
  expect(world.proxmox.power.violations).to.deep.equal([]);
}
