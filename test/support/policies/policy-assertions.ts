import { expect } from 'chai';
import type { HistoryEntry } from '../../../src/api/generated/balance-policy.ts';
import type { PolicyWorld } from './policy-world.ts';

export function isBalanced(world: PolicyWorld, name = 'lab'): boolean {
  return conditionOf(world, 'Balanced', name) === 'True Balanced';
}

/** Returns a condition's status and reason, such as `True Balanced`, or undefined if it is absent. */
export function conditionOf(world: PolicyWorld, type: string, name = 'lab'): string | undefined {
  const found = world.policy(name).status?.conditions?.find((condition) => condition.type === type);
  return found && `${found.status} ${found.reason}`;
}

export function messageOf(world: PolicyWorld, type: string, name = 'lab'): string {
  return world.policy(name).status?.conditions?.find((condition) => condition.type === type)?.message ?? '';
}

export function inFlight(world: PolicyWorld, name = 'lab') {
  return world.policy(name).status?.migrations ?? [];
}

export function history(world: PolicyWorld, name = 'lab'): readonly HistoryEntry[] {
  return world.policy(name).status?.history ?? [];
}

/** Returns the history as `100 Succeeded`, oldest first. */
export function outcomes(world: PolicyWorld, name = 'lab'): readonly string[] {
  return history(world, name)
    .map(({ vmid, outcome }) => `${vmid} ${outcome}`)
    .toReversed();
}

/** Asserts that every task of the operator is recorded exactly once, and that there were no violations. */
export function expectConsistentRecord(world: PolicyWorld, names: readonly string[] = ['lab']): void {
  expect(world.violations, 'violations').to.deep.equal([]);
  const recorded = names.flatMap((name) => [...history(world, name), ...inFlight(world, name)]);
  const ids = recorded.map(({ id }) => id);
  expect(ids, 'ids of the record').to.have.lengthOf(new Set(ids).size);
  const upids = recorded.flatMap(({ upid }) => upid ?? []).toSorted();
  const ours = world.proxmox.tasks.filter(({ user }) => user === world.proxmox.user).map(({ upid }) => upid);
  expect(upids, 'tasks of the record').to.deep.equal(ours.toSorted());
}
