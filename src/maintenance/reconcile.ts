import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { describeObstacle, type Wait } from '../api/wait.ts';
import { followMigrations } from '../migrations/follow-migrations.ts';
import { isBusy } from '../migrations/run/run.ts';
import { awaitsRetreat } from '../migrations/run/start-retreats.ts';
import { followHarm } from '../migrations/watch/follow-harm.ts';
import { openHarm } from '../migrations/watch/watch-record.ts';
import { harmStateOf } from '../migrations/watch/watch-state.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import { type MaintenanceStep, nextMaintenanceStep, type Observations } from './choose-step.ts';
import { countDepartures } from './drain/stuck-drain.ts';
import { followGate, reachGate } from './gates/follow-gate.ts';
import { needsHold } from './hold/hold.ts';
import { releaseHold } from './hold/hold-parts.ts';
import { holdLock, isRenewalDue, recoverFromLock, whyUnfinished } from './hold/reboot-lock.ts';
import { forgetDeletedGuests } from './homes/deleted-guests.ts';
import { reportDisplacedGuests } from './homes/displaced-guests.ts';
import { withHomesInCluster } from './homes/guest-places.ts';
import { dropPendingMoves } from './moves/give-up-timer.ts';
import { recordOutsideBoots, reportInterruptedGuests } from './reboot/early-boots.ts';
import { failedPollMs, recoveryOf } from './reboot/failed-node.ts';
import { findNodeDefects } from './reboot/find-defects.ts';
import { followReboot } from './reboot/follow-reboot.ts';
import { followTurn } from './reboot/follow-turn.ts';
import { followReturnAction, revertReturn, startReturn } from './return/requested-return.ts';
import { returnGuests } from './return/return-guests.ts';
import { startNextNode } from './start-next-node.ts';
import {
  IMMEDIATE_REQUEUE_MS,
  type MaintenanceContext,
  REBOOT_POLL_MS,
  WAITING_POLL_MS,
} from './state/maintenance-context.ts';
import { inState, rebootingNode } from './state/node-entries.ts';
import { paceWait, REQUESTS_PER_NODE_HOUR } from './state/waiting-pace.ts';
import { report } from './status/report.ts';
import { abandonNode, awaitMigrations, decide, takeNodeStep } from './work-on-node.ts';

/** Runs the steps of one reconcile and returns the requeue delay. Errors are left to the caller. */
export async function takeMaintenanceSteps(
  context: MaintenanceContext,
  requestsPerNodeHour: number = REQUESTS_PER_NODE_HOUR.operator,
): Promise<number> {
  const readsBefore = context.proxmox.countReads();
  if (!context.notReady) await followHarm(context.migrations);
  const wasHolding = needsHold(context.record.object);
  const requeueMs = await takeStep(context, await prepareStep(context));
  const paceMs = paceWait(context, context.proxmox.countReads() - readsBefore, requestsPerNodeHour);
  const goesOnAtOnce = requeueMs <= IMMEDIATE_REQUEUE_MS;
  if (!wasHolding || needsHold(context.record.object))
    return goesOnAtOnce ? requeueMs : Math.max(requeueMs, paceMs);
  // Release the cluster-wide reboot lock and the cordons of Kubernetes nodes. If that fails, the next
  // reconcile retries the release and reports the failure.
  return (await releaseHold(context, context.proxmox)) ? IMMEDIATE_REQUEUE_MS : requeueMs;
}

async function takeStep(context: MaintenanceContext, step: MaintenanceStep): Promise<number> {
  const { record, clock } = context;
  switch (step.kind) {
    case 'FollowReboot':
      return await followReboot(context, step.node);
    case 'AwaitMigrations':
      return await awaitMigrations(context, step.node);
    case 'AwaitBoot':
      return await report(context, { why: step.why, node: step.node.name, requeueMs: REBOOT_POLL_MS });
    case 'AwaitRelease':
      // BalancePolicies wait too, unless the release needs user action.
      if (step.why.stalled) return await report(context, { why: step.why, requeueMs: WAITING_POLL_MS });
      return await report(context, { why: step.why, node: record.status.node, requeueMs: REBOOT_POLL_MS });
    case 'AwaitRecovery':
      return await report(context, { why: step.why, requeueMs: failedPollMs(record.status) });
    case 'Recover': {
      const change = await recoveryOf(context, step.node, step.inventory);
      if (!change) return await takeStep(context, step.otherwise);
      context.scratch.releasingSince = undefined;
      await record.store(change);
      return IMMEDIATE_REQUEUE_MS;
    }
    case 'Abort':
      throw step.error;
    case 'SkipOffline':
      return await abandonNode(context, step.node.name, inState(step.node, 'Waiting', clock.now()));
    case 'RemoveNode':
      return await abandonNode(context, step.node.name);
    case 'StartNextNode':
      return await startNextNode(context, step.inventory);
    case 'ContinueNode':
      return await takeNodeStep(context, step.node, await decide(context, step.node, step.inventory));
    case 'ReachGate':
      return await reachGate(context, step.name, step.node, step.inventory);
    case 'FollowGate':
      return await followGate(context, step.gate, step.node, step.inventory);
    case 'StartReturn':
      return await startReturn(context, step.node);
    case 'RevertReturn':
      return await revertReturn(context, step.node);
    case 'FollowReturnAction':
      return await followReturnAction(context, step.inventory);
    case 'ReturnGuests':
      // Renew the lock, but migrate the guests back even if that fails, because this phase has a timeout.
      await holdLock(context, step.node.name, step.inventory);
      // A guest that a boot has left down is found on its host, so look before that guest returns.
      await recordOutsideBoots(context, step.inventory);
      return await returnGuests(context, step.node, step.inventory);
  }
}

