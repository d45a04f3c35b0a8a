import type { Cluster } from '../../world/cluster.ts';
import { type Node, ROOT_DISK_BYTES } from '../../world/node.ts';
import type { Call } from './route.ts';

/** The age at which the cluster discards statistics from pvestatd (docs/development/proxmox-api.md §4.3). */
export const EXPIRY_MS = 300_000;

/**
 * Returns a node's entry in /nodes and /cluster/resources. Its statistics come from pvestatd's last update
 * and require Sys.Audit.
 */
export function nodeEntry(call: Call, node: Node): Readonly<Record<string, unknown>> {
  const { cluster } = call;
  const identity = { id: `node/${node.name}`, node: node.name, type: 'node' };
  if (call.localNode.isolation && node !== call.localNode) return { ...identity, status: 'offline' };
  const statistics = hasStatistics(cluster, node) && !call.localNode.isDetached ? node.statistics : undefined;
  if (!statistics) return { ...identity, status: node.online ? 'unknown' : 'offline' };
  const audited = call.hasPrivilege(`/nodes/${node.name}`, 'Sys.Audit');
  const sizes = { maxcpu: node.cpus, maxmem: node.memoryBytes, maxdisk: ROOT_DISK_BYTES };
  const usage = {
    uptime: statistics.uptimeSeconds,
    cpu: statistics.cpu,
    mem: statistics.memoryUsedBytes,
    disk: statistics.rootUsedBytes,
  };
  return {
    ...identity,
    status: node.online ? 'online' : 'offline',
    level: '',
    ...(audited ? sizes : {}),
    ...(audited && node.online ? usage : {}),
  };
}

/** Whether the responding node is part of a cluster with quorum. */
export function seesQuorum({ cluster, localNode }: Call): boolean {
  return cluster.quorate && localNode.isolation === undefined;
}

/** Returns the nodes that the responding node knows. */
export function knownNodes({ cluster, localNode }: Call): readonly Node[] {
  return localNode.isDetached || localNode.isolation === 'separated'
    ? [localNode]
    : [...cluster.nodes.values()];
}

/** Whether the cluster has unexpired statistics for the node and its guests. */
export function hasStatistics(cluster: Cluster, node: Node): boolean {
  return node.statistics !== undefined && cluster.now() - node.statistics.time <= EXPIRY_MS;
}
