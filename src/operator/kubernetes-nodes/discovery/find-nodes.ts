import type { Clock } from '../../../lib/clock.ts';
import { getOrCreate } from '../../../lib/collections.ts';
import type { ProxmoxCluster } from '../../../proxmox/proxmox-cluster.ts';
import type { ClusterSource } from '../../coordination/find-cluster.ts';
import { describeFailure, RequestFailure } from '../access/api-server.ts';
import type { NodeAccess, NodeSource } from '../access/node-access.ts';
import { matchNodes, type NodeMatch } from './match-nodes.ts';
import { createVmIdentifier, type IdentifyVms } from './system-uuids.ts';

export interface KubernetesNodesOptions {
  readonly clusters: ClusterSource;
  readonly clock: Clock;
  readonly nodeAccess: NodeAccess;
  readonly kubernetesNodes: KnownNodes;
}

/** The guests of each PveCluster that are Kubernetes nodes, by the PveCluster's key. */
export type KnownNodes = Map<string, FoundNodes>;

export interface FoundNodes {
  readonly matches: readonly NodeMatch[];
  /** Whether every VM that may be a Kubernetes node has been checked. */
  readonly isComplete: boolean;
  /** Guests whose Node objects have been deleted. */
  readonly gone: readonly FormerMatch[];
  /** Previously matched guests whose Kubernetes cluster is now unreadable. */
  readonly unreadable: readonly FormerMatch[];
  /** A message about missing access or permissions, if any. */
  readonly problem: string | undefined;
}

interface FormerMatch {
  readonly name: string;
  readonly cluster: string;
  readonly vmid: number;
}

export const NODE_GONE = 'The guest is there, but Kubernetes has no such node any more.';

/**
 * The cache of VM UUIDs for each Proxmox connection. A new connection starts with an empty cache, because it
 * may lead to a different Proxmox cluster.
 */
const identifiers = new WeakMap<ProxmoxCluster, IdentifyVms>();

/** Finds out which guests are Kubernetes nodes, and stores the result in `kubernetesNodes`. */
export async function findNodes(
  key: string,
  proxmox: ProxmoxCluster,
  options: KubernetesNodesOptions,
  signal: AbortSignal,
): Promise<FoundNodes> {
  const { clock, kubernetesNodes, nodeAccess } = options;
  const pollsOwnNodes = await nodeAccess.pollsOwnNodes(signal);
  const sources = nodeAccess.sourcesOf(key).filter(({ kind }) => kind !== 'Own' || pollsOwnNodes);
  const lists = await Promise.all(
    sources.map(async (source) => {
      const list = await source.store.poll(signal);
      return list instanceof RequestFailure ? { source, nodes: [], failure: list } : { source, nodes: list };
    }),
  );
  const nodes = lists.flatMap((each) => each.nodes);
  const identify = getOrCreate(identifiers, proxmox, () => createVmIdentifier(proxmox, clock.monotonic));
  const vms = sources.length > 0 ? await proxmox.readVirtualMachines(signal) : [];
  const { identified, isComplete } = await identify(vms, nodes, signal);
  const matches = withoutDuplicates(lists.flatMap((each) => matchNodes(each.source, each.nodes, identified)));

  const unmatched = new Set<number | undefined>(vms.map(({ vmid }) => vmid));
  for (const { vmid } of matches) unmatched.delete(vmid);
  const names = new Set(nodes.map(({ cluster, name }) => `${cluster}/${name}`));
  const isMissing = ({ cluster, name, vmid }: FormerMatch) =>
    unmatched.has(vmid) && !names.has(`${cluster}/${name}`);
  const listFor = ({ cluster }: FormerMatch) => lists.find(({ source }) => hasCluster(source, cluster));
  const missing = formerMatches(key, options).filter((node) => isMissing(node) && listFor(node));
  const failure = lists.find((each) => each.failure)?.failure;
  const found = {
    matches,
    isComplete,
    gone: [
      ...(kubernetesNodes.get(key)?.gone.filter(isMissing) ?? []),
      ...missing.filter((node) => !listFor(node)?.failure),
    ],
    unreadable: missing.filter((node) => listFor(node)?.failure),
    problem: failure && describeFailure(failure),
  };
  kubernetesNodes.set(key, found);
  return found;
}

/**
 * Returns the node-to-guest matches of the last poll. After an operator restart, they are read from the
 * PveCluster's status.
 */
function formerMatches(
  key: string,
  { kubernetesNodes, clusters }: KubernetesNodesOptions,
): readonly FormerMatch[] {
  const before = kubernetesNodes.get(key);
  const entries = before
    ? [...before.unreadable, ...before.matches.map(({ node, vmid }) => ({ ...node, vmid }))]
    : (clusters.cluster(key)?.status?.kubernetes?.nodes ?? []).filter(({ problem }) => problem !== NODE_GONE);
  return entries.flatMap(({ name, cluster = '', vmid }) =>
    vmid === undefined ? [] : [{ name, cluster, vmid }],
  );
}

function hasCluster(source: NodeSource, cluster: string): boolean {
  switch (source.kind) {
    case 'Own':
      return cluster === '';
    case 'Machines':
      return cluster.includes('/');
    case 'Other':
      return cluster === source.cluster;
  }
}

/** If a guest matches both a Node and a Cluster API Machine, keeps only the Node, which has more details. */
function withoutDuplicates(matches: readonly NodeMatch[]): readonly NodeMatch[] {
  const isNode = ({ source }: NodeMatch) => source.kind !== 'Machines';
  const withNode = new Set(matches.filter(isNode).map(({ vmid }) => vmid));
  return matches.filter((match) => isNode(match) || match.vmid === undefined || !withNode.has(match.vmid));
}
