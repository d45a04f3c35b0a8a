import { previewsNewRound } from '../../api/draft.ts';
import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { REBOOT } from '../../api/resource.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext } from '../../kubernetes/runtime/controller.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { recoverHold } from '../../maintenance/hold/hold.ts';
import { withHomesForObject } from '../../maintenance/homes/guest-homes.ts';
import { createMaintenanceContext } from '../../maintenance/moves/maintenance-migrations.ts';
import { nodesHeldByCommands } from '../../maintenance/state/held-nodes.ts';
import { createMaintenanceAnnouncer } from '../../maintenance/state/maintenance-announcer.ts';
import type { MaintenanceHost, OtherOwners, Workloads } from '../../maintenance/state/maintenance-context.ts';
import { mergeReboots } from '../../maintenance/status/owner-histories.ts';
import { restoreRemovedEntries } from '../../migrations/record/migration-record.ts';
import { clusterKeyOf, NODE_MAINTENANCES, type StoredMaintenance } from '../../resources/kinds.ts';
import { createStatusRecord, recordOf } from '../../resources/status-record.ts';
import { withSuspension } from '../../resources/suspension-status.ts';
import { compareAge } from '../coordination/cluster-locks.ts';
import { announceDecisions } from '../coordination/decision-events.ts';
import type { FoundCluster } from '../coordination/find-cluster.ts';
import { nodesHeldFromMaintenance } from '../coordination/held-nodes.ts';
import { withIdentity } from '../coordination/object-scratch.ts';
import { migrationsOf, peerKey, peersOf } from '../coordination/peers.ts';
import { withKubernetesNodes } from '../kubernetes-nodes/discovery/guest-roles.ts';
import { checkpointOf, isStalledDeletion } from './checkpoint.ts';
import { isKubernetesDrainLate } from './kubernetes-drain.ts';
import type { ConnectedObjectContext, MaintenanceServices, ObjectContext } from './maintenance-services.ts';
import { objectTerms } from './object-terms.ts';
import { readKubernetesShutdown } from './read-shutdown.ts';
import { howToUncordon, releaseCordons } from './release-cordons.ts';

/** Returns the context of an object. Its record restores what a user removed, and checkpoints each write. */
export function objectContext(
  object: StoredMaintenance,
  services: MaintenanceServices,
  context: ReconcileContext,
): ObjectContext {
  const { clock, graceSignal, maintenanceScratches, checkpoints } = services;
  const key = objectKey(object);
  const scratch = maintenanceScratches.of(key);
  const runScratch = services.scratches.of(object);
  const record = createStatusRecord(services, context, {
    kind: NODE_MAINTENANCES,
    object,
    beforeWrite(status, current) {
      // A maintenance belongs to a cluster once it lists its nodes, so the identity costs no write of its own.
      const identifiedStatus = status.nodes === undefined ? status : withIdentity(status, runScratch);
      return withSuspension(withHomesForObject(identifiedStatus), current, clock.now());
    },
    onWritten: (before, stored) => announceDecisions(before, stored, services.events, context.logger),
    scratch: {
      restore: (status: NodeMaintenanceStatus) =>
        restoreRemovedEntries(
          recoverHold(
            { ...object, status },
            { remembered: scratch.last, checkpoint: checkpoints.get(key)?.maintenance },
          ),
          scratch.last?.status?.migrations ?? [],
        ),
      remember(status: NodeMaintenanceStatus) {
        scratch.last = { ...object, status };
      },
    },
    async onStored(stored) {
      const maintenance = isStalledDeletion(stored) ? undefined : checkpointOf(stored);
      await checkpoints.save(key, maintenance && { maintenance }, graceSignal);
    },
  });
  const { logger, signal } = context;
  const announce = createMaintenanceAnnouncer((event) => services.events.record(object, event), logger);
  return { ...services, scratch, record, announce, logger, signal, host: hostOf(record, services) };
}

/**
 * Returns a context whose status record is in memory only. Its object is marked as deleted, like one that a
 * finalizer keeps.
 */
