import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { ACTIONS, type MaintenanceAction } from '../../api/maintenance-actions.ts';
import type { Reason } from '../../api/reasons.ts';
import { quoteObstacle, untilEvent, type Wait } from '../../api/wait.ts';
import { present } from '../../lib/text/listing.ts';
import type { MaintenanceProgram } from './advice.ts';
import { hasTimedOut } from './drain-timer.ts';
import { type LeavingGuest, stuckGuests } from './stuck-guests.ts';

/**
 * The state machine of a node until its reboot: Waiting → Draining → Drained, or Failed. Pure: the next step depends
 * only on the observed facts and the time.
 */

/** The next step for a node whose reboot has not been requested. */
export type NodeStep =
  /** Nothing happens to the node. Policies may migrate guests in the meantime. */
  | { readonly kind: 'Wait'; readonly why: Wait }
  /** Policies start no more migrations, and the node waits for those in flight. */
  | { readonly kind: 'Claim'; readonly why: Wait }
  /** The node's guests are migrated away. */
  | { readonly kind: 'Drain' }
  | { readonly kind: 'Drained' }
  /** The operator requests the node's reboot. */
  | { readonly kind: 'Reboot' }
  | { readonly kind: 'Fail'; readonly why: NodeFailure }
  /** The maintenance has to pause (see `PreRebootFacts.pause`). Policies may use the node again. */
  | { readonly kind: 'ReturnToService'; readonly why: Wait }
  /** The maintenance no longer needs the node. */
  | { readonly kind: 'RemoveNode' };

/** Why a node has failed. The maintenance then waits for its recovery or a retry, which `Ready` adds. */
export interface NodeFailure {
  readonly reason: Reason;
  readonly message: string;
}

/** Returns the failure of a node whose wait has lasted too long. */
export function failureAfter(wait: Wait): NodeFailure {
  return { reason: wait.reason, message: quoteObstacle(wait) };
}

/** The facts about a node whose reboot has not been requested. */
export interface PreRebootFacts {
  /** The program that messages recommend. */
  readonly program: MaintenanceProgram;
  readonly action: MaintenanceAction;
  /** Whether the spec selects the node and the node needs the action. */
  readonly isWanted: boolean;
  /** Set if the maintenance is suspended, no window is open for long enough, or a rebooted node has a defect. */
  readonly pause: Wait | undefined;
  /** Set if the node's guests and obstacles could not be read. */
  readonly unreadable: Wait | undefined;
  /** Why the node must not go down now. */
  readonly obstacle: Wait | undefined;
  /** Set if powering the node off could stop other guests. Only a node that is kept empty reports that. */
  readonly powerOffWarning?: Wait | undefined;
  /** What the user has to know about a node that is kept empty, such as the templates that stay on it. */
  readonly keptEmptyNotes?: readonly string[];
  /** Set if guests stay until the delay after failed migrations is over. */
  readonly nextAttempt?: Wait | undefined;
  /** Messages that are worth reporting but block nothing. */
  readonly notes: readonly string[];
  /** Set if memory may be short only because a ZFS cache counts as used. */
  readonly cacheAdvice?: readonly string[] | undefined;
  /** Whether a backup runs on the node, and does not hang. */
  readonly isBackupRunning: boolean;
  /** Set if going on now could cost a guest its backup. */
  readonly backupRisk?: Wait | undefined;
  readonly guests: readonly LeavingGuest[];
  /** The VMIDs of the guests that stay on the node and may be shut down with it. */
  readonly shutDown: readonly number[];
  readonly drainTimeoutMs: number;
}

/** Decides the next step before the reboot. `now` uses the operator's clock, like the node's timestamps. */
export function nextStep(node: MaintainedNode, facts: PreRebootFacts, now: number): NodeStep {
  const { action, pause, unreadable, obstacle, guests } = facts;
  if (!facts.isWanted) return { kind: 'RemoveNode' };
  if (pause) {
    const isKept = node.state === 'Waiting' || ACTIONS[action].keepsNodeWhilePaused;
    return { kind: isKept ? 'Wait' : 'ReturnToService', why: pause };
  }
  if (node.state === 'Draining') return continueDrain(node, facts, now);
  if (node.state === 'Waiting') {
    const why = unreadable ?? obstacle ?? whyGuestsStay(node.name, facts);
    return why ? { kind: 'Wait', why } : { kind: 'Drain' };
  }
  if (guests.length > 0) return { kind: 'Drain' };
  if (unreadable) return { kind: 'Wait', why: unreadable };
  switch (ACTIONS[action].afterDrain) {
    case 'KeepEmpty':
    case 'ReturnGuests':
      return { kind: 'Wait', why: whyKeptEmpty(node.name, facts) };
    case 'Reboot': {
      const why = obstacle ?? facts.backupRisk;
      return why ? { kind: 'Wait', why } : { kind: 'Reboot' };
    }
  }
}

