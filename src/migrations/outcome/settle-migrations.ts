import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { isOperatorError, type OperatorError } from '../../lib/errors.ts';
import { isLocalError } from '../../lib/local-error.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { isRequestToHa, tasksNewerThan } from '../../proxmox/responses/upid.ts';
import type { GuestImpact } from '../../proxmox/tasks/migration-log.ts';
import { isQuorumError } from '../../proxmox/tasks/quorum-error.ts';
import type { TrackingContext } from '../migration-context.ts';
import { entryScratch } from '../migration-scratch.ts';
import { movedGuests, onSource } from '../record/companions.ts';
import { formatDowntime, worstImpact } from '../record/downtime.ts';
import { type MigrationEnd, withTask } from '../record/migration-record.ts';
import { trackProgress } from './copy-progress.ts';
import {
  type Ended,
  evaluateGuest,
  type GuestFindings,
  haRejection,
  hasArrived,
  type RequestEnd,
  type Verdict,
} from './evaluate-guest.ts';
import { evaluateMigration } from './evaluate-migration.ts';
import { endAfterLostQuorum } from './lost-quorum.ts';
import { evaluateLostResponse } from './lost-response.ts';
import { readGuestFindings, readHaFindings } from './read-findings.ts';
import { type Progress, recordEnd, recordProgress, steadyProxmoxTime } from './record-outcome.ts';

/**
 * Polls every migration in `status.migrations` and stores its progress or outcome. A migration stays in that
 * list while its nodes are unreachable. Cluster-wide errors, such as rejected credentials, are thrown
 * immediately. A `Forbidden` error may affect only one guest, so it is thrown after all migrations have been
 * polled.
 */
export async function settleMigrations(context: TrackingContext): Promise<void> {
  const { record, scratch } = context;
  const entries = record.status.migrations ?? [];
  // Drop the in-memory state of any migration that a user has removed from the status.
  for (const id of scratch.entries.keys())
    if (!entries.some((entry) => entry.id === id)) scratch.entries.delete(id);
  let forbiddenError: OperatorError | undefined;
  for (const entry of entries) {
    try {
      await settleEntry(context, entry);
      const entryState = scratch.entries.get(entry.id);
      if (entryState) entryState.pollError = undefined;
    } catch (error) {
      if (isOperatorError(error, 'Forbidden')) forbiddenError ??= error;
      else if (isLocalError(error)) await handlePollError(context, entry, error);
      else throw error;
    }
  }
  if (forbiddenError) throw forbiddenError;
}

/** How long to wait for an unreachable node. A reboot usually takes less time. */
const UNREACHABLE_TIMEOUT_MS = 300_000;
/** While a migration's node stays unreachable, how often to check whether to stop tracking the migration. */
const GIVE_UP_CHECK_INTERVAL_MS = 60_000;

/**
 * Handles a failed poll, and logs the error once. The migration can still be marked Overdue while its node
 * does not respond. If the node stays down, the migration may be recorded with the outcome Unknown, so that
 * balancing can resume on the remaining nodes.
 */
async function handlePollError(
  context: TrackingContext,
  entry: MigrationEntry,
  error: OperatorError,
): Promise<void> {
  const scratch = entryScratch(context.scratch, entry.id);
  const now = context.clock.monotonic();
  if (scratch.pollError?.code !== error.code)
    context.logger.warn({ migration: entry, error: error.message }, 'Could not follow migration');
  const nextCheckTime = scratch.pollError?.nextCheckTime ?? now + UNREACHABLE_TIMEOUT_MS;
  scratch.pollError = {
    code: error.code,
    nextCheckTime: now < nextCheckTime ? nextCheckTime : now + GIVE_UP_CHECK_INTERVAL_MS,
  };
  const giveUpReason = now < nextCheckTime ? undefined : await readGiveUpReason(context, entry);
  const proxmoxTime = await context.proxmox.readTime(context.signal);
  if (giveUpReason !== undefined)
    await recordEnd(context, entry, { outcome: 'Unknown', message: giveUpReason, endTime: proxmoxTime });
  else await recordProgress(context, entry, proxmoxTime);
}

