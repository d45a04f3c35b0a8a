import { REBOOT } from '../../api/resource.ts';
import { describeWait } from '../../api/wait.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../kubernetes/client/resource-kind.ts';
import type { ReconcileContext } from '../../kubernetes/runtime/controller.ts';
import { isOperatorError, messageOf } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import { needsCleanup } from '../../maintenance/hold/hold.ts';
import { NODE_MAINTENANCES, type StoredMaintenance } from '../../resources/kinds.ts';
import { cleanUp } from './clean-up.ts';
import type { MaintenanceServices } from './maintenance-services.ts';
import { orphanContext } from './object-context.ts';

/**
 * Prepares the deletion of the operator's own namespace. Kubernetes 1.33 and newer delete a namespace's pods
 * first, so the operator still has its permissions while it shuts down
 * (docs/development/decisions/maintenance-deletion.md#finalizer).
 */

const NAMESPACES: ResourceKind = { apiVersion: 'v1', plural: 'namespaces', kind: 'Namespace' };

/**
 * Ends or hands over the work of the maintenances in the operator's namespace, if that namespace is being
 * deleted. Removes their finalizers, which no operator could remove later. Call it after the last reconcile.
 */
export async function handOverMaintenances(options: MaintenanceServices, logger: Logger): Promise<void> {
  const { client, maintenanceScratches, nodeAccess, graceSignal: signal } = options;
  const namespace = nodeAccess.ownPod?.namespace;
  const active = maintenanceScratches
    .list()
    .filter(({ metadata, status }) => metadata.namespace === namespace && needsCleanup(status));
  if (namespace === undefined || active.length === 0) return;
  const warn = (error: unknown) => {
    if (!signal.aborted && !isOperatorError(error)) throw error;
    logger.warn({ detail: messageOf(error) }, 'Could not prepare maintenances for a deleted namespace');
    return undefined;
  };
  const object = await client.get(NAMESPACES, '', namespace, signal).catch(warn);
  if (object?.metadata.deletionTimestamp === undefined) return;
  await Promise.all(active.map((each) => handOver(each, options, { signal, logger }).catch(warn)));
}

async function handOver(
  maintenance: StoredMaintenance,
  options: MaintenanceServices,
  { signal, logger }: Pick<ReconcileContext, 'signal' | 'logger'>,
): Promise<void> {
  const key = objectKey(maintenance);
  const context = orphanContext(maintenance, options, { signal, logger });
  const cleanup = await cleanUp(context, 'HandedOver');
  if (cleanup.kind === 'Blocked') {
    logger.warn({ maintenance: key, detail: describeWait(cleanup.why) }, 'Could not hand over a maintenance');
    return;
  }
  const { namespace, name } = maintenance.metadata;
  const stored = await options.client.get(NODE_MAINTENANCES, namespace, name, signal);
  const { finalizers = [], resourceVersion } = stored?.metadata ?? {};
  if (finalizers.includes(REBOOT)) {
    const metadata = { resourceVersion, finalizers: finalizers.filter((each) => each !== REBOOT) };
    await options.client.patch(NODE_MAINTENANCES, { namespace, name }, { metadata }, signal);
  }
  logger.info({ maintenance: key }, 'Handed over a maintenance, because its namespace is being deleted');
}