function whyKeptEmpty(node: string, { powerOffWarning, keptEmptyNotes = [] }: PreRebootFacts): Wait {
  const until = untilEvent('It stays empty until the maintenance is ended.');
  const details = present([powerOffWarning?.cause, ...keptEmptyNotes]).join(' ');
  return { reason: 'Drained', cause: `No guest is left on ${node}.`, until, ...(details && { details }) };
}

export type LockResult =
  /** `time` is when the lock was last written, in Proxmox time. */
  | { readonly kind: 'Taken'; readonly time: number }
  | { readonly kind: 'Forbidden' }
  | { readonly kind: 'Held' | 'Failed'; readonly why: Wait };

/** Whether a step affects guests, so that policies have to stand back first. */
export function isDisruptive({ kind }: NodeStep): boolean {
  return kind === 'Drain' || kind === 'Reboot';
}

/** Whether to take or renew the lock before a step. A node that waits keeps the lock, unless it is paused. */
export function needsLock(step: NodeStep, { pause }: PreRebootFacts, isHolding: boolean): boolean {
  return step.kind === 'Claim' || (step.kind === 'Wait' && !pause) ? isHolding : isDisruptive(step);
}

/** The facts that may overrule the step that a node wants to take. */
interface TurnFacts {
  readonly action: MaintenanceAction;
  /** Undefined if the step needs no lock. */
  readonly lock: LockResult | undefined;
  /** Set if guests keep coming back to the node. */
  readonly undone: NodeFailure | undefined;
  readonly isKubernetesDrainLate: boolean;
  /** Whether the node waits for a backup job. Its late cordons are then released without a failure. */
  readonly hasBackupDelay?: boolean;
}

/** Returns the step to execute, once the lock has been asked for. */
export function finalStep({ state }: MaintainedNode, wanted: NodeStep, facts: TurnFacts): NodeStep {
  const { action, lock, undone } = facts;
  // If another maintenance holds the lock, put this node back into service. The other maintenance may be
  // waiting for this node, which would be a deadlock.
  if (lock?.kind === 'Held' && state !== 'Waiting' && !ACTIONS[action].keepsNodeWhilePaused)
    return { kind: 'ReturnToService', why: lock.why };
  const step: NodeStep = lock && 'why' in lock ? { kind: 'Wait', why: lock.why } : wanted;
  if (step.kind === 'Wait' && state === 'Drained' && facts.isKubernetesDrainLate)
    return facts.hasBackupDelay
      ? { kind: 'ReturnToService', why: step.why }
      : { kind: 'Fail', why: failureAfter(step.why) };
  return step.kind === 'Drain' && undone ? { kind: 'Fail', why: undone } : step;
}

/** Decides the next step of a running drain. `facts.obstacle` is ignored once a drain has started. */
function continueDrain(node: MaintainedNode, facts: PreRebootFacts, now: number): NodeStep {
  const { unreadable, guests, program, cacheAdvice } = facts;
  if (unreadable === undefined && guests.length === 0) return { kind: 'Drained' };
  const obstacle = unreadable ?? stuckGuests(node.name, guests, program, cacheAdvice) ?? facts.backupRisk;
  const timeout = hasBackupDelay(facts)
    ? undefined
    : checkDrainTimeout(node, facts.drainTimeoutMs, now, unreadable ? undefined : guests.length);
  if (timeout) {
    const cause = present([timeout.message, facts.nextAttempt?.cause, obstacle?.cause]).join(' ');
    const message = obstacle ? quoteObstacle({ ...obstacle, cause }) : cause;
    return { kind: 'Fail', why: { ...timeout, message } };
  }
  return unreadable ? { kind: 'Wait', why: unreadable } : { kind: 'Drain' };
}

/** Whether the node waits for a backup that is running or due. That time does not count towards the drain timeout. */
export function hasBackupDelay({ isBackupRunning, backupRisk }: PreRebootFacts): boolean {
  return isBackupRunning || backupRisk?.reason === 'NodeBusy';
}

/** Returns the failure if the drain has timed out. */
export function checkDrainTimeout(
  node: MaintainedNode,
  drainTimeoutMs: number,
  now: number,
  guestsLeft?: number,
): NodeFailure | undefined {
  if (!hasTimedOut(node, drainTimeoutMs, now)) return undefined;
  const countText =
    guestsLeft === undefined ? '' : `, ${guestsLeft === 1 ? '1 guest is' : `${guestsLeft} guests are`} left`;
  return { reason: 'GuestsLeft', message: `${node.name} was not drained in time${countText}.` };
}

/** Like `stuckGuests`, but names a backup job, or the next attempt after failed migrations, unless a guest needs a person. */
export function whyGuestsStay(
  node: string,
  { guests, program, nextAttempt, backupRisk, cacheAdvice }: PreRebootFacts,
): Wait | undefined {
  const stuckWait = stuckGuests(node, guests, program, cacheAdvice);
  return stuckWait?.stalled ? stuckWait : (backupRisk ?? nextAttempt ?? stuckWait);
}
