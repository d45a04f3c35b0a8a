import type {
  BalancePolicyStatus,
  HistoryEntry,
  MigrationEntry,
} from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { NodeTie } from '../../balancing/model/guest-examination.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { ClusterIdentity } from '../../proxmox/access/identity.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import type { GuestImpact } from '../../proxmox/tasks/migration-log.ts';
import {
  companionsField,
  MAX_HISTORY_COMPANIONS,
  MAX_IN_FLIGHT_COMPANIONS,
  movedBytes,
  withinCompanionLimit,
} from './companions.ts';
import { formatDowntime } from './downtime.ts';

/**
 * The status fields that track migrations. `migrations` lists those in flight, `history` lists the finished
 * ones, and the other fields hold derived data. Functions that update an entry look it up by ID and do
 * nothing if it is missing, so they are safe to retry after a write conflict.
 */
export interface MigrationRecord
  extends Partial<MigrationRestrictions>,
    Pick<
      BalancePolicyStatus,
      | 'migrations'
      | 'history'
      | 'totals'
      | 'dailyMigrations'
      | 'exemptMigrations'
      | 'lastEvaluationTime'
      | 'emptiedNodes'
    > {
  readonly displaced?: readonly Displacement[];
}

/** A guest that a maintenance has moved away from `home` despite these kinds of ties. */
export interface Displacement {
  readonly vmid: number;
  readonly home: string;
  readonly ties: readonly NodeTie['kind'][];
}

/**
 * The status fields through which past migrations restrict new ones. The lists may be merged from the
 * statuses of several objects.
 */
export type MigrationRestrictions = Required<
  Pick<BalancePolicyStatus, 'cooldowns' | 'departures' | 'failingTargets' | 'hardToMigrate'>
>;

export const MAX_NAME_LENGTH = POLICY_LIMITS['migrations[].name'];

export const OUTCOMES = ['Succeeded', 'Failed', 'Refused', 'NotStarted', 'Superseded', 'Unknown'] as const;
export type OutcomeName = (typeof OUTCOMES)[number];

export function entryId(planId: string, vmid: number, suffix: string): string {
  return `${planId}-${vmid}-${suffix}`;
}

/** Returns the reason that a status stores. It is short, because `kubectl describe` prints up to 50 of them. */
export function storedReason({ purpose, evidence, reason }: PlannedMigration): string {
  if (purpose === undefined || evidence === undefined) return reason;
  return evidence === null ? purpose : `${purpose} ${evidence}`;
}

/** Returns the plan's part of an `entryId`. */
export function planIdOf({ id }: Pick<MigrationEntry, 'id'>): string {
  return id.split('-').slice(0, -2).join('-');
}

export function belongsToPlan({ id }: Pick<MigrationEntry, 'id'>, planId: string): boolean {
  return id.startsWith(`${planId}-`);
}

/** Whether the guest ran when its migration was planned. A stopped guest's entry has a `memory` of 0. */
export function wasRunning({ memory }: { readonly memory?: string | undefined }): boolean {
  return memory !== formatBytes(0);
}

/**
 * Returns when the migration's task started, in epoch milliseconds on the Proxmox clock. If the task is not
 * known yet, returns when the request was recorded (`intentTime`).
 */
export function migrationStartTime({ startTime, intentTime }: MigrationEntry): number {
  return Date.parse(startTime ?? intentTime);
}

export interface Intent extends ClusterIdentity {
  readonly id: string;
  readonly migration: PlannedMigration;
  /** The ID (UPID) of the guest's most recent migrate task before this request. */
  readonly afterUpid: string | undefined;
  /** Whether the VM's balloon driver reports. */
  readonly hasHeartbeat?: boolean;
  /** When the intent was created, in epoch milliseconds on the Proxmox clock. */
  readonly proxmoxTime: number;
}

export function withIntent<S extends MigrationRecord>(status: S, intent: Intent): S {
  const { vmid, type, name, source, target, companions, purpose } = intent.migration;
  const entry: MigrationEntry = {
    id: intent.id,
    vmid,
    type,
    name: shorten(name, MAX_NAME_LENGTH),
    source,
    target,
    ...(purpose && { purpose: shorten(purpose, POLICY_LIMITS['migrations[].reason']) }),
    reason: shorten(storedReason(intent.migration), POLICY_LIMITS['migrations[].reason']),
    memory: formatBytes(movedBytes(intent.migration)),
    ...companionsField(companions),
    state: 'Pending',
    identity: intent.identity,
    identityProven: intent.identityProven,
    intentTime: formatTime(intent.proxmoxTime),
    ...(intent.hasHeartbeat && { heartbeat: true }),
    ...(intent.afterUpid === undefined ? {} : { afterUpid: intent.afterUpid }),
  };
  return { ...status, migrations: [...(status.migrations ?? []), entry] };
}

export function withEntry<S extends MigrationRecord>(
  status: S,
  id: string,
  change: (entry: MigrationEntry) => MigrationEntry,
): S {
  const { migrations } = status;
  if (!migrations?.some((entry) => entry.id === id)) return status;
  return { ...status, migrations: migrations.map((entry) => (entry.id === id ? change(entry) : entry)) };
}

