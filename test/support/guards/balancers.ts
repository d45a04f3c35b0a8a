import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../src/api/generated/balance-policy.ts';
import type { NodeMaintenanceStatus } from '../../../src/api/generated/node-maintenance.ts';
import type { WatchRecord } from '../../../src/migrations/watch/watch-record.ts';
import type { StoredCluster, StoredPolicy } from '../../../src/resources/kinds.ts';
import { createBalanceWorld } from '../commands/balance-world.ts';
import { appliedPolicy } from '../policies/applied-policy.ts';
import { createMaintenanceObjects } from '../policies/maintenance-objects.ts';
import { policySpec } from '../policies/policy-spec.ts';
import { createPolicyWorld, type PolicyWorld } from '../policies/policy-world.ts';
import type { FakeProxmoxCluster } from '../proxmox-cluster/fake-proxmox-cluster.ts';
import { addGuests, NODE_COUNT, requestsOf } from './small-cluster.ts';

/** Something that balances the small cluster by a policy. Each kind wires the limits on its own. */
export interface Balancer {
  readonly proxmox: FakeProxmoxCluster;
  status(): BalancePolicyStatus;
  /** Stores what earlier work has left. */
  remember(status: BalancePolicyStatus, watch?: WatchRecord): void;
  /** Works for so many seconds, and returns all requests so far. */
  run(seconds: number): Promise<readonly string[]>;
}

export interface OperatorBalancer extends Balancer {
  readonly world: PolicyWorld;
}

/** Returns a world with the small cluster, and without a policy. */
export function createSmallWorld(): PolicyWorld {
  const world = createPolicyWorld(NODE_COUNT, 0);
  addGuests(world.proxmox);
  return world;
}

export async function requestsWithin(world: PolicyWorld, seconds: number): Promise<readonly string[]> {
  await world.run(seconds * 1_000);
  expect(world.violations).to.deep.equal([]);
  return requestsOf(world.proxmox);
}

export function storeWatch({ api, proxmox }: PolicyWorld, watch: WatchRecord): void {
  const cluster = api.read<StoredCluster>('PveCluster', 'lab/lab');
  if (cluster) api.put({ ...cluster, status: { ...cluster.status, identity: proxmox.identity, ...watch } });
}

/** Shows the operator another policy on the cluster, which is never reconciled and so keeps its status. */
export function showOtherPolicy(
  world: PolicyWorld,
  status: BalancePolicyStatus,
  spec: object = { mode: 'DryRun' },
): void {
  const applied = appliedPolicy('other', undefined, { spec }, 0);
  const other = { ...applied, metadata: { ...applied.metadata, uid: 'other', resourceVersion: '1' }, status };
  world.cachedPolicies = () => [...world.api.all<StoredPolicy>('BalancePolicy'), other as StoredPolicy];
}

/** Shows the operator a maintenance of pve6, which is never reconciled and so keeps its status. */
export function showOtherMaintenance(world: PolicyWorld, status: NodeMaintenanceStatus): void {
  const objects = createMaintenanceObjects(world.api, world.clock, () => undefined);
  objects.maintain({ action: 'Drain', nodes: ['pve6'] }, 'other');
  world.api.put({ ...objects.maintenance('other'), status });
}

export function byOperator(spec: object = {}): OperatorBalancer {
  const world = createSmallWorld();
  world.apply('lab', { spec });
  return {
    world,
    proxmox: world.proxmox,
    status: () => world.policy().status ?? {},
    remember(status, watch) {
      world.editStatus('lab', () => status);
      if (watch) storeWatch(world, watch);
    },
    run: (seconds) => requestsWithin(world, seconds),
  };
}

/** Each `run` is one `cslb balance --policy`, which is killed if it takes longer. */
export function byCommand(spec: object = {}, { retriesNodes = false } = {}): Balancer {
  const world = createBalanceWorld({ policy: policySpec(spec), emptyNodes: NODE_COUNT });
  const { proxmox } = world;
  addGuests(proxmox);
  return {
    proxmox,
    status: () => world.status ?? {},
    remember: world.remember,
    async run(seconds) {
      await world.run({ killedAfterMs: seconds * 1_000, retriesNodes });
      expect(world.violations).to.deep.equal([]);
      return requestsOf(proxmox);
    },
  };
}

export const BALANCERS = [
  ['the operator', byOperator],
  ['cslb balance', byCommand],
] as const;
