import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { compareAge } from '../../physical-cluster/cluster-locks.ts';
import type { ClusterIdentity } from '../../proxmox/access/identity.ts';
import { isInUse } from '../../resources/cluster-in-use.ts';
import type { StoredCluster } from '../../resources/kinds.ts';

/**
 * Looks for older PveClusters that point to the same Proxmox cluster, and returns the key of the oldest.
 * PveClusters that are being deleted are ignored.
 */
export function olderDuplicate(
  { metadata: own }: StoredCluster,
  found: ClusterIdentity,
  all: readonly StoredCluster[],
): string | undefined {
  const [oldest] = all
    .filter(({ metadata, status }) => status?.identity === found.identity && compareAge(metadata, own) < 0)
    .filter(({ metadata }) => metadata.uid !== own.uid && metadata.deletionTimestamp === undefined)
    .filter((other) => other.metadata.namespace === own.namespace || (found.identityProven && isInUse(other)))
    .sort((left, right) => compareAge(left.metadata, right.metadata));
  return oldest && objectKey(oldest);
}
