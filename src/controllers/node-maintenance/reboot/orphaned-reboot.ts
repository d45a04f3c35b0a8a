import type { NodeMaintenanceStatus } from '../../../api/generated/node-maintenance.ts';
import { API_VERSION } from '../../../api/resource.ts';
import { validateManifest } from '../../../api/validation/validate-manifest.ts';
import { parseKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { EventRecorder } from '../../../kubernetes/events/event-recorder.ts';
import type { ReconcileContext, ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import type { Clock } from '../../../lib/clock.ts';
import { parseLock } from '../../../proxmox/nodes/reboot-lock.ts';
import { clusterKeyOf } from '../../../resources/cluster-key.ts';
import type { StoredMaintenance } from '../../../resources/kinds.ts';
import type { ReachableCluster } from '../../physical-cluster/cluster-directory.ts';
import type { ClusterSource, FoundCluster } from '../../physical-cluster/find-cluster.ts';
import { maintenancePeer } from '../../physical-cluster/peers.ts';
import { recordOf, type StatusChangeOf } from '../../status-record.ts';
import { createMaintenanceContext } from '../drain/maintenance-migrations.ts';
import { isReleaseOverdue, releaseLock } from '../drain/release-hold.ts';
import { createMaintenanceAnnouncer } from '../state/maintenance-announcer.ts';
import type {
  MaintenanceContext,
  MaintenanceReconcilerOptions,
  MaintenanceRecord,
} from '../state/maintenance-context.ts';
import type { MaintenanceMemory } from '../state/maintenance-memory.ts';
import { unfinishedReboot } from '../state/node-entries.ts';
import { IMMEDIATE_REQUEUE_MS, REBOOT_POLL_MS } from '../state/poll-intervals.ts';
import { FAILED_POLL_MS, recoveryOf } from './failed-node.ts';
import { followReboot } from './follow-reboot.ts';
import { withLock } from './restored-reboot.ts';

/**
 * Finishes orphaned reboots. A reboot is orphaned if its NodeMaintenance was deleted, or if the operator has
 * lost the RBAC permission to read that object. The operator then uses its in-memory state to restart the
 * guests and to release the reboot lock (docs/development/decisions/maintenance-finalizer.md).
 */

/**
 * Returns the Proxmox cluster in which the maintenance is draining or rebooting a node. The connection stays
 * open until that work ends, even if the PveCluster is deleted.
 */
export function clusterOfReboot(
  maintenance: StoredMaintenance,
  { directory }: Pick<ClusterSource, 'directory'>,
): FoundCluster | undefined {
  const state = directory.get(clusterKeyOf(maintenance));
  const connection = state?.kind === 'Ready' ? state : state?.reachable;
  const reboot = maintenance.status?.reboot;
  if (!connection || (reboot && connection.identity !== reboot.identity)) return undefined;
  const { identity, identityProven, proxmox } = connection;
  return { identity, identityProven, proxmox, notReady: undefined };
}

/** Takes the next step of an orphaned reboot. Returns undefined if nothing is left to do. */
export async function followOrphan(
  memory: MaintenanceMemory,
  { signal, logger }: ReconcileContext,
  options: MaintenanceReconcilerOptions,
): Promise<ReconcileResult | undefined> {
  const { last } = memory;
  const node = last && unfinishedReboot(last.status ?? {}, options.clock.now());
  if (!last || (!node && !last.status?.hold)) return undefined;
  if (!node) options.clusterLocks.release(maintenancePeer(last).key);
  const cluster = clusterOfReboot(last, options.clusters);
  if (!cluster) {
    const state = options.clusters.directory.get(clusterKeyOf(last));
    const mayReturn = node !== undefined || options.clusters.cluster(clusterKeyOf(last)) !== undefined;
    if (mayReturn && state?.kind === 'NotReady' && !state.reachable)
      return { kind: 'RequeueAfter', milliseconds: REBOOT_POLL_MS };
    const { guests = [] } = last.status?.reboot ?? {};
    logger.warn(
      { node: node?.name, guests },
      'Cannot follow a reboot or release its lock, because its PveCluster is gone',
    );
    return undefined;
  }
  const ended = new AbortController();
  const record = recordInMemory(last, memory, options.clock);
  const announce = createMaintenanceAnnouncer(last, SILENT, logger);
  const shared = { ...options, memory, record, announce, logger, signal, ended: ended.signal };
  const context = createMaintenanceContext(shared, cluster);
  try {
    // Release the reboot lock only after the node is finished. The lock is the only persistent record of
    // which guests have to be started again.
    if (!node) return await releaseOrphanedLock(context);
    if (node.state !== 'Failed')
      return { kind: 'RequeueAfter', milliseconds: await followReboot(context, node) };
    const inventory = await cluster.proxmox.readInventory(signal, ended.signal);
    const recovery = inventory.quorate ? await recoveryOf(context, node, inventory) : undefined;
    if (recovery) await record.store(recovery);
    return { kind: 'RequeueAfter', milliseconds: recovery ? IMMEDIATE_REQUEUE_MS : FAILED_POLL_MS };
  } catch (error) {
    return { kind: 'Retry', error, withinMs: REBOOT_POLL_MS };
  } finally {
    ended.abort();
  }
}

/**
 * Releases the reboot lock, and requeues if that fails. If the PveCluster is deleted, the retries stop after
 * a timeout, so that its credentials are not used indefinitely.
 */
async function releaseOrphanedLock(context: MaintenanceContext): Promise<ReconcileResult | undefined> {
  const releaseFailure = await releaseLock(context, context.proxmox);
  if (!releaseFailure) return undefined;
  context.logger.warn(
    { detail: releaseFailure.message },
    'Could not release the lock of a deleted maintenance',
  );
  if (!isReleaseOverdue(context)) return { kind: 'RequeueAfter', milliseconds: REBOOT_POLL_MS };
  const hasCluster = context.clusters.cluster(clusterKeyOf(context.record.object)) !== undefined;
  return hasCluster ? { kind: 'RequeueAfter', milliseconds: FAILED_POLL_MS } : undefined;
}

/**
 * Recovers a deleted maintenance's unfinished drain or reboot after an operator restart. The state is read
 * from the reboot lock, a Proxmox pool whose comment field describes the work. Returns the maintenance's key,
 * under which `followOrphan` finds the recovered state.
 *
 * @param cluster A PveCluster that has just been probed for the first time. Its maintenances have not seen
 *   the probe result yet.
 */
export async function adoptOrphan(
  cluster: ProbedCluster,
  { clusters, maintenanceMemories, clock }: Adoption,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { namespace, uid, identity, proxmox } = cluster;
  const lock = parseLock((await proxmox.readRebootLock(signal)) ?? '');
  // A lock that was taken through another PveCluster is ignored.
  if (lock?.cluster !== uid) return undefined;
  const { name } = parseKey(lock.name);
  const key = `${namespace}/${name}`;
  const memory = maintenanceMemories.of(key);
  const isKnown = clusters.maintenances().some(({ metadata }) => metadata.uid === lock.id);
  if (isKnown || memory.last?.status?.nodes) return undefined;
  const manifest = validateManifest({
    apiVersion: API_VERSION,
    kind: 'NodeMaintenance',
    metadata: { name },
    spec: { clusterRef: { name: cluster.name }, nodes: [lock.node], action: 'Reboot' },
  });
  if (manifest.kind === 'Invalid' || manifest.object.kind !== 'NodeMaintenance') return undefined;
  memory.last = {
    ...manifest.object,
    metadata: { namespace, name, uid: lock.id, resourceVersion: '' },
    status: withLock({}, lock, identity, clock.now()),
  };
  return key;
}

export interface ProbedCluster extends ReachableCluster {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

type Adoption = Pick<MaintenanceReconcilerOptions, 'clusters' | 'maintenanceMemories' | 'clock'>;

/** Discards Events, which are useless for a deleted object. */
const SILENT: EventRecorder = { record: () => undefined, stop: async () => undefined };

/** Returns an in-memory status record for a deleted object. */
function recordInMemory(
  last: StoredMaintenance,
  memory: MaintenanceMemory,
  clock: Pick<Clock, 'now'>,
): MaintenanceRecord {
  const statusStore = { object: last, store: change, storeWithRetry: change };
  async function change(update: StatusChangeOf<NodeMaintenanceStatus>): Promise<void> {
    statusStore.object = { ...statusStore.object, status: update(statusStore.object.status ?? {}) };
    memory.last = statusStore.object;
  }
  return Object.assign(recordOf(statusStore, clock), { setFinalizer: async () => undefined });
}
