import type { NodeMaintenanceSpec, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { EventRecorder } from '../../kubernetes/events/event-recorder.ts';
import type { NodeAccess } from '../../kubernetes-nodes/access/node-access.ts';
import type { KnownNodes } from '../../kubernetes-nodes/discovery/find-nodes.ts';
import type { Logger } from '../../lib/logger.ts';
import type { Leadership, MigrationContext } from '../../migrations/migration-context.ts';
import type { ClusterLocks } from '../../physical-cluster/cluster-locks.ts';
import type { ClusterSource, FoundCluster } from '../../physical-cluster/find-cluster.ts';
import type { GuestWatches } from '../../physical-cluster/guest-watches.ts';
import type { ObjectMemories } from '../../physical-cluster/object-memory.ts';
import type { Peers } from '../../physical-cluster/peers.ts';
import type { Planner } from '../../plan-worker/planner.ts';
import { specDuration } from '../../policy/settings.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import type { RecordServices, StatusRecord } from '../../resources/status-record.ts';
import type { CheckpointStore } from './checkpoint-store.ts';
import type { MaintenanceAnnouncer } from './maintenance-announcer.ts';
import type { MaintenanceMemories, MaintenanceMemory } from './maintenance-memory.ts';

/** What a maintenance needs from the operator's process. */
export interface MaintenanceServices extends RecordServices {
  readonly events: EventRecorder;
  readonly clusters: ClusterSource;
  readonly memories: ObjectMemories;
  readonly clusterLocks: ClusterLocks;
  readonly guestWatches: GuestWatches;
  readonly kubernetesNodes: KnownNodes;
  readonly leadership: Leadership;
  readonly planner: Planner;
  readonly maintenanceMemories: MaintenanceMemories;
  readonly checkpoints: CheckpointStore;
  /**
   * Whether the operator's RBAC permissions are namespace-scoped. Such an operator sets no finalizers:
   * deleting the namespace also deletes its permissions, so it could not remove a finalizer afterwards.
   */
  readonly isNamespaced: boolean;
  readonly nodeAccess: NodeAccess;
}

/** The part of the reconcile context that is available without a connection to Proxmox. */
export interface BaseMaintenanceContext extends MaintenanceServices {
  readonly record: StatusRecord<StoredMaintenance, NodeMaintenanceStatus>;
  readonly memory: MaintenanceMemory;
  readonly announce: MaintenanceAnnouncer;
  readonly logger: Logger;
  /** Aborted when the operator stops or the reconcile times out. */
  readonly signal: AbortSignal;
}

/** The context that the steps of one reconcile share. */
export interface MaintenanceContext extends BaseMaintenanceContext, FoundCluster {
  /** Aborted when this reconcile ends, to signal that the data read from Proxmox is no longer needed. */
  readonly ended: AbortSignal;
  /** Policies and other maintenances on the same physical cluster. */
  readonly peers: Peers;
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
