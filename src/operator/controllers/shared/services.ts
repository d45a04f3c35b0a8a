import { parseKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { createEventRecorder } from '../../../kubernetes/events/event-recorder.ts';
import type { LeaderElector } from '../../../kubernetes/leader/leader-elector.ts';
import type { ControllerObserver } from '../../../kubernetes/runtime/controller.ts';
import {
  createWorkQueue,
  type WorkQueue,
  type WorkQueueObserver,
} from '../../../kubernetes/runtime/work-queue.ts';
import type { Logger } from '../../../lib/logger.ts';
import { type Leadership, SOLE_LEADERSHIP } from '../../../migrations/migration-context.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../../resources/kinds.ts';
import { createReportWriter, type ReportWriter } from '../../../resources/report-writer.ts';
import { createClusterDirectory } from '../../coordination/cluster-directory.ts';
import { createClusterLocks } from '../../coordination/cluster-locks.ts';
import { createGuestWatches } from '../../coordination/guest-watches.ts';
import { createHarmKeeper } from '../../coordination/harm-keeper.ts';
import { createObjectScratches } from '../../coordination/object-scratch.ts';
import { createStopKeeper } from '../../coordination/stop-keeper.ts';
import { createNodeAccess, type NodeAccessOptions } from '../../kubernetes-nodes/access/node-access.ts';
import type { CheckpointOptions, CheckpointStore } from '../../maintenance-lifecycle/checkpoint-store.ts';
import { createDraftReads } from '../../maintenance-lifecycle/draft-reads.ts';
import type { ProbedCluster } from '../../maintenance-lifecycle/follow-orphan.ts';
import { createMaintenanceScratches } from '../../maintenance-lifecycle/maintenance-scratches.ts';
import type { MaintenanceServices } from '../../maintenance-lifecycle/maintenance-services.ts';
import { type Connections, createConnections, type OpenProxmox } from './connections.ts';
import type { MigrationObserver } from './migration-observer.ts';
import type { ObjectCache } from './object-cache.ts';

export interface OperatorOptions
  extends Pick<MaintenanceServices, 'planner' | 'clock' | 'random' | 'graceSignal'>,
    Pick<NodeAccessOptions, 'client' | 'openKubernetes' | 'nodeLabels' | 'evictsPodsFor' | 'ownPod'>,
    Pick<CheckpointOptions, 'checkpointConfigMap'> {
  readonly openProxmox: OpenProxmox;
  /** The pod's name, which identifies this process in Events. */
  readonly instance: string;
  /** The namespaces to watch. An empty list means all. */
  readonly namespaces: readonly string[];
  readonly logger: Logger;
  /** Aborted when the operator shuts down. */
  readonly signal: AbortSignal;
  /** The leader elector. It is absent if leader election is disabled. */
  readonly elector?: LeaderElector;
  readonly observers?: OperatorObservers;
}

export interface OperatorObservers {
  readonly controllers: ControllerObserver;
  readonly migrations: MigrationObserver;
  queue(controller: KindController): WorkQueueObserver;
}

/** The controllers of our kinds. Only these have metrics of their queues and durations. */
export const KIND_CONTROLLERS = ['pvecluster', 'balancepolicy', 'nodemaintenance'] as const;
export const CONTROLLERS = [...KIND_CONTROLLERS, 'guestwatch', 'kubernetesnodes'] as const;
type KindController = (typeof KIND_CONTROLLERS)[number];

/**
 * The worker pool of each controller. One namespace may use at most half of the regular workers. If all
 * regular workers are busy, up to 24 other namespaces each get one reserve worker.
 */
export const WORKER_POOL = { workers: 8, reserve: 24 } as const;
const COMPONENT = 'pve-cslb.io/operator';

/** The caches of the reconciled kinds. */
export interface Caches {
  readonly clusters: ObjectCache<StoredCluster>;
  readonly policies: ObjectCache<StoredPolicy>;
  readonly maintenances: ObjectCache<StoredMaintenance>;
}

/** The cache of a kind whose objects refer to a PveCluster. */
export type DependentCache = Caches['policies' | 'maintenances'];

/** Everything that lives as long as the process. Each controller is built from it. */
export interface Services
  extends MaintenanceServices,
    Pick<OperatorOptions, 'logger' | 'signal' | 'observers'> {
  readonly caches: Caches;
  readonly connections: Connections;
  readonly reports: ReportWriter;
  /** The callbacks that run after each successful probe, before the PveCluster becomes Ready. */
  readonly probeListeners: Set<(cluster: ProbedCluster, signal: AbortSignal) => Promise<void>>;
  /** The callbacks that run after a maintenance has taken a step. They get the key of its PveCluster. */
  readonly maintenanceListeners: Set<(clusterKey: string) => void>;
  /**
   * Creates a work queue that is fair between namespaces.
   *
   * @param controller The label of the queue's metrics. Without it, the queue has no metrics.
   * @param objects The queued objects. If given, the queue is also fair between a namespace's clusters.
   */
  createQueue(controller?: KindController, objects?: DependentCache): WorkQueue;
}

export function createServices(
  options: Omit<OperatorOptions, 'elector'> & { readonly elector?: Leadership },
  caches: Caches,
  checkpoints: CheckpointStore,
): Services {
  const { client, clock, random, logger, instance, observers } = options;
  const maintenanceScratches = createMaintenanceScratches();
  const clusters = {
    cluster: caches.clusters.get,
    policies: caches.policies.list,
    maintenances: () => maintenanceScratches.known(caches.maintenances.list()),
    directory: createClusterDirectory(),
  };
  const guestWatches = createGuestWatches({
    ...options,
    cached: caches.clusters,
    directory: clusters.directory,
    owners: () => [...clusters.policies(), ...clusters.maintenances()],
  });
  return {
    ...options,
    caches,
    checkpoints,
    clusters,
    maintenanceScratches,
    draftReads: createDraftReads(clock, options.signal),
    events: createEventRecorder({ client, component: COMPONENT, instance, clock, logger }),
    connections: createConnections(options.openProxmox),
    reports: createReportWriter(options),
    scratches: createObjectScratches(),
    clusterLocks: createClusterLocks(),
    guestWatches,
    harmKeeper: createHarmKeeper(guestWatches, clusters),
    stopKeeper: createStopKeeper(options, caches),
    kubernetesNodes: new Map(),
    leadership: options.elector ?? SOLE_LEADERSHIP,
    isNamespaced: options.namespaces.length > 0,
    nodeAccess: createNodeAccess({ ...options, clusters }),
    probeListeners: new Set(),
    maintenanceListeners: new Set(),
    createQueue(controller, objects) {
      const observer = controller && observers?.queue(controller);
      const ownersOf = (key: string) => {
        // A deleted object is no longer in the cache, so it is grouped by its namespace only.
        const cluster = objects?.get(key)?.spec.clusterRef.name;
        return [parseKey(key).namespace, ...(cluster === undefined ? [] : [cluster])];
      };
      return createWorkQueue({
        clock,
        random,
        fairness: { ...WORKER_POOL, ownersOf },
        ...(observer && { observer }),
      });
    },
  };
}
