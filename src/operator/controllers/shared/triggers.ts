import {
  ACCEPT_HARM,
  APPROVE,
  DRAFT,
  FAIL_GATE,
  GATED_NODES,
  OTHER_CLUSTER,
  PASS_GATE,
  REQUESTED_AT,
  RESUMED,
  RETRY_NODES,
  SAME_CLUSTER,
  STOPPED,
  STOPPED_BY,
} from '../../../api/resource.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ObjectChange } from '../../../kubernetes/runtime/reflector.ts';
import type { WorkQueue } from '../../../kubernetes/runtime/work-queue.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../../resources/kinds.ts';
import { clusterKeyOf } from '../../../resources/kinds.ts';
import type { DependentCache, Services } from './services.ts';

/** The annotations that the operator reacts to. */
export const ANNOTATIONS = [
  GATED_NODES,
  REQUESTED_AT,
  APPROVE,
  RETRY_NODES,
  STOPPED,
  STOPPED_BY,
  RESUMED,
  DRAFT,
  ACCEPT_HARM,
  SAME_CLUSTER,
  OTHER_CLUSTER,
  PASS_GATE,
  FAIL_GATE,
];

/** Whether a watch event triggers a reconcile. Status updates are ignored, unless they remove the status. */
function isTrigger(change: ObjectChange<StoredCluster | StoredPolicy | StoredMaintenance>): boolean {
  if (change.kind !== 'Updated') return true;
  const { object, previous } = change;
  return (
    ANNOTATIONS.some(
      (name) => object.metadata.annotations?.[name] !== previous.metadata.annotations?.[name],
    ) ||
    object.metadata.generation !== previous.metadata.generation ||
    object.metadata.deletionTimestamp !== previous.metadata.deletionTimestamp ||
    (object.status?.conditions === undefined && previous.status?.conditions !== undefined)
  );
}

/**
 * Enqueues a PveCluster if it changes or its connection fails. When a PveCluster is deleted, also enqueues
 * all PveClusters with the reason `DuplicateCluster`, because they may no longer be duplicates.
 */
export function enqueueOnClusterChange(queue: WorkQueue, { caches, clusters }: Services): void {
  const { directory } = clusters;
  const isDuplicate = (clusterKey: string) => {
    const state = directory.get(clusterKey);
    return state?.kind === 'NotReady' && state.reason === 'DuplicateCluster';
  };
  caches.clusters.onChange((change) => {
    if (isTrigger(change)) enqueueWithoutBackoff(queue, objectKey(change.object));
    if (change.kind === 'Deleted')
      caches.clusters.list().map(objectKey).filter(isDuplicate).forEach(queue.add);
  });
  directory.onProbeRequested(queue.add);
}

/** Enqueues an object if it changes, or if its PveCluster is created, is deleted or changes its state or its watch. */
export function enqueueOnDependentChange(
  queue: WorkQueue,
  objects: DependentCache,
  services: Services,
): void {
  const enqueueOn = (clusterKey: string) => {
    for (const object of objects.list()) {
      if (clusterKeyOf(object) === clusterKey) enqueueWithoutBackoff(queue, objectKey(object));
    }
  };
  objects.onChange((change) => {
    if (isTrigger(change)) enqueueWithoutBackoff(queue, objectKey(change.object));
  });
  services.caches.clusters.onChange((change) => {
    if (change.kind !== 'Updated') enqueueOn(objectKey(change.object));
  });
  services.clusters.directory.onChange(enqueueOn);
  services.guestWatches.onChange((changed, mattersToOwners) => {
    if (mattersToOwners) for (const key of sameClusterKeys(changed, services)) enqueueOn(key);
  });
}

/** Returns the keys of the PveClusters that have the same identity as this one. */
function sameClusterKeys(key: string, { caches, clusters }: Services): readonly string[] {
  const identityOf = (each: string) => {
    const state = clusters.directory.get(each);
    return state?.kind === 'Ready' ? state.identity : undefined;
  };
  const identity = identityOf(key);
  if (identity === undefined) return [key];
  return caches.clusters
    .list()
    .map(objectKey)
    .filter((each) => identityOf(each) === identity);
}

/** Enqueues a key and resets its backoff, because a change may have fixed the failure. */
function enqueueWithoutBackoff(queue: WorkQueue, key: string): void {
  queue.forget(key);
  queue.add(key);
}
