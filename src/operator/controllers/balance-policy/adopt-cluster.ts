import { isIdentityOf, type KnownCluster } from '../../../proxmox/access/identity.ts';
import { clusterKeyOf } from '../../../resources/kinds.ts';
import { fateOfRecords } from '../../coordination/cluster-change.ts';
import type { PolicyContext } from './policy-context.ts';

/**
 * Makes a policy's status one about this cluster. Another cluster's plan and homes would move guests here, so they go.
 * @throws OperatorError `ClusterChanged` if the status has such homes, and no user has given them up
 */
export async function adoptCluster(
  { record, scratch, clusters }: Pick<PolicyContext, 'record' | 'scratch' | 'clusters'>,
  cluster: KnownCluster,
): Promise<void> {
  const { identity, displaced } = record.status;
  const pveCluster = clusters.cluster(clusterKeyOf(record.object));
  const isForeign = identity !== undefined && !isIdentityOf(identity, cluster);
  if (isForeign && displaced && pveCluster) fateOfRecords(pveCluster, identity, cluster);
  if (isForeign) await record.store(({ displaced: _, plan: __, ...status }) => status);
  // This comes last, or the report of a failed write would store the new identity beside the former homes.
  scratch.identity = cluster.identity;
}
