import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import type { Wait } from '../../api/wait.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { GracePeriod } from '../../migrations/grace-period.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { summarizeAwayGuests } from '../homes/away-guests.ts';
import { whyAwaitingSecondAttempt } from '../moves/failure-wait.ts';
import { continueGiveUpTimer, takeGiveUpTimer } from '../moves/give-up-timer.ts';
import { startMigrations, whyNotStarted } from '../moves/maintenance-migrations.ts';
import { hasTimedOut, type ReturnPause, timerStart, withReturnTime } from '../state/drain-timer.ts';
import {
  IDLE_POLL_MS,
  type MaintenanceContext,
  pollDelayUntil,
  timeoutOf,
  WAITING_POLL_MS,
} from '../state/maintenance-context.ts';
import { isBeingReleased, withNode } from '../state/node-entries.ts';
import { whyHarmed } from '../status/harm.ts';
import { report } from '../status/report.ts';
import { untilDeadline } from './busy-guests.ts';
import { explainAbsence, finishReturn, interruptReturn } from './finish-return.ts';
import { planReturn, type ReturnPlans } from './plan-return.ts';
import { statisticsWait, whyRunWaits } from './return-progress.ts';
import { type ReturnCause, type ReturnState, returnStateOf } from './return-state.ts';
import { awaitsBackup, nextReturnStep, type ReturnFacts, type ReturnStep } from './return-step.ts';

const RETURN_POLL_MS = 5_000;
/** How often the lock is renewed while a guest is harmed. The end of the harm triggers a reconcile. */
const LOCK_POLL_MS = 300_000;

/** Migrates guests home for the active node. The node is done once no more guests have been able to return for a while. */
export async function returnGuests(
  context: MaintenanceContext,
  stored: MaintainedNode,
  inventory: Inventory,
  cause: ReturnCause = isBeingReleased(context.record.object, stored) ? 'Release' : 'Reboot',
): Promise<number> {
  const node = await renewTimer(context, stored);
  const state = returnStateOf(context, node, inventory, cause);
  // Only `finishAfterGracePeriod` continues this timer, so progress, a wait and an error all reset it.
  const giveUpTimer = takeGiveUpTimer(context);
  let facts: ReturnFacts = {
    maintenance: context.record.object,
    harm: whyHarmed(context),
    secondAttempt: whyAwaitingSecondAttempt(context, state.absent),
    waitingSources: context.peers.waitingSources,
  };
  for (;;) {
    const step = nextReturnStep(state, facts);
    switch (step.kind) {
      case 'Plan': {
        const plans = await planReturn(context, state);
        const timerStartTime = await updateTimer(context, node, awaitsBackup(plans) && 'NodeBusy');
        facts = { ...facts, plans, timerStartTime };
        break;
      }
      case 'AwaitRepair':
        await updateTimer(context, node, 'GuestHarmed');
        return await report(context, { node: node.name, why: step.why, requeueMs: LOCK_POLL_MS });
      case 'Interrupt':
        return await interruptReturn(context, state, step.reason);
      case 'GiveUp': {
        const guests = state.absent.map((guest) => ({ ...guest, reason: step.reason }));
        return await finishReturn(context, state, guests);
      }
      default:
        return await followPlans(context, state, step, giveUpTimer);
    }
  }
}

/** Takes a step that rests on plans, unless the statistics of those plans do not show the last migration yet. */
async function followPlans(
  context: MaintenanceContext,
  state: ReturnState,
  step: Extract<ReturnStep, { readonly plans: ReturnPlans }>,
  giveUpTimer: GracePeriod | undefined,
): Promise<number> {
  const { inventory, now } = state;
  const node = state.node.name;
  const isPlanCurrent = await startMigrations(context, inventory, step.plans.next);
  if (!isPlanCurrent)
    return await report(context, { node, why: statisticsWait(state), requeueMs: RETURN_POLL_MS });
  switch (step.kind) {
    case 'Migrate': {
      const obstacle = whyNotStarted(context, inventory);
      const requeueMs = obstacle ? pollDelayUntil(obstacle.until?.time, now) : RETURN_POLL_MS;
      return await report(context, { node, why: obstacle ?? whyRunWaits(context), requeueMs });
    }
    case 'AwaitGuests':
      return await report(context, { node, why: step.why, requeueMs: WAITING_POLL_MS });
    case 'Finish': {
      const guests = explainAbsence(context, state, step.plans);
      const deadline = guests.length > 0 ? continueGiveUpTimer(context, giveUpTimer) : undefined;
      if (deadline === undefined) return await finishReturn(context, state, guests);
      const cause = summarizeAwayGuests(guests, 'Blocked');
      const why: Wait = { reason: 'Maintaining', cause, ...untilDeadline(deadline) };
      return await report(context, { node, why, requeueMs: pollDelayUntil(deadline, context.clock.now()) });
    }
  }
}

/** Starts the timer anew if a guest has come home, or if it has run out because an outage kept the return from working. */
async function renewTimer(
  { record, scratch, clock }: MaintenanceContext,
  node: MaintainedNode,
): Promise<MaintainedNode> {
  const { lastStep } = scratch.returnTimers;
  const arrivalId = record.status.history?.find(({ outcome }) => outcome === 'Succeeded')?.id;
  scratch.returnTimers.lastStep = { arrivalId, steppedAt: clock.monotonic() };
  const hasProgressed = lastStep !== undefined && lastStep.arrivalId !== arrivalId;
  const idleMs = clock.monotonic() - (lastStep?.steppedAt ?? Number.NEGATIVE_INFINITY);
  const hasMissedTimeout =
    idleMs > IDLE_POLL_MS && hasTimedOut(node, timeoutOf(record.object.spec, 'drain'), clock.now());
  if (!hasProgressed && !hasMissedTimeout) return node;
  const renewedNode = { ...node, returnTime: formatTime(clock.now()) };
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
  const startTime = timerStart(node);
  if (startTime !== undefined) scratch.returnTimers.usedMs = now - startTime;
  const entry = withReturnTime(node, pause, now - (scratch.returnTimers.usedMs ?? 0));
  if (entry.reason !== node.reason) await record.store((status) => withNode(status, entry));
  return timerStart(entry);
}
