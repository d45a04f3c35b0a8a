import type { HistoryEntry, MigrationEntry } from '../api/generated/balance-policy.ts';
import type { Clock } from '../lib/clock.ts';
import type { Logger } from '../lib/logger.ts';
import type { ClusterIdentity } from '../proxmox/access/identity.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import type { ProxmoxCluster } from '../proxmox/proxmox-cluster.ts';
import type { MigrationMemory, Run } from './migration-memory.ts';
import type { ConcurrencyLimits } from './record/in-flight.ts';
import type { MigrationEnd, MigrationRecord, MigrationRestrictions } from './record/migration-record.ts';

/**
 * The dependencies for executing plans during one reconcile. They are provided by the plan's owner: a
 * BalancePolicy, a NodeMaintenance or a run of `cslb balance`.
 */
export interface MigrationContext extends ClusterIdentity {
  readonly proxmox: ProxmoxCluster;
  /**
   * Reads the cluster as the owner's plans see it.
   *
   * @param until As for `ProxmoxCluster.readInventory`.
   */
  readInventory(signal: AbortSignal, until?: AbortSignal): Promise<Inventory>;
  readonly record: RecordStore;
  readonly memory: MigrationMemory;
  readonly announce: MigrationAnnouncer;
  /** Returns the owner's current limits. */
  limits(): MigrationLimits;
  /** Returns the migrations of all other owners on the same physical cluster. */
  others(): OtherMigrations;
  /** Returns why the run may start no more migrations, or undefined if it may continue. */
  stopReason(run: Run): string | undefined;
  readonly leadership: Leadership;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborted when the process shuts down or the reconcile times out. */
  readonly signal: AbortSignal;
  /**
   * Aborted one shutdown grace period after `signal`, so that a request can finish and its response be
   * stored.
   */
  readonly graceSignal: AbortSignal;
  /** Aborted when the reconcile has ended and no longer needs the data that it read. */
  readonly ended: AbortSignal;
}

/** The leader election state of this replica. */
export interface Leadership {
  /**
   * Whether this replica is certainly still the leader. Call it right before any action that must not happen
   * twice.
   */
  isCertain(): boolean;
}

/** The leadership of a process that runs without leader election. */
export const SOLE_LEADERSHIP: Leadership = { isCertain: () => true };

/** An update that touches only the migration record's fields, so it applies to any status that has them. */
export type RecordChange = <S extends MigrationRecord>(status: S) => S;

/** Persists the migration record in an object's status or in a file. */
export interface RecordStore {
  /** The record as it was last read or written. */
  readonly status: MigrationRecord;
  /**
   * Writes the change once, unless it is a no-op. Throws Conflict if the record has changed since it was
   * read.
   */
  store(change: RecordChange): Promise<void>;
  /**
   * Retries until the change is written. Use it for data that must not be lost, such as a UPID or an outcome.
   * Throws ObjectGone.
   */
  storeWithRetry(change: RecordChange): Promise<void>;
}

export interface MigrationLimits {
  readonly concurrency: ConcurrencyLimits;
  /** The bandwidth limit of each migration. If unset, Proxmox's own limit applies. */
  readonly bandwidthLimitBytes?: number;
  /** How long a migration may take before it is marked Overdue. */
  readonly timeoutMs: number;
  /** How long a guest stays in cooldown after a migration. */
  readonly cooldownMs: number;
  /** How many ended migrations the record keeps. */
  readonly historyLimit: number;
}

export interface OtherMigrations extends MigrationRestrictions, Pick<MigrationRecord, 'hardToMigrate'> {
  /** The migrations in flight. */
  readonly entries: readonly MigrationEntry[];
  /** The end times of finished migrations, in Proxmox time. */
  readonly endTimes: readonly number[];
}

export const NO_OTHER_MIGRATIONS: OtherMigrations = {
  entries: [],
  failingTargets: [],
  cooldowns: [],
  departures: [],
  endTimes: [],
};

/** Reports migration events to the user. */
export interface MigrationAnnouncer {
  started(entry: { readonly vmid: number }, upid: string): void;
  ended(entry: MigrationEntry, end: MigrationEnd): void;
  overdue(entry: MigrationEntry): void;
  notConverging(entry: MigrationEntry): void;
  adopted(entry: MigrationEntry): void;
  /** Reports that a drain or a Pin migrates a guest despite a tie to its node. */
  tieOverridden(warning: string): void;
  /** Reports a container that was shut down for a migration and is still stopped. */
  containerStopped(entry: HistoryEntry): void;
  /** Reports planned migrations that will not be started. */
  dropped(count: number, reason: string): void;
}