export function withTask<S extends MigrationRecord>(
  status: S,
  id: string,
  task: { readonly upid: string; readonly startTime: number },
): S {
  return withEntry(status, id, (entry) => ({
    ...entry,
    state: entry.state === 'Pending' ? 'Running' : entry.state,
    upid: task.upid,
    startTime: formatTime(task.startTime),
  }));
}

/** Adds an entry for a migration that was found already running, for example after the status was wiped. */
export function withAdopted<S extends MigrationRecord>(status: S, entry: MigrationEntry): S {
  const { migrations = [] } = status;
  if (migrations.some(({ upid }) => upid === entry.upid)) return status;
  const { companions: _, ...soloEntry } = entry;
  const allEntries = [...migrations, entry];
  // If the CRD's limit on `companions` would be exceeded, store the entry without that field. Otherwise the
  // API server would reject the write, and the migration would not be tracked.
  const hasRoom = withinCompanionLimit(allEntries, MAX_IN_FLIGHT_COMPANIONS).length === allEntries.length;
  return { ...status, migrations: hasRoom ? allEntries : [...migrations, soloEntry] };
}

/**
 * Restores in-flight entries that a user has removed from the status, unless the history shows that they
 * ended.
 *
 * @param inFlight The entries that this process last saw in the record.
 */
export function restoreRemovedEntries<S extends Pick<MigrationRecord, 'migrations' | 'history'>>(
  status: S,
  inFlight: readonly MigrationEntry[],
): S {
  const { migrations = [], history = [] } = status;
  const knownIds = new Set([...migrations, ...history].map(({ id }) => id));
  const lostEntries = inFlight.filter(({ id }) => !knownIds.has(id));
  return lostEntries.length === 0 ? status : { ...status, migrations: [...migrations, ...lostEntries] };
}

export interface MigrationEnd extends GuestImpact {
  readonly outcome: OutcomeName;
  readonly message: string;
  /** The VMIDs of the guests that were found on the target. */
  readonly arrived?: readonly number[];
  /** Set if the cause is a brief loss of quorum, which says nothing about the target. A loss that keeps recurring does not count. */
  readonly metPassingQuorumLoss?: true;
  /** When the migration ended, in epoch milliseconds on the Proxmox clock. */
  readonly endTime: number;
}

/** The number of history entries that fit into a maintenance's status. */
export const MAINTENANCE_HISTORY_LIMIT = 50;

/** Moves the entry to the front of the history and updates `totals`. Does nothing if the entry is missing. */
export function withEnd<S extends MigrationRecord>(
  status: S,
  id: string,
  end: MigrationEnd,
  historyLimit: number,
): S {
  const { migrations = [], history = [], totals = { succeeded: 0, failed: 0 } } = status;
  const entry = migrations.find((each) => each.id === id);
  if (!entry) return status;
  const nextHistory = [toHistoryEntry(entry, end), ...history].slice(0, historyLimit);
  return {
    ...status,
    migrations: migrations.filter((each) => each !== entry),
    history: withinCompanionLimit(nextHistory, MAX_HISTORY_COMPANIONS),
    totals: {
      succeeded: totals.succeeded + Number(end.outcome === 'Succeeded'),
      failed: totals.failed + Number(end.outcome === 'Failed' || end.outcome === 'Refused'),
    },
  };
}

export function toHistoryEntry(entry: MigrationEntry, end: MigrationEnd): HistoryEntry {
  return {
    id: entry.id,
    vmid: entry.vmid,
    type: entry.type,
    name: entry.name,
    source: entry.source,
    target: entry.target,
    ...(entry.purpose && { purpose: entry.purpose }),
    ...(entry.reason === undefined ? {} : { reason: entry.reason }),
    ...(entry.memory === undefined ? {} : { memory: entry.memory }),
    ...companionsField(entry.companions),
    outcome: end.outcome,
    message: shorten(end.message, POLICY_LIMITS['history[].message']),
    ...(entry.upid === undefined ? {} : { upid: entry.upid }),
    ...(entry.startTime === undefined ? {} : { startTime: entry.startTime }),
    endTime: formatTime(end.endTime),
    ...(end.downtime && { downtime: formatDowntime(end.downtime.milliseconds) }),
  };
}

/**
 * Returns the latest of `times` that is not in the future, if any. All are Proxmox time. A future time is
 * meaningless: it was edited by hand, or written before the cluster's clock was set back.
 */
export function latestPastTime(times: readonly number[], proxmoxTime: number): number | undefined {
  const pastTimes = times.filter((time) => time <= proxmoxTime + MAX_NODE_CLOCK_SKEW_MS);
  return pastTimes.length === 0 ? undefined : Math.max(...pastTimes);
}

/** Why an owner migrates guests. Balancing goes on after one guest that may have stopped itself, and a maintenance does not. */
export type MigrationPurpose = 'Balancing' | 'Maintenance';

/** Whether an outcome counts as a failed attempt, which delays the next one. */
export function isFailure(outcome: string): boolean {
  return ['Failed', 'Refused', 'Unknown'].includes(outcome);
}
