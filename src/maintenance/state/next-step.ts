import { MAX_CONDITION_MESSAGE_LENGTH } from '../../api/condition-updates.ts';
import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { ACTIONS, type MaintenanceAction } from '../../api/maintenance-actions.ts';
import type { Reason } from '../../api/reasons.ts';
import { REMEDIES, type Remedy } from '../../api/remedies.ts';
import { describeObstacle, type Until, untilEvent, untilTime, type Wait } from '../../api/wait.ts';
import { TARGET_UPTIME_SECONDS } from '../../balancing/constraints/target-block.ts';
import type { TieKind } from '../../balancing/model/guest-examination.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { descending, unique } from '../../lib/collections.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { shortenMessage } from '../../lib/text/shortened-text.ts';
import { advise, adviseRemedy, askForConsent, type MaintenanceProgram } from './advice.ts';
import { hasTimedOut } from './drain-timer.ts';
import { adviseOnHomes, type HomeWays } from './home-advice.ts';

/**
 * The state machine of one node: Waiting → Draining → Drained → Rebooting → Settling → Done, or Failed. Pure:
 * the next step depends only on the observed facts and the time.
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

/** The next step for a node whose reboot has been requested. */
export type RebootStep =
  /**
   * The reboot is still in progress. `notes` say why a booted node is not back in service yet. Once that takes
   * longer than usual, `why` says it instead, and until when.
   */
  | { readonly kind: 'Follow'; readonly notes?: readonly string[]; readonly why?: Wait }
  /** The reboot request never arrived. The operator repeats all checks before it sends another request. */
  | { readonly kind: 'NotReceived' }
  | { readonly kind: 'Booted' }
  /** The guests that the reboot shut down are started again. */
  | { readonly kind: 'StartGuests'; readonly vmids: readonly number[] }
  | { readonly kind: 'Finish' }
  | { readonly kind: 'Fail'; readonly why: NodeFailure };

/** Why a node has failed. The maintenance then waits for its recovery or a retry, which `Ready` adds. */
export interface NodeFailure {
  readonly reason: Reason;
  readonly message: string;
}

/** Returns the failure of a node whose wait has lasted too long. */
export function failureAfter(wait: Wait): NodeFailure {
  return { reason: wait.reason, message: describeObstacle(wait) };
}

/** Why one guest cannot leave its node now. `stuckGuests` makes one wait of all guests' reasons. */
export interface StayReason {
  readonly reason: Reason;
  /** A phrase about the guest. */
  readonly message: string;
  /** Whether only a person can let the guest go. */
  readonly stalled?: boolean;
  /** What the guest needs in order to leave. */
  readonly remedies: readonly Remedy[];
  /**
   * The whole list for `migration.ignoreTies` with which the guest would migrate. It is an alternative to `remedies`,
   * unless they include `IgnoreTies`.
   */
  readonly ignoreTies?: readonly TieKind[] | undefined;
  /** The kinds in that list that hold the guest now. */
  readonly ties?: readonly TieKind[] | undefined;
  /** Set if the guest is stuck because only HA can move it. */
  readonly ways?: HomeWays;
}

