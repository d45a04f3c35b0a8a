import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { untilEvent, type Wait } from '../api/wait.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import { describeLostWindow, nextBackupDelay, recoverBackupDelay } from './drain/backup-windows.ts';
import { type NodeReading, readPreRebootFacts } from './drain/node-facts.ts';
import { whyUndone } from './drain/stuck-drain.ts';
import { needsHold } from './hold/hold.ts';
import { holdLock } from './hold/reboot-lock.ts';
import { whyNotProven } from './state/harm.ts';
import type { BaseMaintenanceContext, MaintenanceContext } from './state/maintenance-context.ts';
import type { BackupDelay } from './state/maintenance-scratch.ts';
import {
  finalStep,
  hasBackupDelay,
  isDisruptive,
  type NodeStep,
  needsLock,
  nextStep,
} from './state/next-step.ts';

export interface Decision {
  readonly step: NodeStep;
  readonly facts: NodeReading;
  readonly inventory: Inventory;
  /** When the reboot lock was last written, by Proxmox's clock. Undefined if the lock is not held. */
  readonly lockTime: number | undefined;
}

/** Decides the next step. Before a drain or a reboot, it pauses BalancePolicies and takes the reboot lock. */
export async function decide(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<Decision> {
  const { record, clock, scratch } = context;
  scratch.backupDelay ??= recoverBackupDelay(node, inventory.cluster);
  const facts = await readPreRebootFacts(context, node, inventory);
  const wanted = nextStep(node, facts, clock.now());
  const claim =
    (isDisruptive(wanted) ? (awaitPolicies(context, facts) ?? claimCluster(context)) : undefined) ??
    (wanted.kind === 'Reboot' ? await whyNotProven(context, node.name, inventory) : undefined);
  const claimed: NodeStep = claim ? { kind: 'Claim', why: claim } : wanted;
  const lock = needsLock(claimed, facts, needsHold(record.object))
    ? await holdLock(context, node.name, inventory)
    : undefined;
  const step = finalStep(node, claimed, {
    action: facts.action,
    lock,
    undone: whyUndone(context, node.name, facts.guests),
    isKubernetesDrainLate: context.workloads?.isDrainLate() ?? false,
    hasBackupDelay: hasBackupDelay(facts),
  });
  const decided = { name: node.name, step, facts, readTime: inventory.proxmoxTime };
  storeBackupDelay(context, nextBackupDelay(scratch.backupDelay, decided));
  return { step, facts, inventory, lockTime: lock?.kind === 'Taken' ? lock.time : undefined };
}

/** Keeps the delay, and warns once when a window ends that was lost to a backup job. */
function storeBackupDelay({ scratch, record, announce }: MaintenanceContext, delay: BackupDelay): void {
  const endsWindow = delay.hasWindowEnded && !scratch.backupDelay?.hasWindowEnded;
  const lost = endsWindow && describeLostWindow(delay, record.status);
  if (lost) announce.lostWindow(lost);
  scratch.backupDelay = delay;
}

/** Reserves the cluster, so that BalancePolicies stop migrating. Returns a reason to wait until they have. */
function claimCluster({ peers }: MaintenanceContext): Wait | undefined {
  // Wait only for migrations in flight. Policies start no new migrations once `status.node` is set.
  const holder = peers.acquireCluster();
  return holder === undefined
    ? undefined
    : {
        reason: 'ClusterHeld',
        cause: `${holder} still migrates guests.`,
        until: untilEvent('The maintenance goes on once those migrations have ended.'),
      };
}

/**
 * How long a new or changed maintenance is delayed. The objects of one commit or `kubectl apply` arrive in any
 * order, and a policy among them may exclude guests.
 */
const GRACE_MS = 10_000;

/**
 * Starts or ends the delay after a spec change. It must run before the policies are read, so that slow
 * requests to Proxmox do not use up the delay.
 */
export function trackSpecChange({ record, scratch, clock }: BaseMaintenanceContext): void {
  const { observedGeneration } = record.status;
  const now = clock.monotonic();
  if (observedGeneration !== undefined && observedGeneration !== record.object.metadata.generation)
    scratch.specChangedAt = now;
  else if (scratch.specChangedAt !== undefined && now - scratch.specChangedAt >= GRACE_MS)
    scratch.specChangedAt = undefined;
}

/** Returns a reason to delay a drain or a reboot that affects guests. */
function awaitPolicies(
  { record, scratch, clock }: BaseMaintenanceContext,
  { guests, shutDown }: NodeReading,
): Wait | undefined {
  const ageMs = clock.now() - Date.parse(record.object.metadata.creationTimestamp ?? '');
  // The age can be negative, because the API server's clock may be ahead of the operator's clock.
  const isRecent = Math.abs(ageMs) < GRACE_MS || scratch.specChangedAt !== undefined;
  if (!isRecent || guests.length + shutDown.length === 0) return undefined;
  return {
    reason: 'Maintaining',
    cause:
      'The maintenance is new or has changed, so it pauses in case a policy with exclusions is applied with it.',
    until: untilEvent('It goes on by itself in a few seconds.'),
  };
}
