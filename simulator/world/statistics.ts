import { sumBy } from '../../src/lib/collections.ts';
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
import { type Node, type NodeSample, ROOT_USED_BYTES, uptimeSeconds } from './node.ts';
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

const MINUTE_MS = 60_000;
const HISTORY_LENGTH = 61;

/**
 * Adds a report to the node's history. The first report of each minute completes a row, which is the mean of the
 * reports since the previous row. The simulation's first report is a row by itself.
 */
function recordHistory(cluster: Cluster, node: Node, load: NodeLoad): void {
  const now = cluster.now();
  const rowTime = Math.floor(now / MINUTE_MS) * MINUTE_MS;
  // Reports from before an outage belong to no row.
  const earlier = node.reportsOfNextRow.filter(({ time }) => time >= rowTime - MINUTE_MS);
  const reports = [
    ...earlier,
    {
      time: now,
      loadAverage: node.loadAverage[0],
      cpu: load.cpu,
      cpuPressure: nodeCpuPressure(cluster, node),
      memoryPressure: load.memoryPressure,
      memoryUsedBytes: load.memoryUsedBytes,
      zfsCacheBytes: load.zfsCacheBytes,
    },
  ];
  const previousTime = earlier.at(-1)?.time ?? node.history.at(-1)?.time;
  const isComplete =
    previousTime === undefined || (previousTime < rowTime && previousTime >= rowTime - MINUTE_MS);
  node.reportsOfNextRow = isComplete ? [] : reports;
  if (isComplete) node.history.push(meanOf(reports, rowTime));
  if (node.history.length > HISTORY_LENGTH) node.history.shift();
}

function meanOf(reports: readonly NodeSample[], time: number): NodeSample {
  const mean = (figure: keyof NodeSample) => sumBy(reports, (report) => report[figure]) / reports.length;
  return {
    time,
    loadAverage: mean('loadAverage'),
    cpu: mean('cpu'),
    cpuPressure: mean('cpuPressure'),
    memoryPressure: mean('memoryPressure'),
    memoryUsedBytes: mean('memoryUsedBytes'),
    zfsCacheBytes: mean('zfsCacheBytes'),
  };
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