/** Returns why to stop tracking a migration that cannot be polled, or undefined if it may still be running. */
async function readGiveUpReason(
  context: TrackingContext,
  entry: MigrationEntry,
): Promise<string | undefined> {
  const { source, target } = entry;
  if (await readHasLeft(context, entry))
    return `The guest has left ${source}, but ${target} does not respond: look for the guest there.`;
  const { cluster, quorate } = await context.readInventory(context.signal);
  const node = cluster.nodes.find(({ name }) => name === source);
  // A source node that has dropped out of the cluster's quorum cannot complete a migration.
  return quorate && node?.availability === 'Offline'
    ? `${source} went offline during the migration: find out where the guest is.`
    : undefined;
}

/** Whether the source node is reachable and no longer hosts any of the migration's guests. */
async function readHasLeft({ proxmox, signal }: TrackingContext, entry: MigrationEntry): Promise<boolean> {
  try {
    for (const guest of movedGuests(entry)) {
      if ((await proxmox.readGuest(onSource(entry, guest), signal)).kind === 'Present') return false;
    }
    return true;
  } catch (error) {
    if (!isLocalError(error)) throw error;
    return false;
  }
}

interface PollResult {
  readonly verdict: Verdict;
  /** The progress to store while the verdict is Undecided. */
  readonly progress?: Progress;
  /** The downtime and convergence data from each task log that was read. */
  readonly impacts?: readonly GuestImpact[];
  /** The guests that were read. */
  readonly guests?: readonly GuestFindings[];
  /** The error with which HA has rejected the request. */
  readonly rejectionText?: string | undefined;
  readonly proxmoxTime: number;
}

async function settleEntry(context: TrackingContext, entry: MigrationEntry): Promise<void> {
  if (context.scratch.entries.get(entry.id)?.neverSent) {
    const message = 'Not sent: its record, or the right to migrate guests, could not be confirmed.';
    const endTime = Date.parse(entry.intentTime);
    await recordEnd(context, entry, { outcome: 'NotStarted', message, endTime });
    return;
  }
  const result = await (entry.upid === undefined
    ? pollForTask(context, entry)
    : pollTask(context, entry, entry.upid));
  if (!result) return;
  if (result.verdict.kind === 'Ended')
    return await recordEnd(context, entry, toMigrationEnd(context, entry, result.verdict, result));
  const { notConverging, allowedDowntimeMs } = worstImpact(result.impacts ?? []);
  await recordProgress(context, entry, result.proxmoxTime, {
    ...result.progress,
    ...(notConverging && { notConverging }),
    ...(allowedDowntimeMs !== undefined && { allowedDowntime: formatDowntime(allowedDowntimeMs) }),
  });
}

/** Adds to a verdict what the logs and the guests say about the migration. */
function toMigrationEnd(
  context: TrackingContext,
  entry: MigrationEntry,
  verdict: Ended,
  result: PollResult,
): MigrationEnd {
  const { guests = [], impacts = [], rejectionText, proxmoxTime: endTime } = result;
  const impact = worstImpact(impacts);
  // Proxmox logs the downtime before it resumes the VM on the target, so a failure voids that figure.
  const { downtime: _, ...withoutDowntime } = impact;
  const arrived = guests.flatMap(({ vmid, target }) => (target.kind === 'Present' ? [vmid] : []));
  const end = {
    ...verdict,
    ...(verdict.outcome === 'Succeeded' ? impact : withoutDowntime),
    arrived,
    endTime,
  };
  const errors = [rejectionText, ...guests.map(({ request }) => request.errorText)];
  return errors.some(isQuorumError) ? endAfterLostQuorum(context, entry, end, guests) : end;
}

/**
 * Searches for the Proxmox task of a migrate request that got no response. If the task is found, stores the
 * task's ID and returns undefined. Otherwise returns a verdict based on the guest's other tasks and on which
 * node the guest is on.
 */
