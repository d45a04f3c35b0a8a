import type { ReconcileResult } from '../../kubernetes/runtime/controller.ts';
import { OperatorError } from '../../lib/errors.ts';
import { clusterKeyOf } from '../../resources/cluster-key.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../resources/kinds.ts';
import type { ClusterDirectory, ReachableCluster } from './cluster-directory.ts';

/** Finds the physical cluster that a policy or a maintenance is for. */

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
 * The reconcile result while `findCluster` returns undefined. Polling is needed because nothing signals that
 * the cache has caught up with a probe.
 */
export const REQUEUE_UNTIL_PROBED: ReconcileResult = { kind: 'RequeueAfter', milliseconds: 10_000 };

/**
 * Whether a PveCluster used in this namespace has not been probed yet. It may be the same physical cluster,
 * whose policies and maintenances would then be missed. Other namespaces are ignored, so that they cannot
 * delay this one.
 */
export function hasUnprobedClusters({ metadata }: StoredMaintenance, source: ClusterSource): boolean {
  return [...source.policies(), ...source.maintenances()].some((other) => {
    const key = clusterKeyOf(other);
    const cluster = source.cluster(key);
    // A PveCluster that is being deleted is never probed.
    const isAwaited = cluster !== undefined && cluster.metadata.deletionTimestamp === undefined;
    const isUnprobed = isAwaited && source.directory.get(key) === undefined;
    return other.metadata.namespace === metadata.namespace && isUnprobed;
  });
}

/**
 * Returns the object's cluster as of its last probe. Returns undefined until the probe and the cache agree on
 * the PveCluster's generation. Throws ClusterNotFound, ClusterChanged, or ClusterNotReady if the cluster is
 * unreachable.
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
      `There is no PveCluster '${name}' in namespace '${namespace}': create it, or create the ${noun} again with the right spec.clusterRef`,
    );
  }
  if (cluster.metadata.deletionTimestamp !== undefined) {
    throw new OperatorError('ClusterNotReady', `PveCluster '${name}' is being deleted`);
  }
  const state = source.directory.get(key);
  if (!state || state.uid !== cluster.metadata.uid || state.generation !== cluster.metadata.generation) {
    return undefined;
  }
  const notReady =
    state.kind === 'Ready'
      ? undefined
      : new OperatorError(
          'ClusterNotReady',
          `PveCluster '${name}' is not ready (${state.reason}): ${state.message}`,
        );
  const reachable = state.kind === 'Ready' ? state : state.reachable;
  if (!reachable) throw notReady;
  const { identity, identityProven, proxmox } = reachable;
  // A migration can only be tracked on the physical cluster where it started.
  const mismatched = object.status?.migrations?.find((entry) => entry.identity !== identity);
  if (mismatched) {
    throw new OperatorError(
      'ClusterChanged',
      `PveCluster '${name}' now points to ${identity}, but guest ${mismatched.vmid} is migrating on ${mismatched.identity}: point it back there, or delete this ${noun} and create it again`,
    );
  }
  return { identity, identityProven, proxmox, notReady };
}
