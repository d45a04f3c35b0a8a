import { orFailure, RequestFailure } from '../access/api-server.ts';
import type { NodeSource } from '../access/node-access.ts';
import type { DrainAuthority } from '../access/node-api.ts';
import { describeNode, type KubernetesNode } from '../model/kubernetes-node.ts';
import { holderOf, isSkippedByOperator } from '../model/machine.ts';
import { type DrainWait, waitAfter } from './drain-node.ts';

/**
 * Undoes a drain's changes to Nodes and Cluster API Machines. Their annotations record what to undo, so no
 * Proxmox connection is needed.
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
): Promise<DrainWait | undefined> {
  const name = `The Kubernetes node ${describeNode(node)}`;
  if (!node.isReady && (awaitsReady || node.machine))
    return { message: `${name} is not Ready yet.`, stalled: false };
  const write =
    source.kind === 'Machines'
      ? source.machines?.setSkipRemediation(node, null, signal)
      : source.drain && uncordon(source.drain, node, signal);
  if (!write) return { message: `${name} may no longer be changed by the operator.`, stalled: true };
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
