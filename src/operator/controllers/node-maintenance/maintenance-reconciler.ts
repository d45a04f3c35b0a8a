import { initialConditions } from '../../../api/condition-updates.ts';
import { MAINTENANCE_LIMITS } from '../../../api/generated/status-limits.ts';
import { isKnownAction } from '../../../api/maintenance-actions.ts';
import { REBOOT } from '../../../api/resource.ts';
import { parseKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext, ReconcileResult } from '../../../kubernetes/runtime/controller.ts';
import { isOperatorError, OperatorError } from '../../../lib/errors.ts';
import { trackSpecChange } from '../../../maintenance/hold/claim-cluster.ts';
import { hasOpenReboot, latestCopy, needsHold } from '../../../maintenance/hold/hold.ts';
import { retryIfRequested } from '../../../maintenance/reboot/failed-node.ts';
import { takeMaintenanceSteps } from '../../../maintenance/reconcile.ts';
import { rebootingNode } from '../../../maintenance/state/node-entries.ts';
import { clusterKeyOf, NODE_MAINTENANCES, type StoredMaintenance } from '../../../resources/kinds.ts';
import { rejectForeignWork } from '../../coordination/cluster-change.ts';
import {
  type FoundCluster,
  findCluster,
  hasUnprobedClusters,
  REQUEUE_UNTIL_PROBED,
} from '../../coordination/find-cluster.ts';
import { clusterOfReboot } from '../../maintenance-lifecycle/clean-up.ts';
import { finishDeletion, forget } from '../../maintenance-lifecycle/delete-maintenance.ts';
import { followOrphan } from '../../maintenance-lifecycle/follow-orphan.ts';
import type { MaintenanceObjectScratch } from '../../maintenance-lifecycle/maintenance-scratches.ts';
import type { MaintenanceServices } from '../../maintenance-lifecycle/maintenance-services.ts';
import { connectedContext, objectContext } from '../../maintenance-lifecycle/object-context.ts';
import { confirmSuspension, runReconcile } from '../shared/run-reconcile.ts';
import { storeFailedReconcile } from './failed-reconcile.ts';

/** How long an unreadable maintenance keeps its lock and cordons, for example while its Role is replaced. */
const FORBIDDEN_GRACE_MS = 120_000;

/** Takes the next step of one NodeMaintenance. Reads the object from the API server, not from the cache. */
export async function reconcileMaintenance(
  key: string,
  context: ReconcileContext,
  options: MaintenanceServices,
): Promise<ReconcileResult> {
  const { clock, maintenanceScratches, checkpoints } = options;
  const scratch = maintenanceScratches.of(key);
  const { object, refusal } = await readMaintenance(key, options, context.signal);
  scratch.forbiddenSince = refusal && (scratch.forbiddenSince ?? clock.monotonic());
  if (!object) {
    scratch.last = latestCopy(undefined, {
      remembered: scratch.last,
      checkpoint: checkpoints.get(key)?.maintenance,
    });
    const result = awaitsPermission(scratch, clock.monotonic())
      ? undefined
      : await followOrphan(key, context, options);
    if (!result && refusal) throw refusal;
    return result ?? forget(key, options);
  }
  scratch.hasGivenUp = false;
  scratch.stalledSince = undefined;
  scratch.awaitingBootSince = undefined;
  const shared = objectContext(object, options, context);
  const { record } = shared;
  const reboots = rebootingNode(record.status) !== undefined;
  if (object.metadata.deletionTimestamp !== undefined) return await finishDeletion(shared);
  const isHolding = reboots || record.status.hold !== undefined;
  await record.setFinalizer(REBOOT, isHolding && !options.isNamespaced);
  const runScratch = options.scratches.of(object);
  return await runReconcile(context, record, {
    initialConditions: initialConditions('The maintenance has not been reconciled yet.', ['Complete']),
    async reconcile(ended) {
      await confirmSuspension(record, options.stopKeeper, context.signal);
      trackSpecChange(shared);
      rejectUnknownAction(record.object);
      const isClusterGone = options.clusters.cluster(clusterKeyOf(object)) === undefined;
      const cluster =
        (reboots && isClusterGone ? clusterOfReboot(record.object, options.clusters) : undefined) ??
        findCluster(record.object, options.clusters);
      if (!cluster) return REQUEUE_UNTIL_PROBED;
      rejectForeignMaintenance(record.object, cluster);
      runScratch.identity = cluster.identity;
      if (!reboots && hasUnprobedClusters(record.object, options.clusters)) return REQUEUE_UNTIL_PROBED;
      // A read of a harmed guest that fails must not keep a reboot from being followed.
      if (!reboots && !cluster.notReady)
        await options.harmKeeper.keep(
          { ...shared, ...cluster },
          clusterKeyOf(object),
          record,
          MAINTENANCE_LIMITS,
        );
      const proxmox = options.draftReads(record.object, cluster.proxmox, ended);
      const maintenance = connectedContext(shared, { ...cluster, proxmox }, ended);
      await retryIfRequested(maintenance);
      const milliseconds = await takeMaintenanceSteps(maintenance);
      runScratch.announcedFailure = undefined;
      scratch.failingSince = undefined;
      return { kind: 'RequeueAfter', milliseconds };
    },
    fail: (error) => storeFailedReconcile(shared, error),
  });
}

/** Reads the object. Returns the error instead if the operator's permissions are gone, as with its namespace. */
async function readMaintenance(
  key: string,
  { client, nodeAccess }: MaintenanceServices,
  signal: AbortSignal,
): Promise<{ readonly object?: StoredMaintenance | undefined; readonly refusal?: OperatorError }> {
  const { namespace, name } = parseKey(key);
  // A checkpoint may belong to a namespace that the operator no longer watches.
  if (!nodeAccess.serves(namespace)) return {};
  try {
    return { object: await client.get<StoredMaintenance>(NODE_MAINTENANCES, namespace, name, signal) };
  } catch (error) {
    if (!isOperatorError(error, 'ApiServerRefused')) throw error;
    return { refusal: error };
  }
}

/** Whether a drain was interrupted so recently by a missing permission that it keeps its lock and cordons. */
function awaitsPermission({ last, forbiddenSince }: MaintenanceObjectScratch, now: number): boolean {
  if (!last || forbiddenSince === undefined || now - forbiddenSince >= FORBIDDEN_GRACE_MS) return false;
  return needsHold(last) && !hasOpenReboot(last.status ?? {});
}

function rejectUnknownAction({ spec: { action } }: StoredMaintenance): void {
  if (isKnownAction(action)) return;
  const message = `This version of the operator has no action '${action}': upgrade it, or delete this maintenance`;
  throw new OperatorError('InvalidSpec', message);
}

function rejectForeignMaintenance(maintenance: StoredMaintenance, cluster: FoundCluster): void {
  const { status = {} } = maintenance;
  const { identity, reboot } = status;
  if (reboot && hasOpenReboot(status))
    rejectForeignWork(
      maintenance,
      { identity: reboot.identity, clause: `the reboot of ${reboot.node} began` },
      cluster,
    );
  if (identity !== undefined)
    rejectForeignWork(maintenance, { identity, clause: 'this maintenance began' }, cluster);
}
