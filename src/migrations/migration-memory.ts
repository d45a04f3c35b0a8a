import type { HistoryEntry, MigrationEntry } from '../api/generated/balance-policy.ts';
import type { GuestExamination } from '../balancing/model/guest-examination.ts';
import type { BalanceSettings, PlannedMigration } from '../balancing/model/plan.ts';
import type { GuestMove } from './record/companions.ts';

/**
 * The in-memory state of one owner's migrations. A restart loses it: migrations that were not requested yet
 * are dropped, and all timers start over. Safety must therefore never depend on this state.
 */
export interface MigrationMemory {
  run: Run | undefined;
  /** The in-flight entries last seen in the status, kept in case a user removes the status. */
  inFlight: readonly MigrationEntry[];
  /** The state of each in-flight migration, by entry ID. Read it with `entryMemory`. */
  readonly entries: Map<string, EntryMemory>;
  /**
   * Containers whose migration failed, by entry ID and VMID. They are kept here because `historyLimit` may be
   * 0. The value is undefined once a container is no longer watched.
   */
  readonly watched: Map<string, HistoryEntry | undefined>;
  /** UPIDs of tasks that ended since the last plan; the cluster's list shows them as running for a while. */
  readonly ended: Set<string>;
  /** Examinations of blocked guests, carried over to the next plan (`plan/examined-plan.ts`). */
  readonly examinations: Map<number, GuestExamination>;
  /** When the last migration ended, in Proxmox time. It is kept here because `historyLimit` may be 0. */
  lastEnd: number | undefined;
}

/** The in-memory state of one in-flight migration. Times are Proxmox time unless marked as monotonic. */
export interface EntryMemory {
  /** When this process started to track the migration (monotonic). */
  trackedSince?: number;
  /** True if the request was certainly not sent, although the intent may have been stored. */
  neverSent?: boolean;
  /** The Proxmox user that sent the request. The credentials may be replaced during the migration. */
  requestedAs?: string;
  /** When the guest was first seen unlocked or absent on the source. Reset when it is seen locked. */
  quietSince?: number | undefined;
  /** When each guest that HA moves was first seen on the target, by VMID. */
  readonly arrivals: Map<number, number>;
  /** When guests that HA moves together were first seen on different nodes. */
  apartSince?: number | undefined;
  /** When each guest was first seen on the target but not running yet, by VMID (monotonic). */
  readonly unclearSince: Map<number, number>;
  /**
   * Set while the migration cannot be polled. Holds the last logged error code, and the monotonic time of the
   * next check for whether to give up.
   */
  pollError?: { readonly code: string; readonly nextCheckTime: number } | undefined;
}

/** A plan that is being executed. */
export interface Run {
  readonly planId: string;
  /** The identity of the physical cluster that the plan was made for. */
  readonly identity: string;
  readonly settings: BalanceSettings;
  /** A digest of the owner's spec. The run ends when the spec changes. */
  readonly specDigest: string;
  /** Whether each request counts towards `spec.maxMigrationsPerDay`. */
  readonly countsTowardsDailyLimit?: boolean;
  /** The migrations that have not been requested yet, in plan order. */
  readonly remaining: readonly PlannedMigration[];
  /** The finished moves, oldest first. */
  readonly ended: readonly EndedMove[];
  /**
   * A message fragment that names a waiting migration and the reason. Concurrency limits are not reported
   * here.
   */
  readonly waitReason?: string | undefined;
  /** When to poll again while other migrations block the run (monotonic). */
  readonly waitsUntil?: number;
}

export interface EndedMove extends GuestMove {
  readonly succeeded: boolean;
  /** When the move ended, in Proxmox time. */
  readonly endTime: number;
}

export function createMigrationMemory(): MigrationMemory {
  return {
    run: undefined,
    inFlight: [],
    entries: new Map(),
    watched: new Map(),
    ended: new Set(),
    examinations: new Map(),
    lastEnd: undefined,
  };
}

/** Returns the state of the migration with this entry ID, and creates it on first use. */
export function entryMemory({ entries }: MigrationMemory, id: string): EntryMemory {
  const known = entries.get(id);
  if (known) return known;
  const memory: EntryMemory = { arrivals: new Map(), unclearSince: new Map() };
  entries.set(id, memory);
  return memory;
}
