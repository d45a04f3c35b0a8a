import { maxBy } from '../../../lib/collections.ts';
import {
  type Cluster,
  examined,
  type FailoverFacts,
  type Guest,
  type OnlineNode,
  onlineNodes,
} from '../../model/cluster.ts';

export interface NewNode {
  readonly memoryBytes: number;
  readonly cpus: number;
}

/**
 * Returns the cluster with one more node, or undefined if no node is online. The new node is a copy of the
 * largest online node, but with the given memory and CPUs. The new node has one quorum vote, all shared
 * storages and no Ceph daemon.
 */
export function withNode(cluster: Cluster, { memoryBytes, cpus }: NewNode): Cluster | undefined {
  const like = maxBy(onlineNodes(cluster), ({ stats }) => stats.memoryTotalBytes);
  if (like === undefined) return undefined;
  const names = new Set(cluster.nodes.map((node) => node.name));
  let name = 'new-node';
  for (let number = 2; names.has(name); number += 1) name = `new-node-${number}`;
  const { zfsCacheBytes: _, swappedBytes: __, ...stats } = like.stats;
  const node: OnlineNode = {
    name,
    availability: 'Online',
    uptimeSeconds: like.uptimeSeconds,
    stats: {
      ...stats,
      cpuThreads: cpus,
      cpuCores: cpus,
      loadAverage: [0, 0, 0],
      cpuUsedShare: 0,
      memoryTotalBytes: memoryBytes,
      memoryUsedBytes: 0,
      ksmSharedBytes: 0,
    },
  };
  return {
    ...cluster,
    ...(cluster.failoverFacts && { failoverFacts: withVote(cluster.failoverFacts, name) }),
    nodes: [...cluster.nodes, node],
    guests: cluster.guests.map((guest) => allowedOn(guest, name)),
    storages: cluster.storages.map((storage) =>
      storage.shared ? { ...storage, nodes: [...storage.nodes, name] } : storage,
    ),
  };
}

/** Adds a hypothetical node to the migration targets that Proxmox reported for the guest. */
function allowedOn(guest: Guest, node: string): Guest {
  const examination = examined(guest);
  if (examination?.allowedNodes === undefined || examination.mappedDevices) return guest;
  return { ...guest, examination: { ...examination, allowedNodes: [...examination.allowedNodes, node] } };
}

function withVote(facts: FailoverFacts, node: string): FailoverFacts {
  if (facts.quorum.kind !== 'Read') return facts;
  const quorum = facts.quorum.value;
  const value = { ...quorum, members: [...quorum.members, { node, votes: 1, isOnline: true }] };
  return { ...facts, quorum: { kind: 'Read', value } };
}
