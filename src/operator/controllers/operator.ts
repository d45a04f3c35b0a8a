import type { KubernetesObject } from '../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../kubernetes/client/resource-kind.ts';
import { orAborted, resolvesBeforeAbort } from '../../lib/abort.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../resources/kinds.ts';
import type { ClusterDirectory } from '../coordination/cluster-directory.ts';
import { withStalledOrphans } from '../maintenance-lifecycle/checkpoint.ts';
import { createCheckpointStore } from '../maintenance-lifecycle/checkpoint-store.ts';
import { createPolicyController } from './balance-policy/controller.ts';
import { createCrdWait } from './crd-wait.ts';
import { createGuestWatchController } from './guest-watch/controller.ts';
import { createKubernetesNodesController } from './kubernetes-nodes/controller.ts';
import { createMaintenanceController } from './node-maintenance/controller.ts';
import { createClusterController } from './pve-cluster/controller.ts';
import { runControllers } from './shared/manager.ts';
import { createObjectCache } from './shared/object-cache.ts';
import { type Caches, createServices, type OperatorOptions } from './shared/services.ts';
import { ANNOTATIONS } from './shared/triggers.ts';

/** The operator's controllers. Each one sets up its own queue, triggers and reconciler. */
const CONTROLLER_FACTORIES = [
  createClusterController,
  createPolicyController,
  createMaintenanceController,
  createKubernetesNodesController,
  createGuestWatchController,
];

/** How often the checkpoints' ConfigMap is read, to notice dismissals and to repair it. */
const CHECKPOINT_SYNC_MS = 30_000;

export interface ReadinessCheck {
  readonly name: string;
  /** Undefined if the check has passed. */
  readonly problem: string | undefined;
}

export type Operator = ReturnType<typeof createOperator>;

export function createOperator(options: OperatorOptions) {
  const { client, clock, random, logger, namespaces, elector } = options;
  const crds = createCrdWait(options);
  const lost = elector?.lost ?? new AbortController().signal;
  const signal = AbortSignal.any([options.signal, lost]);
  const graceSignal = AbortSignal.any([options.graceSignal, lost]);
  const cacheOf = <T extends KubernetesObject>(kind: ResourceKind) =>
    createObjectCache<T>({
      client,
      namespaces,
      clock,
      random,
      logger,
      kind: { ...kind, annotations: ANNOTATIONS },
    });
  const caches: Caches = {
    clusters: cacheOf<StoredCluster>(PVE_CLUSTERS),
    policies: cacheOf<StoredPolicy>(BALANCE_POLICIES),
    maintenances: cacheOf<StoredMaintenance>(NODE_MAINTENANCES),
  };
  const { clusters, policies, maintenances } = caches;
  const checkpoints = createCheckpointStore(options);
  let directory: ClusterDirectory | undefined;

  async function prepare(): Promise<void> {
    await crds.wait(signal);
    for (const cache of [clusters, policies, maintenances]) cache.start(signal);
    await clusters.waitForSync(signal);
    await elector?.acquire(signal);
    // Read the checkpoints only as the leader, because the previous leader may write them until then.
    await checkpoints.sync(signal);
  }

  async function keepCheckpointsInSync(): Promise<void> {
    while (options.checkpointConfigMap) {
      await clock.sleep(CHECKPOINT_SYNC_MS, signal);
      await checkpoints.sync(signal);
    }
  }

  async function runUntilStopped(): Promise<void> {
    if (!(await resolvesBeforeAbort(prepare(), signal))) return;
    const services = createServices({ ...options, signal, graceSignal }, caches, checkpoints);
    directory = services.clusters.directory;
    const controllers = CONTROLLER_FACTORIES.map((create) => create(services));
    await Promise.all([
      runControllers(services, controllers),
      resolvesBeforeAbort(keepCheckpointsInSync(), signal),
    ]);
  }

  return {
    /**
     * Waits for the CRDs, the PveCluster cache and leadership, then runs the controllers until the signal is
     * aborted. On shutdown it lets running reconciles finish and releases the Lease. If leadership is lost,
     * it aborts all work and immediately rejects with `LeadershipLost`. The process must then exit.
     */
    async run(): Promise<void> {
      logger.info({ namespaces: namespaces.length === 0 ? 'all' : namespaces }, 'Starting operator');
      const onStop = () => logger.info({}, 'Stopping operator');
      options.signal.addEventListener('abort', onStop, { once: true });
      await orAborted(runUntilStopped(), lost);
      // If the controllers throw, the Lease is deliberately left to expire, because work may still be
      // running.
      await elector?.release();
      logger.info({}, 'Stopped operator');
    },

    /** Checks the CRDs, and then the cache of each kind. Standby replicas keep their caches up to date too. */
    readiness(): readonly ReadinessCheck[] {
      const problem = crds.problem();
      if (problem !== undefined) return [{ name: 'crds', problem }];
      return [
        { name: PVE_CLUSTERS.kind, problem: clusters.problem() },
        { name: BALANCE_POLICIES.kind, problem: policies.problem() },
        { name: NODE_MAINTENANCES.kind, problem: maintenances.problem() },
      ];
    },

    /** These two functions list the cached objects. */
    policies: policies.list,
    clusters: clusters.list,
    /** Lists the cached maintenances, and the deleted ones that the operator cannot clean up after. */
    maintenances: () => withStalledOrphans(maintenances.list(), checkpoints.list(), clock.now()),
    bootTimeOf: (cluster: string, node: string) => directory?.bootTimes.get(cluster)?.get(node),
    unsavedCheckpoints: checkpoints.countUnsaved,
  };
}
