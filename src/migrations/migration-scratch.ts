import type { MigrationEntry } from '../api/generated/balance-policy.ts';
import type { Explanation } from '../api/wait.ts';
import type { GuestExamination } from '../balancing/model/guest-examination.ts';
import type { BalanceSettings, PlannedMigration } from '../balancing/model/plan.ts';
import { getOrCreate } from '../lib/collections.ts';
import type { GracePeriod } from './grace-period.ts';
import type { GuestMove } from './record/companions.ts';

/**
 * The in-memory migration state of one BalancePolicy, NodeMaintenance or `cslb balance` command. This state
 * is lost when the process restarts: planned migrations that were not requested yet are dropped, and all
 * timers start over. Safety must therefore never depend on this state.
 */
export interface MigrationScratch {
  /** Why a migration of the latest run was dropped, as a phrase. */
  dropReason?: string | undefined;
  run: Run | undefined;
  /** One VMID for each time that a lost quorum has kept a migration from starting, since the last success. */
  repeatedVmids?: readonly number[];
  /** The grace period of the obstacle that holds up the run. What still cannot start at its end is dropped. */
  obstacleTimer?: GracePeriod | undefined;
  /** The in-flight entries last seen in the status, kept in case a user removes the status. */
  inFlight: readonly MigrationEntry[];
  /** The state of each in-flight migration, by entry ID. Read it with `entryScratch`. */
  readonly entries: Map<string, EntryScratch>;
  /**
   * The IDs (UPIDs) of tasks that have ended since the last plan. They are remembered because Proxmox's
   * cluster-wide task list keeps showing a finished task as running for a while.
   */
  readonly ended: Set<string>;
  /**
   * The configuration and migration preconditions of guests that could not move, by VMID. The next plan
   * reuses them instead of reading them again (`plan/examined-plan.ts`).
   */
  readonly examinations: Map<number, GuestExamination>;
  /**
   * When the last migration ended, on the Proxmox clock. `status.history` does not have this time if
   * `historyLimit` is 0.
   */
  lastEnd: number | undefined;
}

/** The in-memory state of one in-flight migration. Times are Proxmox time unless marked as monotonic. */
export interface EntryScratch {
  /** When this process started to track the migration (monotonic). */
  trackedSince?: number;
  /** True if the migrate request was certainly not sent, even though the status may have an entry for it. */
  neverSent?: boolean;
  /** The Proxmox user that sent the request, remembered in case the credentials change mid-migration. */
  requestedAs?: string;
  /** The configured size of the local disks that the migration copies, as its preflight check found it. */
  diskBytesToCopy?: number;
  /** The total of each job that was seen to mirror a disk, by its ID. The end of a log names only the latest jobs. */
  readonly diskJobBytes: Map<string, number>;
  /** Since when the guest has been unlocked, or gone from the source node. Reset whenever a lock is seen. */
  quietSince?: number | undefined;
  /** For a migration run by HA, maps each VMID to the time when the guest was first seen on the target. */
  readonly arrivals: Map<number, number>;
  /** When guests that HA moves together were first seen on different nodes. */
  apartSince?: number | undefined;
  /** Maps each VMID to the monotonic time when the guest was first seen on the target but not yet running. */
  readonly unclearSince: Map<number, number>;
  /**
   * Set while polling the migration fails. `code` is the last error code that was logged. `nextCheckTime` is
   * the monotonic time at which to decide again whether to stop tracking the migration.
   */
  pollError?: { readonly code: string; readonly nextCheckTime: number } | undefined;
}

/** A plan that is being executed. */
export interface Run {
  readonly planId: string;
  /** The identity of the physical cluster that the plan was made for. */
  readonly identity: string;
  readonly settings: BalanceSettings;
  /** A digest of the spec that the plan was made for. The run ends when the spec changes. */
  readonly specDigest: string;
  /** True if each request counts towards `spec.maxMigrationsPerDay`, false if it is exempt, and undefined without a limit. */
  readonly countsTowardsDailyLimit?: boolean | undefined;
  /** The migrations that begin an exchange, each with the last time to start it, on the operator's clock. */
  readonly exchangeDeadlines?: ReadonlyMap<PlannedMigration, number>;
  /** The migrations that overfill their target halfway through an exchange, each with the most bytes that it may use. */
  readonly halfwayLimits?: ReadonlyMap<PlannedMigration, number>;
  /** The migrations of a maintenance, each with the limit of its target. */
  readonly memoryLimits?: ReadonlyMap<PlannedMigration, MemoryLimit>;
  /** Whether the run waits for an obstacle to pass, because a new plan would need another approval or window. */
  readonly awaitsObstacles?: boolean;
  /** The obstacle that the run waits for, and until when. */
  readonly obstacle?: Explanation | undefined;
  /** All migrations of the plan. */
  readonly planned: readonly PlannedMigration[];
  /** The migrations that have not been requested yet, in plan order. */
  readonly remaining: readonly PlannedMigration[];
  /** The finished moves, oldest first. */
  readonly ended: readonly EndedMove[];
  /** Which migration is waiting, and why. It is not set for one that waits only for the concurrency limits. */
  readonly wait?: Explanation | undefined;
  /** If other migrations are blocking this run, the monotonic time at which to check again. */
  readonly waitsUntil?: number | undefined;
  /** The VMIDs of the guests that have to prove a target. `waitsUntil` no longer applies once one of them has. */
  readonly awaitedGuests?: readonly number[];
}

export interface EndedMove extends GuestMove {
  readonly succeeded: boolean;
  /** When the move ended, in Proxmox time. */
  readonly endTime: number;
}

export function createMigrationScratch(): MigrationScratch {
  return {
    run: undefined,
    inFlight: [],
    entries: new Map(),
    ended: new Set(),
    examinations: new Map(),
    lastEnd: undefined,
  };
}

/** Returns the state of the migration with this entry ID, and creates it on first use. */
export function entryScratch({ entries }: MigrationScratch, id: string): EntryScratch {
  return getOrCreate(entries, id, () => ({
    arrivals: new Map(),
    unclearSince: new Map(),
    diskJobBytes: new Map(),
  }));
}

export interface MemoryLimit {
  /** The most that the target may use once the guest has arrived. */
  readonly bytes: number;
  /** What the target used beside its guests when the plan was made, if that is known. */
  readonly hostBytes: number | undefined;
}
