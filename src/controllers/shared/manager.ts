import { parseKey } from '../../kubernetes/client/kubernetes-object.ts';
import { createEventRecorder } from '../../kubernetes/events/event-recorder.ts';
import type { LeaderElector } from '../../kubernetes/leader/leader-elector.ts';
import {
  type ControllerObserver,
  type ControllerOptions,
  type Deadline,
  runController,
} from '../../kubernetes/runtime/controller.ts';
import {
  createWorkQueue,
  type WorkQueue,
  type WorkQueueObserver,
} from '../../kubernetes/runtime/work-queue.ts';
import { createNodeAccess, type NodeAccessOptions } from '../../kubernetes-nodes/access/node-access.ts';
import { resolvesBeforeAbort } from '../../lib/abort.ts';
import type { Logger } from '../../lib/logger.ts';
import type { ProbedCluster } from '../../maintenance/reboot/orphaned-reboot.ts';
import type { CheckpointOptions, CheckpointStore } from '../../maintenance/state/checkpoint-store.ts';
import type { ControllerDependencies } from '../../maintenance/state/dependencies.ts';
import { createMaintenanceMemories } from '../../maintenance/state/maintenance-memory.ts';
import { SOLE_LEADERSHIP } from '../../migrations/migration-context.ts';
import { createClusterDirectory } from '../../physical-cluster/cluster-directory.ts';
import { createClusterLocks } from '../../physical-cluster/cluster-locks.ts';
import { createObjectMemories } from '../../physical-cluster/object-memory.ts';
import type { OpenProxmox } from './connections.ts';
import type { MigrationObserver } from './migration-observer.ts';
import type { Caches, DependentCache } from './triggers.ts';

export interface OperatorOptions
  extends Pick<ControllerDependencies, 'planner' | 'clock' | 'random' | 'graceSignal'>,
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
  queue(controller: ControllerName): WorkQueueObserver;
}

/** The names of the controllers that have metrics. */
export const CONTROLLERS = ['pvecluster', 'balancepolicy', 'nodemaintenance'] as const;
type ControllerName = (typeof CONTROLLERS)[number];

/** A controller that is wired and ready to run. */
export interface Controller extends Pick<ControllerOptions, 'name' | 'queue' | 'deadline' | 'reconcile'> {
  /** Whether the controller starts only after the BalancePolicy and NodeMaintenance caches have synced. */
  readonly waitsForPeers: boolean;
  /** Runs on a graceful shutdown, after all controllers have stopped and while connections are still open. */
  finish?(): Promise<void>;
  /** Releases the controller's resources. Called after all controllers have stopped. */
  close?(): Promise<void>;
}

/**
 * The worker pool of each controller. One namespace may use at most half of the regular workers. If all
 * regular workers are busy, up to 24 other namespaces each get one reserve worker.
 */
const WORKER_POOL = { workers: 8, reserve: 24 } as const;
/** The maximum number of concurrent reconciles per controller. */
export const WORKERS = WORKER_POOL.workers + WORKER_POOL.reserve;

/**
 * The deadline for probing a PveCluster. It allows for failover: by default, an unresponsive endpoint takes
 * 35 s to time out before the next endpoint is tried.
 */
export const PROBE_DEADLINE: Deadline = {
  milliseconds: 120_000,
  message:
    'The probe took more than 2 minutes, because the endpoints respond too slowly: check `spec.endpoints`, the network, and that pveproxy runs.',
};
/**
 * The deadline of a reconcile that plans migrations. It is long because each request to a hung Proxmox node
 * takes 30 s to fail.
 */
export const PLANNING_DEADLINE: Deadline = {
  milliseconds: 300_000,
  message:
    'The Proxmox cluster responds too slowly, so the reconcile timed out after 5 minutes and will be retried. Migrations in flight continue.',
};

const COMPONENT = 'pve-cslb.io/operator';
const EVENTS_FLUSH_TIMEOUT_MS = 3_000;

/** The shared state from which each controller is built. */
export type Manager = ReturnType<typeof createManager>;

export function createManager(
  options: OperatorOptions & { readonly checkpoints: CheckpointStore },
  caches: Caches,
) {
  const { client, clock, random, logger, graceSignal, instance, planner } = options;
  const maintenanceMemories = createMaintenanceMemories();
  const dependencies: ControllerDependencies = {
    client,
    clock,
    random,
    graceSignal,
    planner,
    events: createEventRecorder({ client, component: COMPONENT, instance, clock, logger }),
    clusters: {
      cluster: caches.clusters.get,
      policies: caches.policies.list,
      maintenances: () => maintenanceMemories.known(caches.maintenances.list()),
      directory: createClusterDirectory(),
    },
    memories: createObjectMemories(),
    clusterLocks: createClusterLocks(),
    kubernetesNodes: new Map(),
    leadership: options.elector ?? SOLE_LEADERSHIP,
  };
  return {
    options: { ...options, client: dependencies.client },
    caches,
    dependencies,
    maintenanceMemories,
    nodeAccess: createNodeAccess({ ...options, clusters: dependencies.clusters }),
    /** The callbacks that run after each successful probe, before the PveCluster becomes Ready. */
    probeHooks: new Set<(cluster: ProbedCluster, signal: AbortSignal) => Promise<void>>(),
  };
}

/**
 * Creates a work queue that is fair between namespaces.
 *
 * @param controller The label of the queue's metrics. Without it, the queue has no metrics.
 * @param objects The queued objects. If given, the queue is also fair between a namespace's clusters.
 */
export function createQueue(
  { options: { clock, random, observers } }: Manager,
  controller?: ControllerName,
  objects?: DependentCache,
): WorkQueue {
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
}

/** Runs the controllers until the signal is aborted and the last reconcile has ended. */
export async function runControllers(manager: Manager, controllers: readonly Controller[]): Promise<void> {
  const { logger, clock, signal, observers } = manager.options;
  const { policies, maintenances } = manager.caches;
  const peersSynced = () => Promise.all([policies.waitForSync(signal), maintenances.waitForSync(signal)]);

  async function run(controller: Controller): Promise<void> {
    if (controller.waitsForPeers && !(await resolvesBeforeAbort(peersSynced(), signal))) return;
    const observer = CONTROLLERS.some((name) => name === controller.name) && observers?.controllers;
    await runController({
      ...controller,
      workers: WORKERS,
      logger,
      clock,
      signal,
      ...(observer && { observer }),
    });
  }

  try {
    await Promise.all(controllers.map(run));
    if (!manager.options.graceSignal.aborted)
      for (const controller of controllers) await controller.finish?.();
  } finally {
    await manager.dependencies.events.stop(EVENTS_FLUSH_TIMEOUT_MS);
    for (const controller of controllers) await controller.close?.();
  }
}
