import { fieldsOf } from '../../lib/fields.ts';
import { toDocument } from './api-response.ts';
import type { ApiTransport } from './api-transport.ts';
import type { ResourceKind } from './resource-kind.ts';

export interface Permission {
  readonly verb: 'get' | 'list' | 'create' | 'patch';
  readonly kind: ResourceKind;
  /** The namespace to check, or undefined for all namespaces. */
  readonly namespace: string | undefined;
}

/** Whether the user has an RBAC permission. The review has no side effects, and any user may request it. */
export async function hasPermission(
  transport: ApiTransport,
  { verb, kind, namespace = '' }: Permission,
  signal: AbortSignal,
): Promise<boolean> {
  const { apiVersion, plural: resource } = kind;
  const [group = ''] = apiVersion.includes('/') ? apiVersion.split('/') : [];
  const body = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes: { verb, group, resource, namespace } },
  };
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  const response = await transport.send({ method: 'POST', path, body }, signal);
  return fieldsOf(toDocument(response).status).allowed === true;
}
