import { HA_IDLE_STATES } from '../../balancing/model/high-availability.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import type { GuestReading } from '../../proxmox/guests/guest.ts';
import { HA_PICKUP_TIMEOUT_MS, parseUpid } from '../../proxmox/responses/upid.ts';
import type { CopyReading, GuestImpact } from '../../proxmox/tasks/migration-log.ts';
import { INCONCLUSIVE_EXIT_STATUSES, type MigrateTask, succeeded } from '../../proxmox/tasks/tasks.ts';
import type { MigrationEnd, OutcomeName } from '../record/migration-record.ts';
import type { Arrival } from './arrival.ts';
import type { PresentGuest } from './guest-state.ts';

/**
 * The result of evaluating a migration. The guest's Proxmox tasks show whether our migrate request was
 * started or rejected. The guest's location and state then decide the outcome. This file does no I/O, and all
 * its times are on the Proxmox clock.
 */

export type Verdict =
  /**
   * There is no outcome yet. `isApart` is set if HA is idle although guests that should move together are
   * split between the source and target nodes.
   */
  { readonly kind: 'Undecided'; readonly isApart?: boolean } | Ended;

export type Ended = { readonly kind: 'Ended' } & Omit<MigrationEnd, 'endTime'>;

/** The observed state of one guest. It is read when our migrate request has no running Proxmox task. */
export interface GuestFindings {
  readonly vmid: number;
  readonly source: GuestReading;
  readonly target: GuestReading;
  /**
   * The guest's state on the target node. Undefined if the guest is not on that node, or if the guest was
   * already stopped before the migration.
   */
  readonly arrival?: Arrival | undefined;
  readonly request: RequestEnd;
}

export type RequestEnd =
  /** No task was found, so there is no sign that the migrate request reached Proxmox. */
  | { readonly by: 'None'; readonly errorText?: undefined }
  /** The request's task has ended. */
  | ({ readonly by: 'Task' } & TaskEnd)
  | HaRequest;

/** The result of a task. `exitStatus` is undefined if the task log was pruned. */
export interface TaskEnd {
  readonly exitStatus: string | undefined;
  readonly errorText: string | undefined;
  /** Whether the task had shut its container down before it failed, and then started it on the source node. */
  readonly restartedOnSource?: boolean;
}

/**
 * A migrate request that was forwarded to Proxmox HA (docs/development/proxmox-api.md §6.4). If our task ends
 * with `OK`, that only means that HA has received the request, not that the guest has moved.
 */
export interface HaRequest extends TaskEnd {
  readonly by: 'HA';
  readonly sinceRequestMs: number;
  readonly targetNode: string;
  /** Whether the guest's HA state was `stopped` at the time of the request. */
  readonly wasStopped: boolean;
  /**
   * The guest's migrate tasks that started on the source node after our request, oldest first. Tasks of all
   * users are included. `exitStatus` and `errorText` come from the newest task.
   */
  readonly newerTasks: readonly MigrateTask[];
  /**
   * The time since the guest was first seen on the target node with no HA operation in progress. Undefined if
   * that has not happened yet.
   */
  readonly sinceArrivalMs: number | undefined;
  /** The guest's downtime, convergence and progress, from the newest task's log. */
  readonly impact?: GuestImpact & CopyReading;
}

type GuestLocation = 'Source' | 'Target' | 'Neither';

/** Decides one guest's outcome from where it is, whether it has come up, and how its request has ended. */
export function evaluateGuest(guest: GuestFindings): Verdict {
  const { request, arrival, source, target } = guest;
  const location: GuestLocation =
    target.kind === 'Present' ? 'Target' : source.kind === 'Present' ? 'Source' : 'Neither';
  if (request.by === 'HA') {
    if (request.newerTasks.some(({ running }) => running)) return UNDECIDED;
    if (isGuestInError(guest)) return IN_ERROR;
    const reading = location === 'Target' ? target : source;
    if (reading.kind === 'Present' && !isHaIdle(reading, request.newerTasks)) return UNDECIDED;
  }
  if (arrival?.kind === 'Unclear') return UNDECIDED;
  if (arrival?.kind === 'Down') return ended('Failed', arrival.message);
  switch (request.by) {
    case 'None':
      return VERDICTS_WITHOUT_TASK[location];
    case 'Task':
      return evaluateTask(request, location, guest);
    case 'HA':
      return evaluateHaRequest(request, location, guest);
  }
}

