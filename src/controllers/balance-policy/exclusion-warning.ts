import { specInForce } from '../../api/suspension.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { peersOf } from '../../physical-cluster/peers.ts';
import { digestOf, specDigest } from '../../policy/spec-digest.ts';
import { describeUnshared, unprotectedIn, unsharedEntries } from '../../policy/unshared-exclusions.ts';
import type { PolicyContext } from './policy-context.ts';

/** Warns if the policy may move what another policy excludes, once for each change of their specs. */
export async function warnOfUnsharedExclusions(context: PolicyContext, cluster: Cluster): Promise<void> {
  const { record, clusters, announce } = context;
  const { name, namespace } = record.object.metadata;
  const own = specInForce(record.object);
  const stricter = peersOf(record.object, context, clusters).policies.filter(
    ({ spec }) => unsharedEntries(own, spec).length > 0,
  );
  const warned = record.status.exclusionWarningDigest;
  if (stricter.length === 0) {
    if (warned !== undefined) await record.store(({ exclusionWarningDigest: _, ...status }) => status);
    return;
  }
  const digest = digestOf(
    [record.object, ...stricter].map((each) => `${objectKey(each)} ${specDigest(each.spec)}`).sort(),
  );
  if (digest === warned) return;
  const found = stricter
    .map((other) => ({
      excludedBy: other.metadata.namespace === namespace ? other.metadata.name : objectKey(other),
      subjects: unprotectedIn(cluster, own, other.spec),
    }))
    .filter(({ subjects }) => subjects.length > 0);
  if (found.length === 0) return;
  // The Event comes first, because a crash in between should repeat the warning rather than lose it.
  announce.unsharedExclusions(describeUnshared(name, found));
  await record.store((status) => ({ ...status, exclusionWarningDigest: digest }));
}
