import { requestAnnotation } from '../api/request-annotation.ts';
import { APPROVE, REQUESTED_AT, RETRY_NODES } from '../api/resource.ts';
import { specInForce } from '../api/suspension.ts';
import { planGeneration, statedDigest } from '../policy/evaluation/approval.ts';
import type { Policy, PolicyStore } from '../policy/policy.ts';
import type { StoredPolicy } from './kinds.ts';

/**
 * Converts a BalancePolicy object to the `Policy` that `evaluatePolicy` works on. User requests, such as a
 * plan approval, are read from the object's annotations.
 */
export function policyOf(object: StoredPolicy): Policy {
  const { metadata, status = {} } = object;
  const spec = specInForce(object);
  const requests = {
    evaluation: requestAnnotation(metadata, REQUESTED_AT),
    retry: requestAnnotation(metadata, RETRY_NODES),
    approval: metadata.annotations?.[APPROVE],
  };
  return { uid: metadata.uid, generation: metadata.generation ?? 0, spec, status, requests };
}

/**
 * Adds `specDigest` to a plan that is stored without it. Only the plan's own generation has its spec, so the digest is
 * written at once: otherwise an edit that spells out a default would cost the plan and its approval.
 */
export async function storeMissingDigest({ policy, store }: PolicyStore): Promise<void> {
  const { plan } = policy.status;
  if (policy.spec.mode !== 'Approve' || !plan || plan.specDigest !== undefined) return;
  if (planGeneration(plan) !== policy.generation) return;
  await store((status) => ({ ...status, plan: { ...plan, specDigest: statedDigest(policy) } }));
}
