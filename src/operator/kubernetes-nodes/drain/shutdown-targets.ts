import type { Cluster, Guest } from '../../../balancing/model/cluster.ts';
import type { NodeSource } from '../access/node-access.ts';
import { matchNodes, type NodeMatch } from '../discovery/match-nodes.ts';
import { describeNode, guestFromProviderId, type KubernetesNode } from '../model/kubernetes-node.ts';
import type { DrainTarget, MachineTarget } from './drain-node.ts';

/** Decides whether a guest may be shut down, and which Kubernetes nodes have to be drained first. Pure. */

export interface SourceNodes {
  readonly source: NodeSource;
  readonly nodes: readonly KubernetesNode[];
}

export interface IdentifiedGuest extends Pick<Guest, 'vmid' | 'name' | 'node' | 'type'> {
  readonly systemUuid: string | undefined;
}

export type GuestShutdown =
  /** The guest may be shut down. `targets` is empty if the guest is not a Kubernetes node. */
  | { readonly kind: 'Allowed'; readonly targets: readonly DrainTarget[] }
  /** The operator must not shut the guest down, so a user has to act. `why` is a clause for a message. */
  | { readonly kind: 'Kept'; readonly why: string };

export interface KubernetesView {
  /** Fresh lists of the Nodes and Cluster API Machines that may be guests of the PveCluster. */
  readonly lists: readonly SourceNodes[];
  /** The node-to-guest matches of the last poll. They reveal whether two guests have the same UUID. */
  readonly polled: readonly NodeMatch[];
  readonly cluster: Pick<Cluster, 'guests' | 'nodes'>;
}

/** Matches a Proxmox kernel version. A kubelet reports one if it runs on a host or in an LXC container. */
const PROXMOX_KERNEL = /-pve$/;
const UNTRUSTED =
  'it is a node of this Kubernetes cluster, which the operator shuts down only with `rbac.evictPods`, for `rbac.nodeNamespaces`';

export function decideShutdown(guest: IdentifiedGuest, view: KubernetesView): GuestShutdown {
  const { systemUuid } = guest;
  const vms = systemUuid === undefined ? [] : [{ ...guest, systemUuid, isRunning: true }];
  const all = view.lists.flatMap(({ source, nodes }) => matchNodes(source, nodes, vms));
  const doubtful = [...all, ...view.polled].find(
    ({ node, doubt }) => doubt && node.systemUuid === systemUuid,
  );
  if (doubtful)
    return kept(`it may be the Kubernetes node ${describeNode(doubtful.node)} (${doubtful.doubt})`);
  const matches = all.filter(({ vmid }) => vmid !== undefined);
  if (matches.length > 0) return authorize(matches);
  const why = view.lists.map((list) => whySuspected(guest, list, view.cluster)).find(Boolean);
  return why === undefined ? { kind: 'Allowed', targets: [] } : kept(why);
}

/** Allows the shutdown only if the PveCluster may change every Node and Machine that matches the guest. */
function authorize(matches: readonly NodeMatch[]): GuestShutdown {
  const targets: Omit<DrainTarget, 'machine'>[] = [];
  let machine: MachineTarget | undefined;
  for (const { source, node } of matches) {
    const { store } = source;
    if (source.kind !== 'Machines') {
      if (!source.drain) return kept(UNTRUSTED);
      targets.push({ node, store, authority: source.drain });
    } else if (source.machines) machine = { node, store, authority: source.machines };
    else
      return kept(
        'it is a Machine of Cluster API, which the operator shuts down only for `rbac.nodeNamespaces`',
      );
  }
  if (machine && targets.length === 0)
    return kept(
      `it is the node ${describeNode(machine.node)}, which the operator cannot reach to drain it (add that cluster to \`kubernetesClusters\`)`,
    );
  return { kind: 'Allowed', targets: targets.map((target) => ({ ...target, machine })) };
}

/**
 * Returns why a guest may be a Kubernetes node although no system UUID matches. A false positive only delays
 * the reboot.
 */
function whySuspected(
  { vmid, name, type, systemUuid }: IdentifiedGuest,
  { source, nodes }: SourceNodes,
  cluster: KubernetesView['cluster'],
): string | undefined {
  const clusterOf = (node: KubernetesNode) =>
    node.cluster === '' ? 'this Kubernetes cluster' : 'another Kubernetes cluster';
  const similar = nodes.find((node) => {
    const provided = guestFromProviderId(node);
    if (systemUuid !== undefined && provided === systemUuid) return true;
    // Outside the operator's own cluster, ignore a matching name or VMID if the UUIDs differ. Other
    // Kubernetes clusters often span several Proxmox clusters, so names and VMIDs are not unique.
    if (source.kind !== 'Own' && systemUuid !== undefined && node.systemUuid !== undefined) return false;
    return provided === String(vmid) || hostOf(node.name) === hostOf(name);
  });
  if (similar)
    return `it is a node of ${clusterOf(similar)} by its name or providerID, but only a node with its system UUID is drained`;
  if (type === 'qemu') {
    const [any] = systemUuid === undefined ? nodes : [];
    return any && `it may be a node of ${clusterOf(any)}, because it has no SMBIOS UUID`;
  }
  // A kubelet in a container reports neither a VMID nor its own UUID, so only names can be compared. The
  // names of Proxmox nodes also count as known, because a kubelet may run directly on a Proxmox node.
  const containers = cluster.guests.filter((guest) => guest.type === 'lxc');
  const known = new Set([...containers, ...cluster.nodes].map((each) => hostOf(each.name)));
  const unknown = nodes.find((node) => hasProxmoxKernel(node) && !known.has(hostOf(node.name)));
  const which = source.isTrusted ? `the node ${unknown?.name}` : 'a node';
  return (
    unknown && `it may be ${which} of ${clusterOf(unknown)}, which runs in a container with a different name`
  );
}

/** Whether the kubelet runs on this Proxmox node itself. */
export function runsOnHost(node: KubernetesNode, host: string): boolean {
  return hasProxmoxKernel(node) && hostOf(node.name) === hostOf(host);
}

/**
 * Returns the Nodes whose kubelet runs directly on the Proxmox host. Such Nodes can be matched only by name,
 * which is easy to fake. The result is therefore empty unless the PveCluster is trusted to see all Nodes.
 */
export function hostKubelets({ source, nodes }: SourceNodes, host: string): readonly KubernetesNode[] {
  return mayListHosts(source) ? nodes.filter((node) => runsOnHost(node, host)) : [];
}

/** Whether the source may have Nodes that are Proxmox hosts, and the PveCluster may see them. */
export function mayListHosts({ isTrusted, kind }: SourceNodes['source']): boolean {
  return isTrusted && kind !== 'Machines';
}

function hasProxmoxKernel({ kernelVersion = '' }: KubernetesNode): boolean {
  return PROXMOX_KERNEL.test(kernelVersion);
}

/** Returns a host name in lower case, without its domain. */
function hostOf(name: string): string | undefined {
  return name.toLowerCase().split('.')[0];
}

function kept(why: string): GuestShutdown {
  return { kind: 'Kept', why };
}