/**
 * Does the work that the state machine needs before it can choose the reconcile's last step, and returns that step.
 * This work has effects: it may start a plan's next migrations, write the status, and release the lock and the cordons.
 */
async function prepareStep(context: MaintenanceContext): Promise<MaintenanceStep> {
  const { record, notReady } = context;
  let findings: Observations = { notReady, migrations: isMigrating(context) ? 'Unchecked' : 'None' };
  for (;;) {
    const step = nextMaintenanceStep(record.object, findings);
    switch (step.kind) {
      case 'FollowMigrations':
        findings = { ...findings, migrations: await trackAndStartMigrations(context, step.node) };
        break;
      case 'ReadCluster':
        findings = { ...findings, ...(await readClusterAndUpdateRecords(context)) };
        break;
      case 'ReleaseHold':
        findings = { ...findings, release: { failure: await releaseUnusedHold(context, step.inventory) } };
        break;
      default:
        return step;
    }
  }
}

async function trackAndStartMigrations(
  context: MaintenanceContext,
  node: MaintainedNode | undefined,
): Promise<Observations['migrations']> {
  const { record, migrations, notReady } = context;
  const { history = [] } = record.status;
  if (node && !notReady) await renewLock(context, node);
  await followMigrations(migrations, notReady);
  if (node) await countDepartures(context, node.name, history);
  return isMigrating(context) ? 'InFlight' : 'None';
}

/** A container that is about to retreat counts, because it has neither left its node nor come home. */
function isMigrating({ migrations }: MaintenanceContext): boolean {
  return isBusy(migrations) || awaitsRetreat(migrations);
}

/** Renews the reboot lock during long migrations. Drops the plan if another maintenance has taken the lock. */
async function renewLock(context: MaintenanceContext, { name }: MaintainedNode): Promise<void> {
  if (!isRenewalDue(context) || !needsHold(context.record.object)) return;
  const inventory = await context.proxmox.readInventory(context.signal, context.ended);
  // Do not overwrite a lock that records a reboot unknown to the status. This can happen if the status was
  // restored from a backup that was taken during the drain.
  await recoverFromLock(context, inventory);
  if (rebootingNode(context.record.status)) return dropPendingMoves(context, `${name} reboots`);
  const lock = await holdLock(context, name, inventory);
  if (lock.kind === 'Held') dropPendingMoves(context, describeObstacle(lock.why));
}

async function readClusterAndUpdateRecords(
  context: MaintenanceContext,
): Promise<Pick<Observations, 'inventory' | 'turn'>> {
  const { record, migrations } = context;
  const inventory = await migrations.readInventory(context.signal, context.ended);
  context.scratch.nodeCount = inventory.cluster.nodes.length;
  await recoverFromLock(context, inventory);
  await forgetDeletedGuests(context, inventory);
  // A container that may yet retreat has not come home, so it keeps its home and its ties.
  const keepsHomes = openHarm(migrations.guestWatch.lists()).map(harmStateOf).includes('Retreating');
  if (inventory.quorate)
    await record.store((status) =>
      withHomesInCluster({ ...record.object, status }, inventory.cluster, keepsHomes),
    );
  if (!keepsHomes) await reportDisplacedGuests(context, inventory);
  await reportInterruptedGuests(context, inventory);
  const turn = await followTurn(context, inventory);
  await findNodeDefects(context, inventory);
  return { inventory, turn };
}

/** Releases the lock and the cordons. Returns what the maintenance waits for if that has failed. */
async function releaseUnusedHold(
  context: MaintenanceContext,
  inventory: Inventory,
): Promise<Wait | undefined> {
  // Keep the cordons if the lock records an unfinished reboot. The reboot may belong to this
  // maintenance, if the object was restored from a backup without its status.
  const isKept = !context.record.status.hold && (await whyUnfinished(context, inventory));
  return isKept ? undefined : await releaseHold(context, context.proxmox, inventory);
}
