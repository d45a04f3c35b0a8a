import type { ControlPlane, ServiceAccountName } from './control-plane.ts';

/**
 * Whether a ServiceAccount has a permission in a namespace. An empty namespace means all namespaces.
 *
 * @param right `verb resource[.group][/subresource] [name]`, such as `get leases.coordination.k8s.io mine`.
 */
export async function isAllowed(
  { api }: ControlPlane,
  account: ServiceAccountName,
  right: string,
  namespace: string,
): Promise<boolean> {
  const [verb, target = '', name = ''] = right.split(' ');
  const [type = '', subresource = ''] = target.split('/');
  const [resource, ...group] = type.split('.');
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: {
      user: `system:serviceaccount:${account.namespace}:${account.name}`,
      groups: [
        'system:authenticated',
        'system:serviceaccounts',
        `system:serviceaccounts:${account.namespace}`,
      ],
      resourceAttributes: { namespace, verb, group: group.join('.'), resource, subresource, name },
    },
  };
  const { status } = await api.create<{ readonly status: { readonly allowed: boolean } }>(review);
  return status.allowed;
}
