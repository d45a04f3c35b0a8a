import { maxBy } from '../../../lib/collections.ts';
import { asMigrated, memoryChanges } from '../../load/load.ts';
import {
  type Cluster,
  examined,
  type FailoverFacts,
  type Guest,
  type OnlineNode,
  onlineNodes,
  withStats,
} from '../../model/cluster.ts';

export interface NewNode {
  readonly memoryBytes: number;
  readonly cpus: number;
}

/** Returns the cluster after migrations, if nothing else changes. `targets` maps VMIDs to node names. */
export function withGuestsMoved(cluster: Cluster, targets: ReadonlyMap<number, string>): Cluster {
  const added = memoryChanges(
    cluster.guests.flatMap((guest) => {
      const target = targets.get(guest.vmid);
      return target === undefined ? [] : [{ guest, target }];
    }),
  );
  const guests = cluster.guests.map((guest) => {
    const target = targets.get(guest.vmid);
    if (target === undefined) return guest;
    // If a guest moves to its replication target, Proxmox reverses the direction of the replication job.
    const reversed = (nodes: readonly string[]) => nodes.map((name) => (name === target ? guest.node : name));
    const { replicationTargets: all, disabledReplicationTargets: disabled } = guest;
    return {
      ...asMigrated(guest, target),
      replicationTargets: all && reversed(all),
      ...(disabled && { disabledReplicationTargets: reversed(disabled) }),
    };
  });
  const services = cluster.ha.services.map(({ vmid, node }) => ({ vmid, node: targets.get(vmid) ?? node }));
  return withStats({ ...cluster, guests, ha: { ...cluster.ha, services } }, ({ name, stats }) => ({
    memoryUsedBytes: Math.max(0, stats.memoryUsedBytes + (added.get(name) ?? 0)),
  }));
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
