import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { ACTIONS } from '../api/maintenance-actions.ts';
import { maintenancePeer } from '../physical-cluster/peers.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import { type NodeReading, readPreRebootFacts } from './drain/node-facts.ts';
import { needsHold } from './drain/release-hold.ts';
import type { MaintenanceContext } from './state/maintenance-context.ts';
import { nextStep, type Step } from './state/next-step.ts';
import type { WaitReason } from './state/obstacles.ts';
import { awaitPolicies } from './state/policy-grace.ts';
import { holdLock } from './state/reboot-lock.ts';

export interface Decision {
  /** The next step. `Claim` stops policies from starting migrations, and waits for those in flight. */
  readonly step: Step | { readonly kind: 'Claim'; readonly why: WaitReason };
  readonly facts: NodeReading;
  readonly inventory: Inventory;
  /** When the reboot lock was last written, by Proxmox's clock. Absent if the lock is not held. */
  readonly lockTime?: number;
}

/** Decides the next step. Before a drain or a reboot, it pauses BalancePolicies and takes the reboot lock. */
export async function decide(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<Decision> {
  const { record, clock } = context;
  const facts = await readPreRebootFacts(context, node, inventory);
  const wanted = nextStep(node, facts, clock.now());
  const isDisruptive = wanted.kind === 'Drain' || wanted.kind === 'Reboot';
  const claim = isDisruptive ? (awaitPolicies(context, facts) ?? claimCluster(context)) : undefined;
  const step: Decision['step'] = claim ? { kind: 'Claim', why: claim } : wanted;
  const isWaiting = step.kind === 'Claim' || (step.kind === 'Wait' && !facts.pause);
  if (!(isWaiting ? needsHold(record.object) : isDisruptive)) return { step, facts, inventory };
  const lock = await holdLock(context, node.name, inventory);
  if (lock.kind === 'Taken') return { step, facts, inventory, lockTime: lock.time };
  if (lock.kind === 'Forbidden') return { step, facts, inventory };
  // If another maintenance holds the lock, put this node back into service. The other maintenance may be
  // waiting for this node, which would be a deadlock.
  const yields =
    lock.kind === 'Held' && node.state !== 'Waiting' && !ACTIONS[facts.action].keepsNodeWhilePaused;
  return { step: { kind: yields ? 'GiveBack' : 'Wait', why: lock.why }, facts, inventory };
}

/** Reserves the cluster, so that BalancePolicies stop migrating. Returns a reason to wait until they have. */
function claimCluster({
  peers,
  identity,
  clusterLocks,
  record,
  clock,
}: MaintenanceContext): WaitReason | undefined {
  // Wait only for migrations in flight. Policies start no new migrations once `status.node` is set.
  const others = peers.all.map((peer) => ({ ...peer, couldStart: () => false }));
  const holder = clusterLocks.acquire(identity, maintenancePeer(record.object), others, clock.now());
  return holder === undefined
    ? undefined
    : { reason: 'ClusterHeld', message: `${holder} still migrates guests.` };
}
