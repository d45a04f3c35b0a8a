import { type KubernetesObject, objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../kubernetes/client/resource-kind.ts';
import { orAborted, resolvesBeforeAbort } from '../../lib/abort.ts';
import { messageOf } from '../../lib/errors.ts';
import {
  BALANCE_POLICIES,
  FIELD_MANAGER,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../resources/kinds.ts';
import { withStalledOrphans } from '../maintenance-lifecycle/checkpoint.ts';
import { createCheckpointStore } from '../maintenance-lifecycle/checkpoint-store.ts';
import { createPolicyController } from './balance-policy/controller.ts';
import { createGuestWatchController } from './guest-watch/controller.ts';
import { createKubernetesNodesController } from './kubernetes-nodes/controller.ts';
import { createMaintenanceController } from './node-maintenance/controller.ts';
import { createClusterController } from './pve-cluster/controller.ts';
import { createSchemaAwareClient } from './schema-aware-client.ts';
import { createServedSchemas, OLDER_CRD, SCHEMA_POLL_MS } from './served-schemas.ts';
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

export interface KindReadiness {
  readonly kind: string;
  readonly problem: string | undefined;
  /** A problem that does not make the operator unready. */
  readonly note?: string;
}

export type Operator = ReturnType<typeof createOperator>;

export function createOperator(options: OperatorOptions) {
  const { clock, random, logger, namespaces, elector } = options;
  const schemas = createServedSchemas(options);
  const client = createSchemaAwareClient(options.client, schemas);
  const lost = elector?.lost ?? new AbortController().signal;
  const signal = AbortSignal.any([options.signal, lost]);
  const graceSignal = AbortSignal.any([options.graceSignal, lost]);
  const cacheOf = <T extends KubernetesObject>(kind: ResourceKind, optional = false) =>
    createObjectCache<T>({
      client,
      namespaces,
      clock,
      random,
      logger,
      optional,
      kind: { ...kind, annotations: ANNOTATIONS },
      complete: client.withFullStatus,
    });
  const caches: Caches = {
    clusters: cacheOf<StoredCluster>(PVE_CLUSTERS),
    policies: cacheOf<StoredPolicy>(BALANCE_POLICIES),
    // This CRD is optional, because it is missing if the operator is upgraded before the CRDs.
    maintenances: cacheOf<StoredMaintenance>(NODE_MAINTENANCES, true),
  };
  const { clusters, policies, maintenances } = caches;
  const checkpoints = createCheckpointStore(options);

  function readinessOf(kind: string, problem?: string): KindReadiness {
    const missing = schemas.missing(kind);
    const note = `the CustomResourceDefinition is ${OLDER_CRD}; it lacks ${missing.join(', ')}`;
    return { kind, problem, ...(missing.length > 0 && { note }) };
  }

  async function prepare(): Promise<void> {
    for (const cache of [clusters, policies, maintenances]) cache.start(signal);
    await Promise.all([clusters.waitForSync(signal), schemas.refresh(signal)]);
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

  /** Stores the rest of each pruned status once its CRD is upgraded. Its controller sees nothing to write. */
  async function keepStatusesWhole(): Promise<void> {
    const kinds = [
      [PVE_CLUSTERS, clusters],
      [BALANCE_POLICIES, policies],
      [NODE_MAINTENANCES, maintenances],
    ] as const;
    for (;;) {
      await clock.sleep(SCHEMA_POLL_MS, signal);
      for (const [kind, cache] of kinds)
        for (const object of cache.list())
          await client.completeStatus(kind, object, FIELD_MANAGER, signal).catch((error: unknown) => {
            const fields = { kind: kind.kind, object: objectKey(object), error: messageOf(error) };
            logger.debug(fields, 'Could not store the rest of a pruned status');
          });
    }
  }

  async function runUntilStopped(): Promise<void> {
    if (!(await resolvesBeforeAbort(prepare(), signal))) return;
    const services = createServices({ ...options, client, signal, graceSignal }, caches, checkpoints);
    const controllers = CONTROLLER_FACTORIES.map((create) => create(services));
    await Promise.all([
      runControllers(services, controllers),
      resolvesBeforeAbort(keepCheckpointsInSync(), signal),
      resolvesBeforeAbort(keepStatusesWhole(), signal),
    ]);
  }

  return {
    /**
     * Waits for the PveCluster cache and for leadership, then runs the controllers until the signal is
     * aborted. On shutdown it lets running reconciles finish and releases the Lease. If leadership is lost,
     * it aborts all work and immediately rejects with `LeadershipLost`. The process must then exit.
     */
    async run(): Promise<void> {
      logger.info({ namespaces: namespaces.length === 0 ? 'all' : namespaces }, 'Starting operator');
      const onStop = () => logger.info({}, 'Stopping operator');
      options.signal.addEventListener('abort', onStop, { once: true });
      const schemaPolling = schemas.poll(signal);
      await orAborted(runUntilStopped(), lost);
      await schemaPolling;
      // If the controllers throw, the Lease is deliberately left to expire, because work may still be
      // running.
      await elector?.release();
      logger.info({}, 'Stopped operator');
    },

    /** Returns the cache readiness of each kind. Standby replicas keep their caches up to date too. */
    readiness(): readonly KindReadiness[] {
      const problem = maintenances.problem();
      return [
        readinessOf(PVE_CLUSTERS.kind, clusters.problem()),
        readinessOf(BALANCE_POLICIES.kind, policies.problem()),
        { ...readinessOf(NODE_MAINTENANCES.kind), ...(problem && { note: `does nothing: ${problem}` }) },
      ];
    },

    /** These two functions list the cached objects. */
    policies: policies.list,
    clusters: clusters.list,
    /** Lists the cached maintenances, and the deleted ones that the operator cannot clean up after. */
    maintenances: () => withStalledOrphans(maintenances.list(), checkpoints.list(), clock.now()),
    unsavedCheckpoints: checkpoints.countUnsaved,
  };
}
