import { fieldsOf, textOf } from '../../../lib/fields.ts';
import {
  hasCondition,
  type KubernetesNode,
  parseNode,
  type RawObject,
  stringsOf,
} from './kubernetes-node.ts';

/** The annotation that keeps a MachineHealthCheck from replacing a Machine. Only its presence counts. */
export const SKIP_REMEDIATION = 'cluster.x-k8s.io/skip-remediation';
/** The prefix that distinguishes the operator's annotation value from a user's. */
const OPERATOR = 'pve-cslb-operator';

/**
 * Converts a Cluster API Machine to the node that it provisions. The fields are the same in v1beta1 and
 * v1beta2.
 */
export function parseMachine(machine: RawObject): KubernetesNode {
  const { namespace, name, annotations } = machine.metadata;
  const node = parseNode(machine, `${namespace}/${textOf(fieldsOf(machine.spec).clusterName) ?? ''}`);
  return {
    ...node,
    name: textOf(fieldsOf(fieldsOf(machine.status).nodeRef).name) ?? name,
    runsApiServer: 'cluster.x-k8s.io/control-plane' in node.labels,
    pool: node.labels['cluster.x-k8s.io/deployment-name'] ?? '',
    isReady: hasCondition(machine.status, 'NodeHealthy'),
    machine: { namespace, name },
    drainMark: undefined,
    skipRemediation: stringsOf(annotations)[SKIP_REMEDIATION],
  };
}

/**
 * Returns the operator's value for the `skip-remediation` annotation.
 *
 * @param maintenance The NodeMaintenance, as `namespace/name`.
 */
export function skipRemediationFor(maintenance: string): string {
  return `${OPERATOR}:${maintenance}`;
}

/** Whether the operator set the Machine's `skip-remediation`. Only the value's prefix is checked. */
export function isSkippedByOperator({ skipRemediation }: KubernetesNode): boolean {
  return skipRemediation?.split(':')[0] === OPERATOR;
}

/**
 * Returns the `namespace/name` of the NodeMaintenance that has annotated this Node or Machine for a drain.
 */
export function holderOf(node: KubernetesNode): string | undefined {
  const named = isSkippedByOperator(node) ? node.skipRemediation?.split(':')[1] : undefined;
  return node.drainMark?.by ?? (named?.includes('/') ? named : undefined);
}
