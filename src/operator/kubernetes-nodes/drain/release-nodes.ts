import { annotateCommand } from '../../../api/annotate-command.ts';
import { type Explanation, untilEvent } from '../../../api/wait.ts';
import type { NamespacedName } from '../../../kubernetes/client/kubernetes-object.ts';
import { manualUrl } from '../../../lib/manual.ts';
import { present } from '../../../lib/text/listing.ts';
import { orFailure, RequestFailure } from '../access/api-server.ts';
import type { NodeSource } from '../access/node-access.ts';
import type { DrainAuthority } from '../access/node-api.ts';
import { DRAIN_MARK, describeNode, type KubernetesNode } from '../model/kubernetes-node.ts';
import { holderOf, isSkippedByOperator, SKIP_REMEDIATION } from '../model/machine.ts';
import { waitAfter } from './drain-node.ts';

/**
 * Undoes a drain's changes to Nodes and Cluster API Machines, or says how a user can. Their annotations record
 * what to undo, so no Proxmox connection is needed.
 */

/**
 * Undoes a drain's changes to one Node or Machine. If that is not possible yet, returns the reason.
 *
 * @param awaitsReady Whether to keep the Node cordoned until it is Ready. For a node that Cluster API
 *   manages, the release always waits for Ready, because a MachineHealthCheck would otherwise delete the VM.
 */
export async function releaseNode(
  source: NodeSource,
  node: KubernetesNode,
  { awaitsReady }: { readonly awaitsReady: boolean },
  signal: AbortSignal,
): Promise<Explanation | undefined> {
  const name = `The Kubernetes node ${describeNode(node)}`;
  if (!node.isReady && (awaitsReady || node.machine))
    return { cause: `${name} is not Ready yet.`, until: untilEvent('It is released once it is.') };
  const write =
    source.kind === 'Machines'
      ? source.machines?.setSkipRemediation(node, null, signal)
      : source.drain && uncordon(source.drain, node, signal);
  if (!write)
    return {
      cause: `${name} may no longer be changed by the operator.`,
      advice: 'Release it by hand.',
      stalled: true,
    };
  const failure = await orFailure(write);
  source.store.invalidate();
  return failure instanceof RequestFailure && failure.status !== 404 ? waitAfter(failure) : undefined;
}

/**
 * Releases the Machine and then the Node. The Node's drain annotation is removed last, so that an interrupted
 * release is retried.
 */
async function uncordon(authority: DrainAuthority, node: KubernetesNode, signal: AbortSignal): Promise<void> {
  const name = node.drainMark?.localMachine ? node.machine : undefined;
  const machine = name && (await authority.machines.get(name, signal));
  if (machine && isSkippedByOperator(machine))
    await authority.machines.setSkipRemediation(machine, null, signal);
  await authority.uncordon(node, signal);
}

/**
 * Whether the node's drain annotation has a different PveCluster UID. This happens if another operator
 * drained the node, or if this PveCluster has since been restored from a backup.
 */
export function hasForeignMark(source: NodeSource, { drainMark }: KubernetesNode): boolean {
  return source.kind === 'Other' && (drainMark?.owner ?? source.owner) !== source.owner;
}

/**
 * Returns the nodes that a NodeMaintenance has annotated for a drain and not yet released.
 *
 * @param by The NodeMaintenance, as `namespace/name`.
 * @param nodes The nodes to search. Defaults to the last list that was read successfully.
 */
export function heldBy(source: NodeSource, by: string, nodes = source.store.latest() ?? []) {
  return nodes.filter((node) => holderOf(node) === by && !hasForeignMark(source, node));
}

const MORE = `More nodes remain: ${manualUrl('docs/guides/kubernetes-nodes.md')} shows how to find them.`;
/** More nodes than this never fit into a message. */
const MAX_NODES = 64;

/** Returns the commands that remove the drain annotation of the Nodes, and the operator's cordons. */
export function nodeCommands(
  nodes: readonly { readonly name: string; readonly uncordon: boolean }[],
): string {
  const cordoned = nodes.filter(({ uncordon }) => uncordon);
  const uncordon = cordoned.length > 0 ? `kubectl uncordon ${namesOf(cordoned).join(' ')} && ` : '';
  return uncordon + annotateCommand({ resource: 'node', names: namesOf(nodes) }, { remove: DRAIN_MARK });
}

function machineCommands(machines: readonly NamespacedName[]): readonly string[] {
  return [...Map.groupBy(machines, ({ namespace }) => namespace)].map(([namespace, group]) =>
    annotateCommand(
      { resource: 'machines.cluster.x-k8s.io', namespace, names: namesOf(group) },
      { remove: SKIP_REMEDIATION },
    ),
  );
}

function namesOf(objects: readonly { readonly name: string }[]): readonly string[] {
  return objects.map(({ name }) => name);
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
