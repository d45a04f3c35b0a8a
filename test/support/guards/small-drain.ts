import type { NodeMaintenanceStatus } from '../../../src/api/generated/node-maintenance.ts';
import type { PolicyWorld } from '../policies/policy-world.ts';
import type { FakeProxmoxCluster } from '../proxmox-cluster/fake-proxmox-cluster.ts';
import { createSmallWorld, requestsWithin, showOtherPolicy } from './balancers.ts';
import { merged } from './field-paths.ts';

/**
 * A maintenance drains pve3 and its guests 301 and 302. The policy's rules leave each guest one target, and a drain
 * that could not end moves no guest.
 */

export const [A, B] = ['301 pve3 pve4', '302 pve3 pve5'];
export const DRAIN = { action: 'Drain', nodes: ['pve3'] };
export const pin = (vmid: number, node: string) => ({
  name: node,
  type: 'Pin',
  guests: { vmids: [vmid] },
  nodes: ['pve3', node],
});
export const POLICY = {
  mode: 'DryRun',
  migration: { concurrency: { total: 2, perNode: 3 } },
  placement: { rules: [pin(301, 'pve4'), pin(302, 'pve5'), pin(303, 'pve6')] },
};

export interface Drain {
  readonly given?: (proxmox: FakeProxmoxCluster, world: PolicyWorld) => void;
  readonly policy?: object;
  readonly spec?: object;
  readonly seconds?: number;
}

export async function startDrain({ given, policy = {}, spec }: Drain): Promise<PolicyWorld> {
  const world = createSmallWorld();
  world.proxmox.addGuest(302, 'pve3');
  showOtherPolicy(world, {}, merged(POLICY, policy));
  world.maintain({ ...DRAIN, ...spec });
  // A new maintenance waits some seconds for policies that are applied with it.
  await world.clock.advance(15_000);
  given?.(world.proxmox, world);
  return world;
}

export async function requestsOfDrain(drain: Drain): Promise<readonly string[]> {
  return (await requestsWithin(await startDrain(drain), drain.seconds ?? 1)).toSorted();
}

export function remember(world: PolicyWorld, status: NodeMaintenanceStatus): void {
  world.api.put({ ...world.maintenance(), status });
}
