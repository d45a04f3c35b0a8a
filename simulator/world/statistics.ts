import type { Cluster } from './cluster.ts';
import { countersOf, type Guest, type GuestStatistics } from './guest.ts';
import { reportedMemory } from './guest-memory.ts';
import {
  grantedCores,
  type NodeLoad,
  nodeCpuPressure,
  nodeLoad,
  settledLoadAverage,
  updateLoadAverage,
} from './load.ts';
import { type Node, ROOT_USED_BYTES, uptimeSeconds } from './node.ts';
import { fillZfsCache } from './zfs-cache.ts';

const ROUND_MS = 10_000;

/**
 * Simulates pvestatd. Every 10 s, at staggered times, each node reports statistics for itself and its guests.
 * The cluster serves the last report even after the node goes offline (docs/development/proxmox-api.md §4.3).
 */
export function startStatistics(cluster: Cluster): void {
  const nodes = [...cluster.nodes.values()];
  nodes.forEach((node, index) => {
    const offset = Math.round(((index + 1) / nodes.length) * ROUND_MS);
    const load = settledLoadAverage(cluster, node);
    node.loadAverage = [load, load, load];
    reportStatistics(cluster, node, true);
    const round = () => {
      if (node.online) fillZfsCache(cluster, node, ROUND_MS / 1_000);
      if (node.online && !node.statisticsFrozen) reportStatistics(cluster, node, false);
      cluster.timeline.after(ROUND_MS, round);
    };
    cluster.timeline.after(offset, round);
  });
}

function reportStatistics(cluster: Cluster, node: Node, first: boolean): void {
  updateLoadAverage(cluster, node);
  const load = nodeLoad(cluster, node);
  if (load.memoryLeftBytes < 0) {
    cluster.recordViolation(`node ${node.name} needs more memory than it has`);
  }
  node.statistics = {
    time: cluster.now(),
    uptimeSeconds: uptimeSeconds(node.bootTime, cluster.now()),
    cpu: load.cpu,
    memoryUsedBytes: load.memoryUsedBytes,
    rootUsedBytes: ROOT_USED_BYTES,
  };
  recordHistory(cluster, node, load);
  for (const guest of cluster.guestsOn(node.name)) {
    const current = liveStatistics(cluster, guest, load);
    const known =
      first || (guest.statistics?.node === node.name && guest.statistics.startTime === guest.startTime);
    guest.statistics = known ? current : { ...current, cpu: 0 };
    if (guest.status !== 'stopped' && guest.cpuHistory.at(-1)?.value !== current.cpu)
      guest.cpuHistory.push({ atMs: cluster.elapsedMs(), value: current.cpu });
  }
}

const HISTORY_LENGTH = 61;

function recordHistory(cluster: Cluster, node: Node, load: NodeLoad): void {
  const { history } = node;
  const minute = Math.floor(cluster.now() / 60_000);
  const last = history.at(-1);
  if (last && Math.floor(last.time / 60_000) === minute) return;
  history.push({
    time: cluster.now(),
    loadAverage: node.loadAverage[0],
    cpu: load.cpu,
    cpuPressure: nodeCpuPressure(cluster, node),
    memoryPressure: load.memoryPressure,
    memoryUsedBytes: load.memoryUsedBytes,
    zfsCacheBytes: load.zfsCacheBytes,
  });
  if (history.length > HISTORY_LENGTH) history.shift();
}

/** Returns the guest's live statistics, given the load of its node. */
export function liveStatistics(cluster: Cluster, guest: Guest, load: NodeLoad): GuestStatistics {
  const elapsed = cluster.elapsedMs();
  const uptime = guest.status === 'stopped' ? 0 : uptimeSeconds(guest.startTime, cluster.now());
  const workingSeconds = Math.min(uptime, uptimeSeconds(guest.startTime, guest.haltedSince ?? cluster.now()));
  const memory = reportedMemory(guest, cluster.node(guest.node), load.mergedFraction, elapsed);
  return {
    node: guest.node,
    startTime: guest.startTime,
    status: reportedStatus(guest),
    uptimeSeconds: uptime,
    cpu: grantedCores(guest, load, elapsed) / guest.cpus,
    memoryBytes: memory.memoryBytes,
    hostMemoryBytes: memory.hostMemoryBytes,
    counters: countersOf(guest, workingSeconds),
  };
}

/** Proxmox knows only that a VM's process exists while its QEMU does not respond. */
function reportedStatus({ status, hanging }: Guest): Guest['status'] {
  return hanging === 'qemu' ? 'running' : status;
}
