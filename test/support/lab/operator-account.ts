import { renderChart } from '../chart/render-chart.ts';
import type { ControlPlane } from '../control-plane/control-plane.ts';

const NAME = 'operator';
const ACCOUNT_KINDS: readonly string[] = [
  'ServiceAccount',
  'ConfigMap',
  'Role',
  'RoleBinding',
  'ClusterRole',
  'ClusterRoleBinding',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
];

/**
 * Creates a ServiceAccount in the first namespace, with the chart's permissions for these namespaces only.
 * Returns the path of its kubeconfig.
 *
 * @param rbac Additional values for the chart's `rbac` section.
 */
export async function createOperatorAccount(
  controlPlane: ControlPlane,
  namespaces: readonly [string, ...string[]],
  rbac: object = {},
): Promise<string> {
  const [namespace] = namespaces;
  const objects = await renderChart({
    chart: 'pve-cslb-operator',
    namespace,
    values: {
      fullnameOverride: NAME,
      // Rendering the CRDs would take half of Helm's time.
      crds: { enabled: false },
      watchNamespaces: namespaces,
      // This is the operator's default name when it runs without the chart.
      leaderElection: { leaseName: 'pve-cslb-operator' },
      // The aggregated roles would be shared by all tests.
      rbac: { aggregate: { view: false, edit: false, admin: false }, ...rbac },
    },
  });
  for (const object of objects.filter(({ kind }) => ACCOUNT_KINDS.includes(kind))) {
    await controlPlane.api.create(object);
  }
  return controlPlane.kubeconfigFor({ serviceAccount: { namespace, name: NAME } });
}
