import { asSentence, orFailure, RequestFailure } from '../access/api-server.ts';
import type { NodeSource } from '../access/node-access.ts';
import type { DrainAuthority } from '../access/node-api.ts';
import { DRAIN_MARK, describeNode, type KubernetesNode } from '../model/kubernetes-node.ts';
import { holderOf, isSkippedByOperator, SKIP_REMEDIATION } from '../model/machine.ts';
import type { DrainWait } from './drain-node.ts';

/** Undoes a drain's changes to Nodes and Machines. It works from their annotations, without Proxmox. */

/**
 * Releases one marked Node or annotated Machine. If that has to wait, returns the reason and the command for
 * a manual release.
 *
 * @param awaitsReady Whether a plain Node stays cordoned until it is Ready. A Cluster API node always does,
 *   because a MachineHealthCheck would otherwise delete its VM.
 */
export async function releaseNode(
  source: NodeSource,
  node: KubernetesNode,
  { awaitsReady }: { readonly awaitsReady: boolean },
  signal: AbortSignal,
): Promise<DrainWait | undefined> {
  const advice = releaseAdvice(source, node);
  const name = `The Kubernetes node ${describeNode(node)}`;
  if (!node.isReady && (awaitsReady || node.machine))
    return { message: `${name} is not Ready yet. ${advice}`, stalled: false };
  const write =
    source.kind === 'Machines'
      ? source.machines?.setSkipRemediation(node, null, signal)
      : source.drain && uncordon(source.drain, node, signal);
  if (!write)
    return { message: `${name} may no longer be changed by the operator. ${advice}`, stalled: true };
  const failure = await orFailure(write);
  source.store.invalidate();
  if (!(failure instanceof RequestFailure) || failure.status === 404) return undefined;
  return { message: `${asSentence(failure)} ${advice}`, stalled: failure.isDenied };
}

/** Releases the Machine and then the Node. The mark is removed last, so an interrupted release is retried. */
async function uncordon(authority: DrainAuthority, node: KubernetesNode, signal: AbortSignal): Promise<void> {
  const name = node.drainMark?.localMachine ? node.machine : undefined;
  const machine = name && (await authority.machines.get(name, signal));
  if (machine && isSkippedByOperator(machine))
    await authority.machines.setSkipRemediation(machine, null, signal);
  await authority.uncordon(node, signal);
}

export function releaseCommand(node: string, uncordon: boolean): string {
  return `${uncordon ? `kubectl uncordon ${node} && ` : ''}kubectl annotate node ${node} ${DRAIN_MARK}-`;
}

export function releaseAdvice({ kind }: NodeSource, node: KubernetesNode): string {
  const { name, machine, drainMark } = node;
  const command =
    kind === 'Machines' && machine
      ? `kubectl annotate machines.cluster.x-k8s.io --namespace ${machine.namespace} ${machine.name} ${SKIP_REMEDIATION}-`
      : releaseCommand(name, drainMark?.uncordon === true);
  return `To release ${describeNode(node)} by hand: \`${command}\`.`;
}

/** Whether the mark has another owner: a different operator, or this PveCluster before a restore. */
export function hasForeignMark(source: NodeSource, { drainMark }: KubernetesNode): boolean {
  return source.kind === 'Other' && (drainMark?.owner ?? source.owner) !== source.owner;
}

/** Returns the nodes that the maintenance `by` holds, by default as of the last successful read. */
export function heldBy(source: NodeSource, by: string, nodes = source.store.latest() ?? []) {
  return nodes.filter((node) => holderOf(node) === by && !hasForeignMark(source, node));
}