const UNDECIDED: Verdict = { kind: 'Undecided' };

const VERDICTS_WITHOUT_TASK: Readonly<Record<GuestLocation, Verdict>> = {
  Source: ended(
    'NotStarted',
    'The request never arrived at Proxmox VE, so the guest has not moved. A later plan may try again.',
  ),
  Target: ended('Succeeded', 'The guest was on the target; its task log was gone.'),
  Neither: ended(
    'Unknown',
    'The guest was neither on the source nor on the target, and no task log explained why.',
  ),
};

function evaluateTask(
  { exitStatus, errorText, restartedOnSource }: TaskEnd,
  location: GuestLocation,
  { source, target }: GuestFindings,
): Verdict {
  if (succeeded(exitStatus)) {
    const warnings = exitStatus === 'OK' ? '' : `, with warnings in the task log (${exitStatus})`;
    // Report success wherever the guest is now, because a user may have migrated it again since.
    return ended('Succeeded', `Migrated${warnings}.`);
  }
  const exit = exitStatus ?? 'log pruned';
  if (location === 'Target')
    return ended(
      'Succeeded',
      `The guest was on the target (${describeStatus(target)}), though the task ended with '${exit}': check its log.`,
    );
  if (location === 'Neither')
    return ended('Unknown', `The task ended with '${exit}' and the guest was on neither node: look for it.`);
  if (exitStatus !== undefined) {
    if (restartedOnSource && runsUnlocked(source)) return failedAfterRestart(exitStatus, errorText);
    const locationNote = INCONCLUSIVE_EXIT_STATUSES.includes(exitStatus)
      ? ` The guest stayed on its source node (${describeStatus(source)}).`
      : '';
    return ended('Failed', `${describeCause(exitStatus, errorText)}${locationNote}`);
  }
  // Keep waiting while the guest is locked: a task that runs for days may have had its log pruned.
  if (source.kind === 'Present' && source.lock === 'migrate') return UNDECIDED;
  return ended('Failed', 'The guest was still on its source; the task log was gone.');
}

function failedAfterRestart(exitStatus: string, errorText: string | undefined): Ended {
  return ended(
    'Failed',
    `${describeCause(exitStatus, errorText)} The container was restarted on its source.`,
  );
}

function runsUnlocked(reading: GuestReading): boolean {
  return reading.kind === 'Present' && reading.status === 'running' && reading.lock === undefined;
}

/** Returns the sentence that opens a failure's message, because the history cuts a long message off. */
function describeCause(exitStatus: string, errorText: string | undefined): string {
  return asSentence(errorText || exitStatus);
}

function describeStatus(reading: GuestReading): string {
  if (reading.kind === 'Absent') return 'gone';
  return reading.lock ? `${reading.status}, locked (${reading.lock})` : reading.status;
}

/** How long the guest must stay on the target before the migration counts as successful. HA may still move it back. */
const MIN_TIME_ON_TARGET_MS = 25_000;
/** How long to wait for a guest that is on neither the source nor the target. HA takes a minute to recover a guest. */
const LOST_AFTER_MS = 180_000;

const IN_ERROR = ended('Failed', "HA put the guest into the state 'error'. Its task log says why.");

function evaluateHaRequest(
  request: HaRequest,
  location: GuestLocation,
  { source, target }: GuestFindings,
): Verdict {
  const { sinceRequestMs, sinceArrivalMs = 0, wasStopped } = request;
  if (location === 'Source') return evaluateOnSource(request, source);
  if (location === 'Neither') {
    if (sinceRequestMs < LOST_AFTER_MS) return UNDECIDED;
    return ended('Unknown', 'HA moved the guest to another node, or the guest is gone.');
  }
  if (sinceArrivalMs < MIN_TIME_ON_TARGET_MS) return UNDECIDED;
  const haState = haStateOf(target);
  const finalState = wasStopped
    ? '. The guest was not running before the move'
    : `, and then ${describeHaState(haState)}`;
  const detail = haState === 'started' ? '' : finalState;
  return ended('Succeeded', `Migrated by HA${detail}.${describeLeftLock(target)}`);
}

