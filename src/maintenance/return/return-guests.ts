import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { isSuspended } from '../../api/suspension.ts';
import { needsMemoryRelief } from '../../balancing/constraints/headroom.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { isHeldByBackup } from '../../balancing/model/guest-activity.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { whyAwaitingSecondAttempt } from '../moves/failure-wait.ts';
import { takeGiveUpTimer } from '../moves/give-up-timer.ts';
import { startMigrations, whyNotStarted } from '../moves/maintenance-migrations.ts';
import { hasTimedOut, type ReturnPause, timerStart, withReturnTime } from '../state/drain-timer.ts';
import {
  IDLE_POLL_MS,
  type MaintenanceContext,
  pollDelayUntil,
  timeoutOf,
  WAITING_POLL_MS,
} from '../state/maintenance-context.ts';
import { withNode } from '../state/node-entries.ts';
import { whyHarmed } from '../status/harm.ts';
import { report } from '../status/report.ts';
import { whyGuestsAwaited } from './busy-guests.ts';
import { finishAfterGracePeriod, finishReturn } from './finish-return.ts';
import { planReturn, type ReturnPlans } from './plan-return.ts';
import { statisticsWait, whyRunWaits } from './return-progress.ts';
import { type ReturnCause, type ReturnState, returnStateOf } from './return-state.ts';
import { interruptReturn, whyInterrupted } from './return-waits.ts';

const RETURN_POLL_MS = 5_000;
/** How often the lock is renewed while a guest is harmed. The end of the harm triggers a reconcile. */
const LOCK_POLL_MS = 300_000;

/** Migrates guests home for the active node. The node is done once no more guests have been able to return for a while. */
export async function returnGuests(
  context: MaintenanceContext,
  stored: MaintainedNode,
  inventory: Inventory,
  cause: ReturnCause = 'Reboot',
): Promise<number> {
  const node = await renewTimer(context, stored);
  const state = returnStateOf(context, node, inventory, cause);
  // Only `finishAfterGracePeriod` continues this timer, so progress, a wait and an error all reset it.
  const giveUpTimer = takeGiveUpTimer(context);
  const pausedMs = await pauseReturn(context, state);
  if (pausedMs !== undefined) return pausedMs;
  if (hasTimedOut(node, timeoutOf(context.record.object.spec, 'drain'), state.now))
    return await finishReturn(context, state, () => 'the return took longer than timeouts.drain');
  const plans = await planReturn(context, state);
  const requeueMs = await migrateOrWait(context, state, plans);
  return requeueMs ?? (await finishAfterGracePeriod(context, state, plans, giveUpTimer));
}

/** Starts the planned migrations, or waits for busy and failed guests. Returns the requeue delay, or undefined if neither is left. */
async function migrateOrWait(
  context: MaintenanceContext,
  state: ReturnState,
  plans: ReturnPlans,
): Promise<number | undefined> {
  const { node, inventory, now } = state;
  const timeoutMs = timeoutOf(context.record.object.spec, 'drain');
  const hasMigrations = plans.next.plan.migrations.length > 0;
  const isStoppedByBackup = !hasMigrations && plans.away.some(isHeldByBackup);
  const startTime = await updateTimer(context, node, isStoppedByBackup && 'NodeBusy');
  const waitsBeyondTimeout = isStoppedByBackup && now - Date.parse(node.since) > timeoutMs;
  const full = waitsBeyondTimeout ? nodeAwaitingRelief(context, inventory, plans.running) : undefined;
  if (full !== undefined) {
    if (state.cause === 'Reboot') return await interruptReturn(context, node, 'NodeBusy');
    const reason = `the wait for a backup job outlasted timeouts.drain, and ${full} needs a relief of memory`;
    return await finishReturn(context, state, () => reason);
  }
  const isPlanCurrent = await startMigrations(context, inventory, plans.next);
  if (!isPlanCurrent)
    return await report(context, {
      node: node.name,
      why: statisticsWait(state),
      requeueMs: RETURN_POLL_MS,
    });
  if (hasMigrations) {
    const obstacle = whyNotStarted(context, inventory);
    const requeueMs = obstacle ? pollDelayUntil(obstacle.until?.time, now) : RETURN_POLL_MS;
    return await report(context, { node: node.name, why: obstacle ?? whyRunWaits(context), requeueMs });
  }
  const why =
    whyGuestsAwaited(state, plans, startTime, timeoutMs) ??
    whyAwaitingSecondAttempt(context, state.absentTied);
  return why && (await report(context, { node: node.name, why, requeueMs: WAITING_POLL_MS }));
}

/** Pauses the return for a harmed guest or an interruption. Returns the requeue delay if it has. */
async function pauseReturn(context: MaintenanceContext, state: ReturnState): Promise<number | undefined> {
  const { node, cause } = state;
  const harm = whyHarmed(context);
  if (harm && !isSuspended(context.record.object)) {
    await updateTimer(context, node, 'GuestHarmed');
    return await report(context, { node: node.name, why: harm, requeueMs: LOCK_POLL_MS });
  }
  const interruption = cause === 'Reboot' ? whyInterrupted(context, state) : undefined;
  return interruption === undefined ? undefined : await interruptReturn(context, node, interruption);
}

/** Starts the timer anew if a guest has come home, or if it has run out because an outage kept the return from working. */
async function renewTimer(
  { record, scratch, clock }: MaintenanceContext,
  node: MaintainedNode,
): Promise<MaintainedNode> {
  const lastStep = scratch.returnStep;
  const arrivalId = record.status.history?.find(({ outcome }) => outcome === 'Succeeded')?.id;
  scratch.returnStep = { arrivalId, steppedAt: clock.monotonic() };
  const hasProgressed = lastStep !== undefined && lastStep.arrivalId !== arrivalId;
  const idleMs = clock.monotonic() - (lastStep?.steppedAt ?? Number.NEGATIVE_INFINITY);
  const hasMissedTimeout =
    idleMs > IDLE_POLL_MS && hasTimedOut(node, timeoutOf(record.object.spec, 'drain'), clock.now());
  if (!hasProgressed && !hasMissedTimeout) return node;
  const renewedNode = { ...node, since: formatTime(clock.now()) };
  await record.store((status) => withNode(status, renewedNode));
  return renewedNode;
}

/**
 * Stops or continues the timer, and returns its start while it runs. The time before a job still counts, or a frequent
 * job would keep the return waiting forever for a lock without a task.
 */
async function updateTimer(
  { record, scratch, clock }: MaintenanceContext,
  node: MaintainedNode,
  pause: ReturnPause | false,
): Promise<number | undefined> {
  const now = clock.now();
  const before = timerStart(node);
  if (before !== undefined) scratch.usedReturnMs = now - before;
  const timed = withReturnTime(node, pause, now - (scratch.usedReturnMs ?? 0));
  if (timed.reason !== node.reason) await record.store((status) => withNode(status, timed));
  return timerStart(timed);
}

/** Returns a node that is out of memory, and whose planned relief the return holds up. */
function nodeAwaitingRelief(
  { peers }: MaintenanceContext,
  { cluster }: Inventory,
  { settings }: LivePlan,
): string | undefined {
  const index = indexCluster(accountMemory(cluster, settings), settings);
  return peers.waitingSources.find((name) => needsMemoryRelief(name, index));
}
