import type { ConditionUpdate } from '../../api/condition-updates.ts';
import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import type { NodeMaintenanceSpec, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { PastReboot } from '../../api/generated/pve-cluster.ts';
import type { StatusStore, StatusUpdate } from '../../api/status-store.ts';
import type { Wait } from '../../api/wait.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import type { OperatorError } from '../../lib/errors.ts';
import type { MigrationContext, OtherMigrations } from '../../migrations/migration-context.ts';
import type { Planner } from '../../plan-worker/planner.ts';
import { specDuration } from '../../policy/settings.ts';
import type { ClusterIdentity } from '../../proxmox/access/identity.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { ProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';
import type { HeldNode } from './held-nodes.ts';
import type { HostGuests, KubernetesShutdown } from './kubernetes-shutdown.ts';
import type { Maintenance, MaintenanceTerms } from './maintenance.ts';
import type { MaintenanceAnnouncer } from './maintenance-announcer.ts';
import type { MaintenanceScratch } from './maintenance-scratch.ts';

export interface MaintenanceRecord extends StatusStore<NodeMaintenanceStatus> {
  /** The maintenance as it was last read or written. */
  readonly object: Maintenance;
  /** Like `store`, but also updates conditions for the current generation. */
  storeConditions(
    conditions: readonly ConditionUpdate[],
    change?: StatusUpdate<NodeMaintenanceStatus>,
  ): Promise<void>;
}

/** What runs a maintenance: the operator, or a command. */
export interface MaintenanceHost {
  /** The maintenance's name in the reboot lock, such as `namespace/name`. */
  readonly key: string;
  /** The namespace whose turn in the planner the maintenance uses, if any. */
  readonly tenant?: string;
  readonly terms: MaintenanceTerms;
  /** Returns the ID of the connection to the cluster. A successor with the same ID and key inherits the lock. */
  connectionId(): string | undefined;
  /** Called before anything is acquired, and after everything is released. The record must last in between. */
  setHolding(isHolding: boolean): Promise<void>;
  /** Undoes `OtherOwners.acquireCluster`. */
  releaseCluster(): void;
  /** Picks the guests that this process runs in. Absent if the maintenance goes on when its process is stopped. */
  readonly findOwnGuests?: ((guests: readonly Guest[]) => Promise<readonly Guest[]>) | undefined;
  /** Absent if the host has no access to Kubernetes. */
  readonly cordons?: Cordons;
}

/** The cordons of the Kubernetes nodes that a reboot shuts down. */
export interface Cordons {
  /**
   * Removes all cordons of the maintenance. Returns a reason to wait if some remain.
   *
   * @param isHostOff Whether the nodes' Proxmox host is offline and listed in `spec.nodesThatMayBeOff`.
   */
  release(isHostOff: boolean, signal: AbortSignal): Promise<Wait | undefined>;
  /** Returns the commands that release the nodes that are known to be held. Sends no request. */
  howToRelease(): readonly string[];
}

/** The part of the context that is available without a connection to Proxmox. */
export interface BaseMaintenanceContext
  extends Pick<MigrationContext, 'clock' | 'logger' | 'leadership' | 'signal' | 'graceSignal'> {
  readonly record: MaintenanceRecord;
  readonly scratch: MaintenanceScratch;
  readonly announce: MaintenanceAnnouncer;
  readonly host: MaintenanceHost;
  readonly planner: Planner;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
}

/** The policies and the other maintenances on the same physical cluster. */
export interface OtherOwners {
  /** The specs from which the maintenance inherits its settings, the oldest first. */
  readonly policies: readonly BalancePolicySpec[];
  /** The source nodes of the policies' plans that wait for a maintenance. */
  readonly waitingSources: readonly string[];
  heldNodes(inventory: Inventory): readonly HeldNode[];
  migrations(): OtherMigrations;
  /** Returns the reboots that maintenances have finished, newest first. */
  reboots(): readonly PastReboot[];
  /** Reserves the cluster. Returns the owner that still migrates guests, if any. */
  acquireCluster(): string | undefined;
}

/** What Kubernetes runs on the cluster's guests. */
export interface Workloads {
  /** Returns the cluster with its Kubernetes nodes marked. */
  identify(cluster: Cluster): Cluster;
  /** Whether some guests have not been matched with Kubernetes nodes yet. */
  isSearching(): boolean;
  readShutdown(guests: HostGuests, signal: AbortSignal): Promise<KubernetesShutdown>;
  /** Whether a Kubernetes node has been cordoned for longer than `timeouts.drain`. */
  isDrainLate(): boolean;
}

/** What a host knows about the maintenance's physical cluster. */
export interface MaintainedCluster extends ClusterIdentity {
  readonly proxmox: ProxmoxCluster;
  /** If set, in-flight migrations can be tracked, but nothing new may start. */
  readonly notReady: OperatorError | undefined;
  readonly peers: OtherOwners;
  /** Absent if the host has no access to Kubernetes. Guests then shut down without an eviction. */
  readonly workloads?: Workloads;
}

/** The context that the steps of one reconcile share. */
export interface MaintenanceContext extends BaseMaintenanceContext, MaintainedCluster {
  /** Aborted when this reconcile ends, to signal that the data read from Proxmox is no longer needed. */
  readonly ended: AbortSignal;
  /** The context for the migrations that drain nodes and return guests. */
  readonly migrations: MigrationContext;
}

/** Returns the timeout of a phase, in milliseconds. */
export function timeoutOf({ timeouts }: NodeMaintenanceSpec, phase: 'drain' | 'reboot'): number {
  return specDuration(timeouts[phase], `spec.timeouts.${phase}`);
}

/** Requeue intervals that several steps of a maintenance share. */
export const IMMEDIATE_REQUEUE_MS = 1_000;
export const REBOOT_POLL_MS = 10_000;
export const WAITING_POLL_MS = 60_000;
/** How often an idle maintenance reads the cluster, for example to find new kernels. */
export const IDLE_POLL_MS = 600_000;

/** Returns when a waiting maintenance looks again: in a minute, or at `time` if its wait ends before that. */
export function pollDelayUntil(time: number | undefined, now: number): number {
  return Math.min(WAITING_POLL_MS, Math.max(REBOOT_POLL_MS, (time ?? Number.POSITIVE_INFINITY) - now));
}