async function pollForTask(context: TrackingContext, entry: MigrationEntry): Promise<PollResult | undefined> {
  const { proxmox, signal } = context;
  const scratch = entryScratch(context.scratch, entry.id);
  const user = scratch.requestedAs ?? proxmox.user;
  const place = onSource(entry, entry);
  const { tasks, proxmoxTime } = await proxmox.listMigrateTasks(place, signal);
  const newerTasks = tasksNewerThan(entry.afterUpid, tasks);
  const ownTask = newerTasks.find((task) => task.user === user);
  const matchesTarget = ownTask && (await proxmox.taskTargets(ownTask.upid, entry.target, signal));
  const source = await proxmox.readGuest(place, signal);
  const time = steadyProxmoxTime(context, entry, proxmoxTime);
  const isQuiet = source.kind === 'Absent' || source.lock === undefined;
  scratch.quietSince = isQuiet ? (scratch.quietSince ?? time) : undefined;
  const verdict = evaluateLostResponse({
    ownTask,
    matchesTarget,
    newerTasks,
    waitedMs: time - Date.parse(entry.intentTime),
    quietMs: time - (scratch.quietSince ?? time),
  });
  if (verdict.kind === 'Silent') return await pollEndedRequest(context, entry, { by: 'None' }, proxmoxTime);
  if (verdict.kind !== 'Found') return { verdict, proxmoxTime };
  context.logger.info({ migration: entry, upid: verdict.upid }, 'Found the task of migration');
  await context.record.storeWithRetry((status) => withTask(status, entry.id, verdict));
  return undefined;
}

async function pollTask(context: TrackingContext, entry: MigrationEntry, upid: string): Promise<PollResult> {
  const reading = await context.proxmox.readTask(upid, context.signal);
  const { proxmoxTime } = reading;
  if (reading.kind === 'Running') {
    const progress = {
      state: 'Running' as const,
      startTime: entry.startTime ?? formatTime(reading.startTime),
      ...trackProgress(entry, reading, entryScratch(context.scratch, entry.id)),
    };
    return { verdict: { kind: 'Undecided' }, progress, impacts: [reading], proxmoxTime };
  }
  const end = reading.kind === 'Stopped' ? reading : { exitStatus: undefined, errorText: undefined };
  if (!isRequestToHa(upid)) {
    const result = await pollEndedRequest(context, entry, { by: 'Task', ...end }, proxmoxTime);
    return reading.kind === 'Stopped' ? { ...result, impacts: [reading, ...(result.impacts ?? [])] } : result;
  }
  const rejection = haRejection(end);
  return rejection
    ? { verdict: rejection, rejectionText: end.errorText, proxmoxTime }
    : await pollHaMigration(context, entry, proxmoxTime);
}

/** Judges a request by the state of its guests, once its task has ended or has never appeared. */
async function pollEndedRequest(
  context: TrackingContext,
  entry: MigrationEntry,
  request: RequestEnd,
  proxmoxTime: number,
): Promise<PollResult> {
  const isGroup = entry.companions !== undefined;
  if (isGroup && request.by === 'Task') return await pollHaMigration(context, entry, proxmoxTime);
  const guest = await readGuestFindings(context, entry, entry, request);
  const verdict = evaluateGuest(guest);
  const hasSucceeded = verdict.kind === 'Ended' && verdict.outcome === 'Succeeded';
  // If HA moves a group of guests, check all of them: the requested guest may arrive before the others.
  return isGroup && hasSucceeded
    ? await pollHaMigration(context, entry, proxmoxTime)
    : { verdict, guests: [guest], proxmoxTime };
}

/** Judges a migration that HA runs, and remembers when its guests arrived and since when they have been apart. */
async function pollHaMigration(
  context: TrackingContext,
  entry: MigrationEntry,
  proxmoxTime: number,
): Promise<PollResult> {
  const scratch = entryScratch(context.scratch, entry.id);
  const time = steadyProxmoxTime(context, entry, proxmoxTime);
  const guests = await readHaFindings(context, entry, time);
  const verdict = evaluateMigration(entry, guests, time - (scratch.apartSince ?? time));
  if (verdict.kind === 'Undecided') {
    for (const guest of guests) {
      // If a member of a guest group is back on the source node, forget its arrival time, because HA may move
      // it again. For a guest that migrates alone, keep the time, so that its return counts as a failure.
      if (guest.source.kind === 'Present' && guests.length > 1) scratch.arrivals.delete(guest.vmid);
      else if (hasArrived(guest) && !scratch.arrivals.has(guest.vmid)) scratch.arrivals.set(guest.vmid, time);
    }
    scratch.apartSince = verdict.isApart ? (scratch.apartSince ?? time) : undefined;
  }
  const impacts = guests.flatMap(({ request }) => (request.by === 'HA' ? (request.impact ?? []) : []));
  // The guests of a group have a task each, so no task's progress is that of the migration.
  const copyProgress = guests.length === 1 && impacts[0] && trackProgress(entry, impacts[0], scratch);
  return { verdict, impacts, guests, progress: { state: 'Queued', ...copyProgress }, proxmoxTime };
}
