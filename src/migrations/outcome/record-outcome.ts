import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import type { TrackingContext } from '../migration-context.ts';
import { entryScratch, type MigrationScratch } from '../migration-scratch.ts';
import { guestMovesOf, movedGuests } from '../record/companions.ts';
import { withCooldown } from '../record/cooldowns.ts';
import { withDepartures } from '../record/departures.ts';
import { withTargetOutcome } from '../record/failing-targets.ts';
import { withHardToMigrateGuests } from '../record/hard-to-migrate.ts';
import {
  belongsToPlan,
  type MigrationEnd,
  type MigrationRecord,
  migrationStartTime,
  toHistoryEntry,
  wasRunning,
  withEnd,
  withEntry,
} from '../record/migration-record.ts';
import { isRetreat, withEndedRetreat } from '../watch/retreats.ts';
import { withWatched } from '../watch/watch-record.ts';
import { watchedAfter } from '../watch/watched-migrations.ts';
import type { CopyProgress } from './copy-progress.ts';

/**
 * Returns the current time on the Proxmox clock, for measuring a migration's timeouts. The returned time
 * keeps advancing even if the Proxmox clock is set back. Otherwise the timeouts would be delayed until that
 * clock caught up.
 */
export function steadyProxmoxTime(
  { scratch, clock }: TrackingContext,
  { id, intentTime }: MigrationEntry,
  proxmoxTime: number,
): number {
  const entryState = entryScratch(scratch, id);
  const now = clock.monotonic();
  entryState.trackedSince ??= now;
  return Math.max(proxmoxTime, Date.parse(intentTime) + now - entryState.trackedSince);
}

export type Progress = Pick<
  Partial<MigrationEntry>,
  'state' | 'startTime' | 'notConverging' | 'allowedDowntime'
> &
  CopyProgress;

/**
 * Stores a migration's progress. Emits one warning when the migration becomes overdue, and one when it stops
 * converging.
 */
export async function recordProgress(
  context: TrackingContext,
  entry: MigrationEntry,
  proxmoxTime: number,
  progress: Progress = {},
): Promise<void> {
  const elapsedMs = steadyProxmoxTime(context, entry, proxmoxTime) - migrationStartTime(entry);
  const isOverdue = elapsedMs > context.limits().timeoutMs;
  const change = isOverdue ? { ...progress, state: 'Overdue' as const } : progress;
  await context.record.store((status) =>
    withEntry(status, entry.id, (storedEntry) => withProgress(storedEntry, change)),
  );
  if (isOverdue && entry.state !== 'Overdue') context.announce.overdue(entry);
  if (progress.notConverging && !entry.notConverging)
    context.announce.notConverging(withProgress(entry, change));
}

/**
 * Applies the change to the entry. If the migration is not converging, `progress` is removed: the same memory
 * pages are being sent repeatedly, so a percentage would be misleading.
 */
function withProgress(entry: MigrationEntry, change: Progress): MigrationEntry {
  const { progress, ...fields } = { ...entry, ...change };
  return fields.notConverging || progress === undefined ? fields : { ...fields, progress };
}

/**
 * Records the end of a migration. One write stores the outcome, each guest's cooldown and the target's
 * failure count. Only then is the in-memory state cleared and the outcome reported.
 */
export async function recordEnd(
  { record, scratch, announce, clock, limits, guestWatch, purpose }: TrackingContext,
  entry: MigrationEntry,
  end: MigrationEnd,
): Promise<void> {
  const { historyLimit, cooldownMs } = limits();
  // The watch is stored first, because a crash after the outcome's write would otherwise lose it.
  const guests = watchedAfter(entry, end, purpose, scratch.entries.get(entry.id)?.arrivals);
  if (isRetreat(entry)) await guestWatch.store((lists) => withEndedRetreat(lists, entry, end));
  if (guestWatch.history) await guestWatch.history.addEnded(toHistoryEntry(entry, end), guests);
  else if (guests.length > 0) await guestWatch.store((lists) => withWatched(lists, guests));
  await record.storeWithRetry((status) => {
    const nextStatus = withEnd(status, entry.id, end, historyLimit);
    // If the entry is gone, an earlier write has already stored the outcome and the cooldowns.
    return nextStatus === status ? status : withConsequences(nextStatus, entry, end, cooldownMs, clock.now());
  });
  scratch.entries.delete(entry.id);
  if (entry.upid !== undefined) scratch.ended.add(entry.upid);
  scratch.lastEnd = Math.max(scratch.lastEnd ?? 0, end.endTime);
  recordInRun(scratch, entry, end);
  announce.ended(entry, end);
}

/** Returns the status with what the end of a migration means for later plans. */
function withConsequences<S extends MigrationRecord>(
  status: S,
  entry: MigrationEntry,
  end: MigrationEnd,
  cooldownMs: number,
  now: number,
): S {
  const hasSucceeded = end.outcome === 'Succeeded';
  // A stopped guest's arrival does not prove that guests can start on the target, and a lost quorum is not its fault.
  const saysNothingAboutTarget = hasSucceeded ? !wasRunning(entry) : end.metPassingQuorumLoss;
  let record = saysNothingAboutTarget ? status : withTargetOutcome(status, entry.target, end);
  record = withHardToMigrateGuests(record, entry, end, now);
  for (const guest of movedGuests(entry)) record = withCooldown(record, guest, end.outcome, cooldownMs, now);
  const moves = guestMovesOf(entry).map((move) => ({ ...move, millisecondsAgo: 0 }));
  return hasSucceeded ? withDepartures(record, moves, now) : record;
}

/**
 * Adds the finished migration to the state of the plan being executed (`scratch.run`). Also clears the poll
 * delay, so that migrations that were waiting for this one are checked immediately. A migration that a lost
 * quorum has kept from starting becomes pending again instead.
 */
function recordInRun(scratch: MigrationScratch, entry: MigrationEntry, end: MigrationEnd): void {
  const { outcome, endTime } = end;
  const { run, repeatedVmids = [] } = scratch;
  const isPendingAgain = outcome === 'NotStarted' && end.metPassingQuorumLoss;
  if (isPendingAgain) scratch.repeatedVmids = [...repeatedVmids, entry.vmid];
  if (outcome === 'Succeeded') scratch.repeatedVmids = [];
  if (!run || !belongsToPlan(entry, run.planId)) return;
  if (isPendingAgain) {
    const isRepeated = ({ vmid, source }: PlannedMigration) => vmid === entry.vmid && source === entry.source;
    const remaining = run.planned.filter((each) => isRepeated(each) || run.remaining.includes(each));
    scratch.run = { ...run, remaining };
    return;
  }
  const moves = guestMovesOf(entry).map((move) => ({ ...move, succeeded: outcome === 'Succeeded', endTime }));
  scratch.run = { ...run, waitsUntil: undefined, ended: [...run.ended, ...moves] };
}
