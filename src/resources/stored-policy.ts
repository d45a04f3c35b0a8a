import { requestAnnotation } from '../api/request-annotation.ts';
import { APPROVE, REQUESTED_AT, RETRY_NODES } from '../api/resource.ts';
import { specInForce } from '../api/suspension.ts';
import type { Policy } from '../policy/policy.ts';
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
