import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import type { ClusterHistoryEntry, ListedRun, PveClusterStatus } from '../../api/generated/pve-cluster.ts';
import { CLUSTER_LIMITS } from '../../api/generated/status-limits.ts';
import { descending } from '../../lib/collections.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { GuestMove } from './companions.ts';

/**
 * What a PveCluster remembers of its policies and maintenances, so that it outlives them
 * (docs/development/decisions/cluster-history.md). This file does no I/O.
 */
export type HistoryRecord = Pick<PveClusterStatus, 'history' | 'reboots' | 'runs'>;

export type RunOwner = Pick<ListedRun, 'owner' | 'ownerUid'>;

/** The record after a change of the physical cluster. Unlike a missing history, an empty one is not filled from the owners. */
export const CLEARED_HISTORY: HistoryRecord = { history: [] };

/** Returns only the record's fields of a status, without an empty list of reboots or runs. */
export function historyRecordOf({ history, reboots = [], runs = [] }: HistoryRecord): HistoryRecord {
  return {
    ...(history && { history }),
    ...(reboots.length > 0 && { reboots }),
    ...(runs.length > 0 && { runs }),
  };
}

/** Returns the status with the record's fields in place of its own. */
export function withHistoryRecord(status: PveClusterStatus, record: HistoryRecord): PveClusterStatus {
  const { history: _, reboots: __, runs: ___, ...otherFields } = status;
  return { ...otherFields, ...historyRecordOf(record) };
}

export function runOf({ runs = [] }: HistoryRecord, { ownerUid }: RunOwner): ListedRun | undefined {
  return runs.find((run) => run.ownerUid === ownerUid);
}

/** Whether the owner's listed run has the move. */
export function isInRun(record: HistoryRecord, owner: RunOwner, move: GuestMove | undefined): boolean {
  const run = runOf(record, owner);
  return run !== undefined && move !== undefined && hasMove(run, move);
}

export function hasMove({ moves }: ListedRun, { vmid, source, target }: GuestMove): boolean {
  return moves.some((move) => move.vmid === vmid && move.source === source && move.target === target);
}

/** Lists the owner's run with as many of the moves as fit, in their order. A full list loses its oldest run. */
export function withRun(
  record: HistoryRecord,
  owner: RunOwner,
  moves: readonly GuestMove[],
  proxmoxTime: number,
): HistoryRecord {
  const uniqueMoves = new Map(
    moves.map(({ vmid, source, target }) => [`${vmid} ${source}`, { vmid, source, target }]),
  );
  const run: ListedRun = {
    ...owner,
    startTime: runOf(record, owner)?.startTime ?? formatTime(proxmoxTime),
    moves: [...uniqueMoves.values()].slice(0, CLUSTER_LIMITS['runs[].moves']),
  };
  const { runs = [] } = withoutRun(record, owner);
  return { ...record, runs: [...runs, run].slice(-CLUSTER_LIMITS.runs) };
}

export function withoutRun(record: HistoryRecord, { ownerUid }: RunOwner): HistoryRecord {
  return { ...record, runs: (record.runs ?? []).filter((run) => run.ownerUid !== ownerUid) };
}

type MigrationIds = Pick<HistoryEntry, 'id' | 'upid' | 'target'>;

export function isInHistory({ history = [] }: HistoryRecord, entry: MigrationIds): boolean {
  return history.some((other) => isSameMigration(entry, other));
}

/** Whether two entries are about one migration. An owner that adopts a migration gives it another ID. */
function isSameMigration(one: MigrationIds, other: MigrationIds): boolean {
  const isSameTask = one.upid !== undefined && one.upid === other.upid;
  return one.target === other.target && (one.id === other.id || isSameTask);
}

/** Adds a migration to the history or updates it there, and removes its guest from its run. */
export function withEnded(record: HistoryRecord, recorder: RunOwner, entry: HistoryEntry): HistoryRecord {
  const { history = [], runs = [] } = record;
  const oldEntry = history.find((other) => isSameMigration(entry, other));
  // A migration that is only in another owner's run was adopted from that owner.
  const candidates = oldEntry ? [] : runs.filter((each) => hasMove(each, entry));
  const run = runOf({ runs: candidates }, recorder) ?? candidates.at(-1);
  const newEntry = { ...oldEntry, ...entry, owner: (oldEntry ?? run ?? recorder).owner };
  const newRun = run && { ...run, moves: run.moves.filter(({ vmid }) => vmid !== entry.vmid) };
  return {
    ...record,
    history: mergeMigrations([[newEntry], history]).slice(0, CLUSTER_LIMITS.history),
    runs: runs
      .map((each) => (newRun && each === run ? newRun : each))
      .filter(({ moves }) => moves.length > 0),
  };
}

/** A migration with its owner. Only a policy's own copy has `imbalance`. */
export type MergedMigration = ClusterHistoryEntry & Pick<HistoryEntry, 'imbalance'>;

/** Returns each migration of the lists once, newest first. The first list that has a migration provides its entry, and any list its `imbalance`. */
export function mergeMigrations(lists: readonly (readonly MergedMigration[])[]): readonly MergedMigration[] {
  const entries: MergedMigration[] = [];
  for (const list of lists)
    entries.push(...list.filter((entry) => !entries.some((other) => isSameMigration(entry, other))));
  const effects = new Map(
    lists.flat().flatMap(({ id, imbalance }) => (imbalance ? [[id, { imbalance }]] : [])),
  );
  return entries
    .map((entry) => ({ ...entry, ...effects.get(entry.id) }))
    .sort(descending(({ endTime }) => Date.parse(endTime)));
}