export function orphanContext(
  last: StoredMaintenance,
  services: MaintenanceServices,
  { signal, logger }: Pick<ReconcileContext, 'signal' | 'logger'>,
  onStored?: (orphan: StoredMaintenance) => Promise<void>,
): ObjectContext {
  const { clock, maintenanceScratches } = services;
  const scratch = maintenanceScratches.of(objectKey(last));
  const metadata = { deletionTimestamp: formatTime(clock.now()), ...last.metadata };
  const statusStore = {
    object: { ...last, metadata },
    store: change,
    storeWithRetry: change,
    setFinalizer: async () => undefined,
  };
  async function change(update: StatusUpdate<NodeMaintenanceStatus>): Promise<void> {
    statusStore.object = { ...statusStore.object, status: update(statusStore.object.status ?? {}) };
    scratch.last = statusStore.object;
    await onStored?.(statusStore.object);
  }
  const record = recordOf(statusStore, clock);
  // Events are useless for a deleted object.
  const announce = createMaintenanceAnnouncer(() => undefined, logger);
  return { ...services, scratch, record, announce, logger, signal, host: hostOf(record, services) };
}

function hostOf(
  record: ObjectContext['record'],
  { clusters, clusterLocks, nodeAccess, isNamespaced }: MaintenanceServices,
): MaintenanceHost {
  const { metadata } = record.object;
  return {
    key: objectKey(record.object),
    tenant: metadata.namespace,
    terms: objectTerms(record),
    connectionId: () => clusters.directory.get(clusterKeyOf(record.object))?.uid,
    async setHolding(isHolding) {
      // `finishDeletion` removes the finalizer of a deleted object.
      const isSkipped = isHolding ? isNamespaced : record.object.metadata.deletionTimestamp !== undefined;
      if (!isSkipped) await record.setFinalizer(REBOOT, isHolding);
    },
    releaseCluster: () => clusterLocks.release(peerKey(record.object)),
    cordons: {
      release: (isHostOff, signal) => releaseCordons(nodeAccess, record.object, isHostOff, signal),
      howToRelease: () => howToUncordon(nodeAccess, record.object),
    },
  };
}

/** Adds an object's cluster to its context, with the peers and the Kubernetes nodes there. */
export function connectedContext(
  base: ObjectContext,
  cluster: FoundCluster,
  ended: AbortSignal,
): ConnectedObjectContext {
  const { record, clusters, clusterLocks, scratches, guestWatches, kubernetesNodes, clock } = base;
  const clusterKey = clusterKeyOf(record.object);
  const found = peersOf(record.object, cluster, clusters);
  const policies = found.policies.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  policies.sort((one, other) => compareAge(one.metadata, other.metadata));
  const holders = found.holders.filter((each) => !previewsNewRound(record.object, each));
  const peers: OtherOwners = {
    policies: policies.map(({ spec }) => spec),
    waitingSources: policies
      .filter(({ status }) => status?.activity === 'NodeMaintenance')
      .flatMap(({ status }) => status?.plan?.migrations ?? [])
      .map(({ source }) => source),
    heldNodes: (inventory) => [
      ...nodesHeldFromMaintenance(record.object, holders, inventory, clock.now()),
      ...nodesHeldByCommands(inventory),
    ],
    migrations: () => migrationsOf(found, scratches.lastEnd),
    reboots: () =>
      mergeReboots(guestWatches.recordOf(clusterKey, cluster.identity).history, found.maintenances),
    acquireCluster: () => clusterLocks.acquire(cluster, record.object, found.all, clock.now())?.by,
  };
  const workloads: Workloads = {
    identify: (model) => withKubernetesNodes(model, kubernetesNodes.get(clusterKey)),
    isSearching: () => kubernetesNodes.get(clusterKey)?.isComplete === false,
    readShutdown: (guests, signal) =>
      readKubernetesShutdown({ ...base, proxmox: cluster.proxmox, signal }, guests),
    isDrainLate: () => isKubernetesDrainLate(base),
  };
  const known = { ...cluster, peers, workloads, guestWatch: guestWatches.of(record.object, cluster) };
  return {
    ...base,
    ...createMaintenanceContext(base, known, scratches.of(record.object), ended),
    record,
    scratch: base.scratch,
  };
}
