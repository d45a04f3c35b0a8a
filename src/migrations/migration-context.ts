import type { BalancePolicyStatus, HistoryEntry, MigrationEntry } from '../api/generated/balance-policy.ts';
import type { StatusStore } from '../api/status-store.ts';
import type { Clock } from '../lib/clock.ts';
import type { Logger } from '../lib/logger.ts';
import type { ClusterIdentity } from '../proxmox/access/identity.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import type { ProxmoxCluster } from '../proxmox/proxmox-cluster.ts';
import type { GuestWatch, HistoryWriter } from './guest-watch.ts';
import type { MigrationScratch, Run } from './migration-scratch.ts';
import type { ConcurrencyLimits } from './record/in-flight.ts';
import type {
  MigrationEnd,
  MigrationPurpose,
  MigrationRecord,
  MigrationRestrictions,
} from './record/migration-record.ts';

/**
 * The dependencies for executing plans during one reconcile. They are provided by the plan's owner, which is
 * a BalancePolicy, a NodeMaintenance or the `cslb balance` command.
 */
export interface MigrationContext extends ClusterIdentity {
  readonly proxmox: ProxmoxCluster;
  readonly purpose: MigrationPurpose;
  /**
   * Reads the cluster's nodes and guests, in the form that the owner uses for planning.
   *
   * @param until The inventory counts against the process's memory budget until this signal is aborted.
   */
  readInventory(signal: AbortSignal, until?: AbortSignal): Promise<Inventory>;
  readonly record: StatusStore<MigrationRecord, RecordChange>;
  readonly scratch: MigrationScratch;
  readonly guestWatch: GuestWatch;
  readonly announce: MigrationAnnouncer;
  /** Returns the owner's current limits. */
  limits(): MigrationLimits;
  /** Returns the migrations of all other owners on the same physical cluster. */
  others(): OtherMigrations;
  /** Returns why no more migrations of the plan being executed may start, or undefined if they may. */
  stopReason(run: Run): string | undefined;
  /** Whether the owner may migrate nothing at all: it is stopped, suspended, being deleted or a dry run. */
  isHalted(): boolean;
  readonly leadership: Leadership;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborted when the process shuts down or the reconcile times out. */
  readonly signal: AbortSignal;
  /**
   * Like `signal`, but aborted only after the shutdown grace period. This leaves time to finish a request and
   * to store its response.
   */
  readonly graceSignal: AbortSignal;
  /** Aborted when the reconcile has ended and no longer needs the data that it read. */
  readonly ended: AbortSignal;
}

/** The part of the context that following migrations in flight needs. It cannot start any. */
export interface TrackingContext
  extends Pick<
    MigrationContext,
    | 'proxmox'
    | 'purpose'
    | 'readInventory'
    | 'record'
    | 'scratch'
    | 'announce'
    | 'clock'
    | 'logger'
    | 'signal'
  > {
  readonly guestWatch: Pick<GuestWatch, 'store'> & { readonly history?: Pick<HistoryWriter, 'addEnded'> };
  limits(): Pick<MigrationLimits, 'timeoutMs' | 'cooldownMs' | 'historyLimit'>;
}

/** The leader election state of this replica. */
export interface Leadership {
  /** Whether this replica is certainly still the leader. Call it right before an action that must not happen twice. */
  isCertain(): boolean;
}

/** The leadership of a process that runs without leader election. */
export const SOLE_LEADERSHIP: Leadership = { isCertain: () => true };

/** A status update that changes only `MigrationRecord` fields, and so works for every kind of owner. */
export type RecordChange = <S extends MigrationRecord>(status: S) => S;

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

export interface OtherMigrations extends MigrationRestrictions {
  /** The migrations in flight. */
  readonly entries: readonly MigrationEntry[];
  /** The guests that maintenances have displaced, each with the UID of its maintenance. */
  readonly displaced: NonNullable<BalancePolicyStatus['displaced']>;
  /** The UIDs of the maintenances that still exist. */
  readonly maintenanceUids: readonly string[];
  /** The ended migrations that the owners' histories still hold. */
  readonly history: readonly HistoryEntry[];
  /** The end times of finished migrations, in Proxmox time. */
  readonly endTimes: readonly number[];
}

export const NO_OTHER_MIGRATIONS: OtherMigrations = {
  entries: [],
  failingTargets: [],
  cooldowns: [],
  departures: [],
  hardToMigrate: [],
  displaced: [],
  maintenanceUids: [],
  history: [],
  endTimes: [],
};

/** Reports migration events to the user. */
export interface MigrationAnnouncer {
  started(entry: { readonly vmid: number }, upid: string): void;
  ended(entry: MigrationEntry, end: MigrationEnd): void;
  overdue(entry: MigrationEntry): void;
  notConverging(entry: MigrationEntry): void;
  adopted(entry: MigrationEntry): void;
  /**
   * Warns that a guest is being migrated although it depends on something on its node, such as a backup job.
   * Only a drain or a Pin rule forces such a migration.
   */
  tieOverridden(warning: string): void;
  /** Reports planned migrations that will not be started. `isFault` makes the report a warning. */
  dropped(count: number, reason: string, isFault?: boolean): void;
}
