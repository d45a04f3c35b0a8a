import type { NamespacedName } from '../../kubernetes/client/kubernetes-object.ts';
import { present } from '../../lib/text/listing.ts';
import type { NodeSource } from '../access/node-access.ts';
import { DRAIN_MARK, describeNode, type KubernetesNode } from '../model/kubernetes-node.ts';
import { SKIP_REMEDIATION } from '../model/machine.ts';

/** Builds the commands with which a user undoes a drain's changes to Nodes and Cluster API Machines. */

const MORE = 'More nodes remain: docs/guides/kubernetes-nodes.md shows how to find them.';
/** More nodes than this never fit into a message. */
const MAX_NODES = 64;

/** Returns the commands that remove the drain annotation of the Nodes, and the operator's cordons. */
export function nodeCommands(
  nodes: readonly { readonly name: string; readonly uncordon: boolean }[],
): string {
  const cordoned = nodes.filter(({ uncordon }) => uncordon);
  const uncordon = cordoned.length > 0 ? `kubectl uncordon ${namesOf(cordoned)} && ` : '';
  return `${uncordon}kubectl annotate node ${namesOf(nodes)} ${DRAIN_MARK}-`;
}

function machineCommands(machines: readonly NamespacedName[]): readonly string[] {
  return [...Map.groupBy(machines, ({ namespace }) => namespace)].map(
    ([namespace, group]) =>
      `kubectl annotate machines.cluster.x-k8s.io --namespace ${namespace} ${namesOf(group)} ${SKIP_REMEDIATION}-`,
  );
}

function namesOf(objects: readonly { readonly name: string }[]): string {
  return objects.map(({ name }) => name).join(' ');
}

/**
 * Explains how to release nodes of one source. The Machines come first, because only the Node's drain
 * annotation records that they are annotated. Their command may fail, because a Machine may be deleted.
 */
export function releaseAdvice({ kind }: NodeSource, nodes: readonly KubernetesNode[]): string {
  const hasNodes = kind !== 'Machines';
  const machines = nodes.flatMap(({ machine, drainMark }) =>
    machine && (!hasNodes || drainMark?.localMachine) ? [machine] : [],
  );
  const marked = nodes.map(({ name, drainMark }) => ({ name, uncordon: drainMark?.uncordon === true }));
  const commands = present([...machineCommands(machines), hasNodes && nodeCommands(marked)]);
  return `To release ${describeNodes(nodes, hasNodes)} by hand: \`${commands.join('; ')}\`.`;
}

/** Counts several nodes instead of naming them, because the commands name them. */
function describeNodes(nodes: readonly KubernetesNode[], hasNodes: boolean): string {
  const [first] = nodes;
  if (first && nodes.length === 1) return describeNode(first);
  if (!hasNodes) return `${nodes.length} Machines`;
  return describeNode({ name: `${nodes.length} nodes`, cluster: first?.cluster ?? '' });
}

/**
 * Describes as many nodes as fit into `maxLength`, and at least one. Truncating the message instead would cut
 * a command, which could then name another object.
 */
export function describeWithin<T>(
  maxLength: number,
  nodes: readonly T[],
  describe: (some: readonly T[]) => string,
): string {
  for (let count = Math.min(nodes.length, MAX_NODES); ; count -= 1) {
    const message = present([describe(nodes.slice(0, count)), count < nodes.length && MORE]).join(' ');
    if (count <= 1 || message.length <= maxLength) return message;
  }
}
