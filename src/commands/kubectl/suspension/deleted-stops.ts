import { RESUMED } from '../../../api/resource.ts';
import { resumedUids } from '../../../api/suspension.ts';
import { messageOf } from '../../../lib/errors.ts';
import { PVE_CLUSTERS, type StoredCluster } from '../../../resources/kinds.ts';
import { printable } from '../../terminal/table.ts';
import { explainAuthError } from '../shared/auth-errors.ts';
import type { KubernetesSession } from '../shared/kubernetes-options.ts';
import { annotate } from '../shared/objects.ts';
import type { Pausable } from './suspension-patch.ts';

/**
 * Ends the stops that the PveCluster keeps for deleted objects, so that no later object inherits them. Users cannot
 * write a status, so an annotation tells the operator. Returns the objects, with the error if that has failed.
 *
 * @param liveObjects All policies and maintenances of the PveCluster's namespace, and possibly others.
 */
export async function endDeletedStops(
  { client }: KubernetesSession,
  cluster: StoredCluster,
  liveObjects: readonly Pausable[],
): Promise<readonly { readonly title: string; readonly error: string | undefined }[]> {
  const liveUids = liveObjects.flatMap(({ metadata, status }) => [
    metadata.uid,
    status?.suspension?.inheritedFrom,
  ]);
  const stops = (cluster.status?.stops ?? []).filter(
    ({ uid, stoppedBy }) => stoppedBy !== 'suspend' && !liveUids.includes(uid),
  );
  const stopsInForce = stops.filter(({ uid }) => !resumedUids(cluster).includes(uid));
  if (stopsInForce.length === 0) return [];
  const annotations = { [RESUMED]: stops.map(({ uid }) => uid).join() };
  const error = await annotate(client, PVE_CLUSTERS, cluster.metadata, annotations).then(
    () => undefined,
    (failure: unknown) => messageOf(explainAuthError(failure)),
  );
  return stopsInForce.map(({ kind, name }) => ({
    title: printable(`The deleted ${kind} ${cluster.metadata.namespace}/${name}`),
    error,
  }));
}
