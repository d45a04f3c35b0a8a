import type { ReconcileResult } from '../../kubernetes/runtime/controller.ts';
import { OperatorError } from '../../lib/errors.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../resources/kinds.ts';
import { clusterKeyOf } from '../../resources/kinds.ts';
import { rejectForeignWork } from './cluster-change.ts';
import type { ClusterDirectory, ReachableCluster } from './cluster-directory.ts';

/** Finds the Proxmox cluster that a BalancePolicy or a NodeMaintenance refers to. */

export interface FoundCluster extends ReachableCluster {
  /** If set, in-flight migrations can be tracked, but nothing new may start. */
  readonly notReady: OperatorError | undefined;
}

/** Access to the cached objects and the latest probe results. */
export interface ClusterSource {
  /** Returns the PveCluster with the key `namespace/name`. */
  cluster(key: string): StoredCluster | undefined;
  policies(): readonly StoredPolicy[];
  maintenances(): readonly StoredMaintenance[];
  readonly directory: ClusterDirectory;
}

/**
 * The reconcile result to return while `findCluster` returns undefined. It requeues, because no event fires
 * when the watch cache reaches the PveCluster generation that was probed.
 */
export const REQUEUE_UNTIL_PROBED: ReconcileResult = { kind: 'RequeueAfter', milliseconds: 10_000 };

/**
 * Whether any PveCluster used in the maintenance's namespace has not been probed yet. An unprobed PveCluster
 * may point to the same Proxmox cluster as the maintenance. The maintenance would then overlook the policies
 * and maintenances that use that PveCluster. Other namespaces are ignored, so that they cannot delay the
 * maintenance.
 */
export function hasUnprobedClusters({ metadata }: StoredMaintenance, source: ClusterSource): boolean {
  return [...source.policies(), ...source.maintenances()].some((other) => {
    const key = clusterKeyOf(other);
    const cluster = source.cluster(key);
    // Do not wait for a PveCluster that is being deleted, because it is never probed.
    const isAwaited = cluster !== undefined && cluster.metadata.deletionTimestamp === undefined;
    const isUnprobed = isAwaited && source.directory.get(key) === undefined;
    return other.metadata.namespace === metadata.namespace && isUnprobed;
  });
}

/**
 * Returns the object's Proxmox cluster as of the last probe. Returns undefined while the probe result and the
 * cached PveCluster have different generations. Throws:
 * - `ClusterNotFound` if the PveCluster does not exist;
 * - `ClusterNotReady` if the PveCluster is being deleted or its last probe failed;
 * - `ClusterChanged` if the PveCluster's records or the object's migrations are about another Proxmox cluster.
 */
export function findCluster(
  object: StoredPolicy | StoredMaintenance,
  source: ClusterSource,
): FoundCluster | undefined {
  const { name } = object.spec.clusterRef;
  const { namespace } = object.metadata;
  const noun = object.kind === 'NodeMaintenance' ? 'maintenance' : 'policy';
  const key = clusterKeyOf(object);
  const cluster = source.cluster(key);
  if (!cluster) {
    throw new OperatorError(
      'ClusterNotFound',
      `There is no PveCluster '${name}' in namespace '${namespace}'. Apply the ${noun} in its PveCluster's namespace, create that PveCluster, or create the ${noun} again with the right spec.clusterRef`,
    );
  }
  if (cluster.metadata.deletionTimestamp !== undefined) {
    throw new OperatorError(
      'ClusterNotReady',
      `PveCluster '${name}' is being deleted: create it again once it is gone, or delete this ${noun}`,
    );
  }
  const state = source.directory.get(key);
  if (!state || state.uid !== cluster.metadata.uid || state.generation !== cluster.metadata.generation) {
    return undefined;
  }
  const notReady =
    state.kind === 'Ready'
      ? undefined
      : new OperatorError(
          state.reason === 'ClusterChanged' ? state.reason : 'ClusterNotReady',
          `PveCluster '${name}' is not ready (${state.reason}): ${state.message}`,
        );
  const reachable = state.kind === 'Ready' ? state : state.reachable;
  if (!reachable) throw notReady;
  for (const { identity, vmid } of object.status?.migrations ?? [])
    rejectForeignWork(object, { identity, clause: `guest ${vmid} is migrating` }, reachable);
  const { identity, identityProven, formerIdentities, proxmox } = reachable;
  return { identity, identityProven, formerIdentities, proxmox, notReady };
}
