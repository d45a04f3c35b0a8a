import { APPROVE, REQUESTED_AT, RETRY_NODES } from '../api/resource.ts';
import type { Policy } from '../policy/policy.ts';
import type { StoredPolicy } from './kinds.ts';
import { requestAnnotation } from './request-annotation.ts';

/** Converts a BalancePolicy object into the input of an evaluation. Its annotations become the requests. */
export function policyOf({ metadata, spec, status = {} }: StoredPolicy): Policy {
  const requests = {
    evaluation: requestAnnotation(metadata, REQUESTED_AT),
    retry: requestAnnotation(metadata, RETRY_NODES),
    approval: metadata.annotations?.[APPROVE],
  };
  return { uid: metadata.uid, generation: metadata.generation ?? 0, spec, status, requests };
}