/** Evaluates a guest that is on the source and has no HA operation in progress. */
function evaluateOnSource(
  { sinceRequestMs, sinceArrivalMs, targetNode, wasStopped, newerTasks, exitStatus, errorText }: HaRequest,
  source: GuestReading,
): Verdict {
  const haState = haStateOf(source);
  // A successful task also proves that the guest reached the target, even if no poll saw it there.
  if (sinceArrivalMs !== undefined || succeeded(exitStatus))
    return ended(
      'Failed',
      `HA moved the guest to ${targetNode} and back. Check the guest's HA rules, and whether it can run on ${targetNode}.`,
    );
  if (sinceRequestMs < HA_PICKUP_TIMEOUT_MS) return UNDECIDED;
  if (haState !== (wasStopped ? 'stopped' : 'started'))
    return ended('Failed', `The guest was ${describeHaState(haState)} before HA moved it.`);
  if (newerTasks.length === 0)
    return ended(
      'Refused',
      'HA dropped the request, because of its rules or the state of the target. The log of the HA manager says which.',
    );
  // HA shuts a container down before its task begins, and starts it again after a failure.
  const isContainer = newerTasks.some(({ upid }) => parseUpid(upid)?.type === 'vzmigrate');
  if (
    isContainer &&
    !wasStopped &&
    exitStatus !== undefined &&
    source.kind === 'Present' &&
    source.lock === undefined
  )
    return failedAfterRestart(exitStatus, errorText);
  const cause = errorText === undefined || errorText === exitStatus ? '' : `${asSentence(errorText)} `;
  return ended(
    'Failed',
    `${cause}HA's migration ended with '${exitStatus ?? 'unknown'}'. The guest stayed on its source node.${describeLeftLock(source)}`,
  );
}

function haStateOf(reading: GuestReading): string | undefined {
  return reading.kind === 'Present' ? reading.haState : undefined;
}

function describeLeftLock(reading: GuestReading): string {
  if (reading.kind === 'Absent' || reading.lock === undefined) return '';
  return ` It was left locked (${reading.lock}): check the task log, then unlock it.`;
}

function describeHaState(haState: string | undefined): string {
  return haState === undefined || haState === 'ignored' ? 'taken from HA' : `${haState} in HA`;
}

export function isGuestInError({ source, target }: GuestFindings): boolean {
  return [source, target].some((reading) => haStateOf(reading) === 'error');
}

/** Whether the guest is on the target and has no HA operation in progress. */
export function hasArrived({ target, request }: GuestFindings): boolean {
  return request.by === 'HA' && target.kind === 'Present' && isHaIdle(target, request.newerTasks);
}

/**
 * Whether the guest has no HA operation in progress. This is also true if a user has cancelled a queued
 * migration by stopping the guest or removing it from HA.
 *
 * A migration that is killed, or whose cleanup fails, leaves a stale `migrate` lock on the guest. The lock is
 * therefore ignored if all migrate tasks have ended and the guest's HA state is idle.
 */
function isHaIdle({ haState, lock }: PresentGuest, newerTasks: readonly MigrateTask[]): boolean {
  const isStaleLock =
    lock === 'migrate' && newerTasks.length > 0 && newerTasks.every(({ running }) => !running);
  return (lock === undefined || isStaleLock) && HA_IDLE_STATES.includes(haState);
}

/** Matches a rejection by HA: `command 'ha-manager migrate vm:100 pve2' failed: exit code 255`. */
const HA_REJECTION_PATTERN = /^command '.*' failed: exit code \d+$/;

/**
 * Returns the verdict Refused if HA rejected the request. Returns undefined for any other task failure,
 * because HA may have received the request anyway and would then still execute it.
 */
export function haRejection({ exitStatus, errorText }: TaskEnd): Ended | undefined {
  if (exitStatus === undefined || !HA_REJECTION_PATTERN.test(exitStatus)) return undefined;
  return ended('Refused', describeCause(exitStatus, errorText));
}

function ended(outcome: OutcomeName, message: string): Ended {
  return { kind: 'Ended', outcome, message };
}
