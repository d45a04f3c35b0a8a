import { createHash } from 'node:crypto';
import { type Until, untilTime } from '../../api/wait.ts';
import { BUSY_MS } from '../../balancing/load/lasting-load.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { isOperatorError, isTransient } from '../../lib/errors.ts';
import { continueGracePeriod } from '../grace-period.ts';
import type { MigrationContext } from '../migration-context.ts';
import type { MigrationScratch, Run } from '../migration-scratch.ts';
import { balancingPausedUntil } from '../watch/awaited-guests.ts';
import { summarizeHarm } from '../watch/harm-messages.ts';
import { openHarm } from '../watch/watch-record.ts';
import { whyStuckHalfway } from './unfinished-exchange.ts';

/**
 * A run is a plan that is being executed. A run is kept only in memory, so its BalancePolicy or
 * NodeMaintenance plans again after an operator restart.
 */

/** How long an approved or kept plan waits for an obstacle. That outlasts a burst, a dip and a restart of a service. */
export const GRACE_MS = BUSY_MS;

type WaitContext = Pick<MigrationContext, 'scratch' | 'clock'>;
type DropContext = Pick<MigrationContext, 'scratch' | 'announce'>;

/** Whether any migration is in flight or waiting to start. */
export function isBusy({ record, scratch }: Pick<MigrationContext, 'record' | 'scratch'>): boolean {
  return (record.status.migrations?.length ?? 0) > 0 || (scratch.run?.remaining.length ?? 0) > 0;
}

/** Creates the run for a plan. `continueRun` then requests its migrations in order. */
export function startRun(
  { scratch, identity }: MigrationContext,
  plan: Omit<Run, 'identity' | 'remaining' | 'ended'>,
): void {
  scratch.dropReason = undefined;
  scratch.obstacleTimer = undefined;
  scratch.run = { ...plan, identity, remaining: plan.planned, ended: [] };
}

/**
 * Notes that the run has met an obstacle that may pass, and returns until when it waits. Returns undefined if the
 * caller has to drop what the obstacle holds up. All obstacles share one timer, which starts again once the run goes on.
 */
export function obstacleDeadline({ scratch, clock }: WaitContext): Until | undefined {
  if (!scratch.run?.awaitsObstacles || scratch.run.remaining.length === 0) return undefined;
  scratch.obstacleTimer = continueGracePeriod(scratch.obstacleTimer, GRACE_MS, clock);
  const { hasEnded, dueTime } = scratch.obstacleTimer;
  return hasEnded
    ? undefined
    : untilTime(dueTime, (time) => `The plan waits until ${time}, and then drops what cannot start.`);
}

/** Like `obstacleDeadline`, for an error. Proxmox also rejects valid credentials while pve-cluster restarts. */
export function errorDeadline(context: WaitContext, error: unknown): Until | undefined {
  return isTransient(error) || isOperatorError(error, 'Unauthorized') ? obstacleDeadline(context) : undefined;
}

/** Ends the run and reports the migrations that were not started. */
export function dropRun(context: DropContext, reason: string): void {
  const count = context.scratch.run?.remaining.length ?? 0;
  if (count > 0) reportDropped(context, count, reason);
  context.scratch.run = undefined;
  context.scratch.obstacleTimer = undefined;
}

export function reportDropped(
  { scratch, announce }: DropContext,
  count: number,
  reason: string,
  isFault = false,
): void {
  // Later reasons may only be consequences of the first, as in an exchange.
  scratch.dropReason ??= reason;
  announce.dropped(count, reason, isFault);
}

/** Says why the latest run has ended without a migration. */
export function describeNothingStarted({ dropReason }: Pick<MigrationScratch, 'dropReason'>): string {
  const clause = dropReason === undefined ? '; the Events and `status.history` say why' : ` (${dropReason})`;
  return `None of the planned migrations could start${clause}.`;
}

/**
 * Ends the run if it is no longer allowed to start migrations. Returns true if the run was ended. Migrations
 * already in flight are still tracked until they finish.
 */
export function endRunIfStopped(context: MigrationContext): boolean {
  const { run } = context.scratch;
  const reason =
    run &&
    (stopReasonOfWatch(context) ??
      context.stopReason(run) ??
      whyStuckHalfway(run, context.record.status.migrations));
  if (reason === undefined) return false;
  dropRun(context, reason);
  return true;
}

function stopReasonOfWatch({ guestWatch, purpose }: MigrationContext): string | undefined {
  const lists = guestWatch.lists();
  const [harmedGuest] = openHarm(lists);
  if (harmedGuest) return summarizeHarm(harmedGuest);
  const isPaused = purpose === 'Balancing' && balancingPausedUntil(lists) !== undefined;
  return isPaused ? 'a guest may have been harmed' : undefined;
}

/**
 * Drops a migration that begins an exchange too late to finish it, and all later ones. Returns true if it did.
 * Earlier migrations still start, because they may complete another exchange.
 */
export function dropLateExchange(context: MigrationContext, migration: PlannedMigration): boolean {
  const { scratch, announce, clock } = context;
  const { run } = scratch;
  const deadline = run?.exchangeDeadlines?.get(migration);
  if (run === undefined || deadline === undefined || clock.now() <= deadline) return false;
  const remaining = run.remaining.slice(0, run.remaining.indexOf(migration));
  const count = run.remaining.length - remaining.length;
  announce.dropped(count, 'the window closes too soon to finish an exchange of guests');
  scratch.run = { ...run, remaining };
  return true;
}

/** Removes a migration from the run's pending list, after it was started or dropped. */
export function removeFromRun(scratch: MigrationScratch, migration: PlannedMigration): void {
  const { run } = scratch;
  if (run) scratch.run = { ...run, remaining: run.remaining.filter((other) => other !== migration) };
}

/**
 * Returns a unique plan ID of the form `<generation>-<digest>`. The digest covers the UID of the
 * BalancePolicy or NodeMaintenance, the plan's time and its migrations.
 */
export function planId(
  ownerUid: string,
  generation: number,
  planTime: string,
  migrations: readonly PlannedMigration[],
): string {
  const moves = migrations.map(({ vmid, type, source, target, companions }) => [
    vmid,
    type,
    source,
    target,
    ...companions.map((each) => each.vmid),
  ]);
  const digest = createHash('sha256')
    .update(JSON.stringify([ownerUid, planTime, moves]))
    .digest('hex');
  return `${generation}-${digest.slice(0, 12)}`;
}
