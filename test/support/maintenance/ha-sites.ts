import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { type HomeRules, homeThenNext, openHaLab, withHomes } from './ha-lab.ts';
import { HA, nodes, ordinaryCluster, vm } from './ordinary-clusters.ts';

/** Three nodes of 32 GiB, and guests for them, for the tests of reboots with HA. */

export const NODES = nodes(3, 8, '32Gi').map((node) => ({ ...node, base: { cpu: 0.1, memory: '2Gi' } }));
export const OVERFILL = { placement: { overfill: 'Allow' } };
export const SET_MIGRATE = 'pvesh set /cluster/options --ha shutdown_policy=migrate';
export const BLOCKED = 3;

/** Returns a guest that uses this much memory. */
export function using(make: typeof vm, vmid: number, node: string, gibibytes: number, more: object = {}) {
  const demand = { cpu: 0.1, memory: `${Math.round(1_024 * gibibytes)}Mi` };
  return make(vmid, node, Math.ceil(gibibytes), { demand, ...more });
}

/** Returns three HA VMs for each node. */
export function threeEach(gibibytes: number): readonly GuestDocument[] {
  return [1, 2, 3].flatMap((host) =>
    [1, 2, 3].map((at) => using(vm, 100 * host + at, `pve${host}`, gibibytes, HA)),
  );
}

export function openLab(
  guests: readonly GuestDocument[],
  rules: HomeRules,
  changes: Partial<ScenarioDocument> = {},
) {
  return openHaLab(ordinaryCluster(guests, { nodes: NODES, ...withHomes(guests, rules), ...changes }));
}

export const RANKED = { nodesOf: homeThenNext };