/** A guest that has to leave the node before its reboot. */
export interface LeavingGuest {
  readonly vmid: number;
  readonly name: string;
  /** Why the guest cannot leave now. Undefined if it can. */
  readonly why: StayReason | undefined;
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
  /** Names the templates that stay on a node that is kept empty. */
  readonly templatesNote?: string | undefined;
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

interface RebootTimes {
  /** The time since the last reboot request, by Proxmox's clock. */
  readonly sinceRequestMs: number;
  readonly rebootTimeoutMs: number;
}

/** The facts about a node whose reboot has been requested. */
export interface RebootingFacts extends RebootTimes {
  /** The program that messages recommend. */
  readonly program: MaintenanceProgram;
  readonly power: PowerState;
  /** The number of reboot requests sent. */
  readonly requests: number;
}

/**
 * A node's power state:
 * - `Down`: it does not respond;
 * - `ShuttingDown`: it responds, and has started to shut down;
 * - `Up`: it responds, and last booted before the request;
 * - `Booted`: it has booted since the request.
 */
export type PowerState = 'Down' | 'ShuttingDown' | 'Up' | 'Booted';

/** The facts about a node that has booted. */
export interface SettlingFacts extends RebootTimes {
  /** Messages that explain why the node is not back in service. */
  readonly missing: readonly string[];
  /**
   * Messages about what is still pending after the node is back in service. The node has to reach a minimum
   * uptime, and its guests have to start.
   */
  readonly unfinished: readonly string[];
  /** Messages about what worked on the node before its reboot, and is not known to work again. */
  readonly losses: readonly string[];
  /** The guests that the reboot shut down, that are still down, and that can start now. */
  readonly toStart: readonly number[];
  /** The time since the last request to start guests, by Proxmox's clock. Absent if none was sent. */
  readonly sinceStartMs?: number;
}

/**
 * A reboot request counts as lost if the node has not started to shut down after this time. Proxmox normally
 * starts the shutdown task 2 s after the request (docs/development/proxmox-api.md).
 */
const REQUEST_LOST_AFTER_MS = 300_000;
const MAX_REQUESTS = 3;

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

function whyKeptEmpty(node: string, { powerOffWarning, templatesNote }: PreRebootFacts): Wait {
  const until = untilEvent('It stays empty until the maintenance is ended.');
  const details = present([powerOffWarning?.cause, templatesNote]).join(' ');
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
  const found = unreadable ?? stuckGuests(node.name, guests, program, cacheAdvice) ?? facts.backupRisk;
  const late = hasBackupDelay(facts)
    ? undefined
    : checkDrainTimeout(node, facts.drainTimeoutMs, now, unreadable ? undefined : guests.length);
  if (late) {
    const message = present([late.message, facts.nextAttempt?.cause, found && describeObstacle(found)]).join(
      ' ',
    );
    return { kind: 'Fail', why: { ...late, message } };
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
  const left =
    guestsLeft === undefined ? '' : `, ${guestsLeft === 1 ? '1 guest is' : `${guestsLeft} guests are`} left`;
  return { reason: 'GuestsLeft', message: `${node.name} was not drained in time${left}.` };
}

/** Like `stuckGuests`, but names a backup job, or the next attempt after failed migrations, unless a guest needs a person. */
export function whyGuestsStay(
  node: string,
  { guests, program, nextAttempt, backupRisk, cacheAdvice }: PreRebootFacts,
): Wait | undefined {
  const stuck = stuckGuests(node, guests, program, cacheAdvice);
  return stuck?.stalled ? stuck : (backupRisk ?? nextAttempt ?? stuck);
}

/** So many characters name the node and some of its guests. */
const MIN_CAUSE_LENGTH = 80;

/** Returns what keeps guests on the node, or undefined if all can leave. */
export function stuckGuests(
  node: string,
  guests: readonly LeavingGuest[],
  program: MaintenanceProgram,
  firstAdvice: readonly string[] = [],
): Wait | undefined {
  const stuck = guests.flatMap(({ vmid, name, why }) => (why ? [{ vmid, name, why }] : []));
  // The message names only a few guests, so the guests that need user action come first.
  stuck.sort(descending(({ why }) => Number(why.stalled ?? false)));
  const [first] = stuck;
  if (!first) return undefined;
  const named = [...Map.groupBy(stuck, ({ why }) => why.message)].map(
    ([cause, some]) => `${abbreviateList(some.map(vmidAndName))} (${cause})`,
  );
  const remedies = unique(stuck.flatMap(({ why }) => (why.stalled && why.remedies) || []));
  const { reason, stalled } = first.why;
  const cause = `Guests that cannot leave ${node}: ${abbreviateList(named, 3, '; ')}.`;
  if (!stalled) return { reason, cause, until: untilEvent(REMEDIES.Wait) };
  const own = adviseOnHomes(
    stuck.flatMap(({ why }) => why.ways ?? []),
    'Stall',
  );
  const ways = remedies
    .filter((remedy) => remedy !== 'IgnoreTies')
    .map((remedy) => (remedy === own?.remedy ? own.message : adviseRemedy(program, remedy)));
  const reasons = stuck.map(({ why }) => why);
  const consent = askForConsent(program, reasons, remedies.includes('IgnoreTies'));
  const advice = [...firstAdvice, ...ways, ...consent].join(' ');
  // A condition is cut at its end, where the advice has its undo. The node's entry lists the guests too.
  const causeLength = Math.max(MIN_CAUSE_LENGTH, MAX_CONDITION_MESSAGE_LENGTH - advice.length - 1);
  return { reason, cause: shortenMessage(cause, causeLength), advice, stalled };
}

export function whileRebooting(node: MaintainedNode, facts: RebootingFacts, now: number): RebootStep {
  if (facts.power === 'Booted') return { kind: 'Booted' };
  const late = checkRebootTimeout(node, facts, now);
  if (late && facts.power === 'Down')
    return failure(
      present([
        `${late}: it does not respond. Check its console.`,
        advise(facts.program, 'SkipOffNode'),
      ]).join(' '),
    );
  if (late) return failure(`${late}: it has not gone down. Check its console.`);
  if (facts.power !== 'Up' || facts.sinceRequestMs < REQUEST_LOST_AFTER_MS) return { kind: 'Follow' };
  if (facts.requests < MAX_REQUESTS) return { kind: 'NotReceived' };
  return failure(`${node.name} was asked to reboot ${facts.requests} times and did not: check its log.`);
}

export function whileSettling(node: MaintainedNode, facts: SettlingFacts, now: number): RebootStep {
  const { missing, unfinished, losses, toStart, rebootTimeoutMs } = facts;
  // Allow extra time after the node is back: the minimum uptime, plus a second reboot timeout for its guests
  // to start.
  const laterTimeoutMs = 2 * rebootTimeoutMs + TARGET_UPTIME_SECONDS * 1_000;
  // Losses do not fail the node while guests are starting, because nothing would start the others.
  const hasOnlyLosses = losses.length > 0 && unfinished.length + toStart.length === 0;
  // After a pause, the guests' start is requested when the reboot's own time is long over.
  const isStartRecent =
    toStart.length === 0 &&
    facts.sinceStartMs !== undefined &&
    Math.abs(facts.sinceStartMs) < rebootTimeoutMs;
  const lacksService = missing.length > 0 || hasOnlyLosses;
  const late =
    (lacksService ? checkRebootTimeout(node, facts, now) : undefined) ??
    (unfinished.length > 0 && !isStartRecent
      ? checkRebootTimeout(node, { ...facts, rebootTimeoutMs: laterTimeoutMs }, now)
      : undefined);
  const notes = [...missing, ...unfinished, ...losses];
  if (late) return failure(`${late}: ${notes.join(' ')}`);
  if (toStart.length > 0) return { kind: 'StartGuests', vmids: toStart };
  if (notes.length === 0) return { kind: 'Finish' };
  if (now - Date.parse(node.since) < USUAL_SETTLING_MS) return { kind: 'Follow', notes };
  const until = untilStall(node, lacksService ? rebootTimeoutMs : laterTimeoutMs, now);
  return { kind: 'Follow', why: { reason: 'Maintaining', cause: notes.join(' '), until } };
}

const USUAL_SETTLING_MS = (TARGET_UPTIME_SECONDS + 60) * 1_000;

/** Returns when a node that is not back from its reboot stalls the maintenance. */
function untilStall({ rebootTime = '' }: MaintainedNode, timeoutMs: number, now: number): Until {
  const deadline = Date.parse(rebootTime) + timeoutMs;
  // The timeout may be over on our clock, and still run on Proxmox's, or for guests whose start is recent.
  return deadline > now
    ? untilTime(deadline, (time) => `The maintenance stalls if that lasts until ${time}.`)
    : untilEvent('The maintenance stalls if that lasts.');
}

function failure(message: string): RebootStep {
  return { kind: 'Fail', why: { reason: 'NodeFailed', message } };
}

/**
 * Returns a message if the reboot has timed out. The timeout must have passed on both the operator's clock
 * and Proxmox's clock, because either clock may jump forward.
 */
function checkRebootTimeout(
  { name, rebootTime = '' }: MaintainedNode,
  { rebootTimeoutMs, sinceRequestMs }: RebootTimes,
  now: number,
): string | undefined {
  const isLate = Math.min(now - Date.parse(rebootTime), sinceRequestMs) > rebootTimeoutMs;
  return isLate ? `${name} did not return from its reboot in time` : undefined;
}
