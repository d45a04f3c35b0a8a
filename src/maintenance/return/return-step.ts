import type { Reason } from '../../api/reasons.ts';
import { isSuspended } from '../../api/suspension.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import { needsMemoryRelief } from '../../balancing/constraints/headroom.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { isInRequestedMaintenance } from '../../balancing/model/cluster.ts';
import { isHeldByBackup } from '../../balancing/model/guest-activity.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { AbsentGuest } from '../homes/guest-homes.ts';
import { hasTimedOut, returnTimerStart } from '../state/drain-timer.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { timeoutOf } from '../state/maintenance-context.ts';
import { mayBeDegraded } from '../state/node-defects.ts';
import { entryOf } from '../state/node-entries.ts';
import { isOffline } from '../state/offline-nodes.ts';
import { whyGuestsAwaited } from './busy-guests.ts';
import type { ReturnPlans } from './plan-return.ts';
import type { ReturnState } from './return-state.ts';

/** The state machine of a return. It is pure: the next step depends only on what one reconcile has found out. */

export type ReturnStep =
  /** Nothing is decided without plans. The state machine is then asked again. */
  | { readonly kind: 'Plan' }
  /** The timer stands still, and the node stays active. */
  | { readonly kind: 'AwaitRepair'; readonly why: Wait }
  /** The lock is released, and the return goes on later. */
  | { readonly kind: 'Interrupt'; readonly reason: Reason }
  /** The guests that are away stay there. `reason` is a phrase. */
  | { readonly kind: 'GiveUp'; readonly reason: string }
  | { readonly kind: 'Migrate'; readonly plans: ReturnPlans }
  | { readonly kind: 'AwaitGuests'; readonly plans: ReturnPlans; readonly why: Wait }
  /** No further guest can return. The return ends if every reading says so for a while. */
  | { readonly kind: 'Finish'; readonly plans: ReturnPlans };

/** What decides a return's step, besides its state. */
export interface ReturnFacts {
  readonly maintenance: Maintenance;
  /** Set while a guest is harmed. */
  readonly harm: Wait | undefined;
  /** Set while an absent guest waits for its second attempt. */
  readonly secondAttempt: Wait | undefined;
  /** The nodes that policies would relieve if the maintenance let them. */
  readonly waitingSources: readonly string[];
  /** Undefined until the step `Plan` has been taken. */
  readonly plans?: ReturnPlans;
  /** When the timer of `timeouts.drain` started. Undefined before the plans, and while it stands still for a backup job. */
  readonly timerStartTime?: number | undefined;
}

export function nextReturnStep(state: ReturnState, facts: ReturnFacts): ReturnStep {
  const { node, cause, now } = state;
  const { maintenance, harm, plans } = facts;
  const timeoutMs = timeoutOf(maintenance.spec, 'drain');
  // No return ends while a guest is harmed, because a container that is at home may yet retreat.
  if (harm && cause !== 'Request' && isSuspended(maintenance))
    return { kind: 'Interrupt', reason: 'Suspended' };
  if (harm) return { kind: 'AwaitRepair', why: harm };
  const interruption = cause === 'Request' ? undefined : whyInterrupted(maintenance, state);
  if (interruption) return { kind: 'Interrupt', reason: interruption };
  if (hasTimedOut(node, timeoutMs, now))
    return { kind: 'GiveUp', reason: 'the return took longer than timeouts.drain' };
  if (!plans) return { kind: 'Plan' };
  if (plans.next.plan.migrations.length > 0) return { kind: 'Migrate', plans };
  // Only the wait for a backup job, during which the timer stands still, can last beyond the timeout.
  const waitsBeyondTimeout = now - (facts.timerStartTime ?? returnTimerStart(node)) > timeoutMs;
  const fullNode = waitsBeyondTimeout ? nodeAwaitingRelief(state, facts, plans.running) : undefined;
  if (fullNode !== undefined) {
    const reason = `the wait for a backup job outlasted timeouts.drain, and ${fullNode} needs a relief of memory`;
    return cause === 'Request' ? { kind: 'GiveUp', reason } : { kind: 'Interrupt', reason: 'NodeBusy' };
  }
  const why =
    whyGuestsAwaited(state, plans, facts.timerStartTime, timeoutMs) ??
    facts.secondAttempt ??
    whyHaIsAwaited(state);
  return why ? { kind: 'AwaitGuests', plans, why } : { kind: 'Finish', plans };
}

/** Waits for the guests that HA is bringing back by itself, so that the result can say where they are. */
function whyHaIsAwaited({ node, inventory }: ReturnState): Wait | undefined {
  const guests = inventory.cluster.guests.filter(({ ha }) => ha?.target === node.name && !ha.isMoveFailing);
  if (guests.length === 0) return undefined;
  const cause = `HA is moving ${abbreviateList(guests.map(vmidAndName))} back to ${node.name}.`;
  return { reason: 'Maintaining', cause, until: untilEvent('The return ends after that.') };
}

/** Whether nothing migrates, and an absent guest waits for a backup job. */
export function awaitsBackup({ next, away }: ReturnPlans): boolean {
  return next.plan.migrations.length === 0 && away.some(isHeldByBackup);
}

/** Returns why a reboot's return has to stop for now: the maintenance is suspended, or a home is defective, off or in HA's maintenance mode. */
function whyInterrupted(
  maintenance: Maintenance,
  { node, absent, inventory }: ReturnState,
): Reason | undefined {
  if (absent.length === 0) return undefined;
  if (isSuspended(maintenance)) return 'Suspended';
  const isInMode = isInRequestedMaintenance(inventory.cluster.nodes.find(({ name }) => name === node.name));
  if (isOffline(node.name, inventory) || isInMode) return 'NodeUnavailable';
  const { spec, status = {} } = maintenance;
  const isDefective = ({ home }: AbsentGuest) => entryOf(status, home)?.defect && !mayBeDegraded(spec, home);
  return absent.some(isDefective) ? 'NodeDegraded' : undefined;
}

/** Returns a node that is out of memory, and whose planned relief the return holds up. */
function nodeAwaitingRelief(
  { inventory }: ReturnState,
  { waitingSources }: ReturnFacts,
  { settings }: LivePlan,
): string | undefined {
  const index = indexCluster(accountMemory(inventory.cluster, settings), settings);
  return waitingSources.find((name) => needsMemoryRelief(name, index));
}
