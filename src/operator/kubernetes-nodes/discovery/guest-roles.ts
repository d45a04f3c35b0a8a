import type { Cluster, KubernetesNodeRole } from '../../../balancing/model/cluster.ts';
import { present } from '../../../lib/text/listing.ts';
import {
  etcdMembers,
  type KubernetesNode,
  unavailableReason,
  unavailableReasonWithAdvice,
} from '../model/kubernetes-node.ts';
import type { FoundNodes } from './find-nodes.ts';
import type { NodeMatch } from './match-nodes.ts';

/** Returns the cluster with `kubernetesNode` set on each guest that is a Kubernetes node. */
export function withKubernetesNodes(cluster: Cluster, found: FoundNodes | undefined): Cluster {
  const roles = found && rolesOf(found);
  if (!roles?.size) return cluster;
  const withRole = <T extends { readonly vmid: number }>(guest: T): T => {
    const kubernetesNode = roles.get(guest.vmid);
    return kubernetesNode === undefined ? guest : { ...guest, kubernetesNode };
  };
  return { ...cluster, guests: cluster.guests.map(withRole), unreadable: cluster.unreadable.map(withRole) };
}

function rolesOf({ matches, unreadable }: FoundNodes): ReadonlyMap<number, KubernetesNodeRole> {
  const roles = new Map<number, KubernetesNodeRole>();
  const unfit = 'is in a cluster that cannot be read';
  const all = [
    ...[...Map.groupBy(matches, ({ node }) => node.cluster).values()].flatMap(rolesInCluster),
    ...unreadable.map((node) => ({ ...node, isControlPlane: false, groups: [], unfit })),
  ];
  // If several Kubernetes clusters claim a guest, the first claim wins. The operator's own cluster is listed
  // first, so a user-supplied API server cannot override the roles of that cluster's nodes.
  for (const { vmid, ...role } of all) if (!roles.has(vmid)) roles.set(vmid, role);
  return roles;
}

function rolesInCluster(matches: readonly NodeMatch[]) {
  const nodes = matches.map(({ node }) => node);
  const etcd = new Set(etcdMembers(nodes));
  const hasSplitRoles = nodes.some((node) => node.runsApiServer !== etcd.has(node));
  const isControlPlane = (node: KubernetesNode) => node.runsApiServer || etcd.has(node);
  // While one control-plane node is unavailable, the others must not migrate. A migration pauses the VM
  // briefly, which could cost etcd its quorum.
  const unavailable = matches.find(
    ({ node }) => isControlPlane(node) && unavailableReason(node) !== undefined,
  );
  const quorumReason =
    unavailable && `is a control-plane node, and stays while ${describeUnavailable(unavailable)}`;
  return matches.flatMap(({ node, vmid }) => {
    if (vmid === undefined) return [];
    const { name, cluster, pool } = node;
    const groups = present([
      node.runsApiServer && 'control-plane',
      hasSplitRoles && etcd.has(node) && 'etcd',
      !isControlPlane(node) && hyphenate('workers', pool),
    ]).map((group) => hyphenate(cluster.split('/').at(-1), group));
    const unfit = unavailableReasonWithAdvice(node) ?? (isControlPlane(node) ? quorumReason : undefined);
    return [{ vmid, name, cluster, isControlPlane: isControlPlane(node), groups, unfit }];
  });
}

/** Names a Node only if it is one of the PveCluster's guests, or the PveCluster may see all Nodes. */
function describeUnavailable({ node, source, vmid }: NodeMatch): string {
  return source.isTrusted || vmid !== undefined
    ? `${node.name} ${unavailableReasonWithAdvice(node)}`
    : `another one ${unavailableReason(node)}`;
}

function hyphenate(...parts: readonly (string | undefined)[]): string {
  return parts.filter(Boolean).join('-');
}
