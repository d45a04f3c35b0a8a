import { specInForce } from '../../../api/suspension.ts';
import type { Cluster } from '../../../balancing/model/cluster.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { digestOf, specDigest } from '../../../policy/spec-digest.ts';
import {
  describeUnshared,
  lacksProtection,
  unprotectedIn,
  unsharedInSpec,
} from '../../../policy/unshared-exclusions.ts';
import { peersOf } from '../../coordination/peers.ts';
import type { PolicyContext } from './policy-context.ts';

/** Compares the policy's exclusions with those of the others, before a plan's first migration. */
export async function checkExclusionsAfterEvaluation(
  context: PolicyContext,
  cluster: Cluster,
): Promise<void> {
  context.scratch.runCluster = context.scratch.run ? cluster : undefined;
  await warnOfUnsharedExclusions(context, cluster);
}

/** Compares the exclusions again, because another policy may get a new one while this policy's plan runs. */
export async function checkExclusionsDuringRun(context: PolicyContext): Promise<void> {
  const { scratch } = context;
  if (scratch.run === undefined) scratch.runCluster = undefined;
  if (scratch.runCluster) await warnOfUnsharedExclusions(context, scratch.runCluster);
}

/** Warns if the policy lacks another policy's exclusions, required rules or drains, once for each change of their specs. */
async function warnOfUnsharedExclusions(context: PolicyContext, cluster: Cluster): Promise<void> {
  const { record, clusters, announce } = context;
  const { name, namespace } = record.object.metadata;
  const ownSpec = specInForce(record.object);
  const stricterPolicies = peersOf(record.object, context, clusters).policies.filter(({ spec }) =>
    lacksProtection(unsharedInSpec(ownSpec, spec)),
  );
  const warnedDigest = record.status.exclusionWarningDigest;
  if (stricterPolicies.length === 0) {
    if (warnedDigest !== undefined) await record.store(({ exclusionWarningDigest: _, ...status }) => status);
    return;
  }
  const digest = digestOf(
    [record.object, ...stricterPolicies].map((each) => `${objectKey(each)} ${specDigest(each.spec)}`).sort(),
  );
  if (digest === warnedDigest) return;
  const gaps = stricterPolicies
    .map((other) => ({
      owner: other.metadata.namespace === namespace ? other.metadata.name : objectKey(other),
      ...unprotectedIn(cluster, ownSpec, other.spec),
    }))
    .filter(lacksProtection);
  if (gaps.length === 0) return;
  // The Event comes first, because a crash in between should repeat the warning rather than lose it.
  announce.unsharedExclusions(describeUnshared(name, gaps));
  await record.store((status) => ({ ...status, exclusionWarningDigest: digest }));
}
