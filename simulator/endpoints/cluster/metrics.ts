import type { Guest } from '../../world/guest.ts';
import { clockOf, type Node, ROOT_DISK_BYTES, SWAP_BYTES } from '../../world/node.ts';
import { diskBytes, usedDiskBytes } from '../common/guest-entry.ts';
import { FLAG, TEXT } from '../common/parameters.ts';
import { AUDIT, type Call, get, type Route } from '../common/route.ts';

interface Metric {
  readonly id: string;
  readonly metric: string;
  readonly value: number;
  readonly timestamp: number;
  readonly type: 'gauge' | 'counter' | 'derive';
}

/**
 * GET /cluster/metrics/export: the latest metrics of every online node (docs/development/proxmox-api.md
 * §4.10). The simulator keeps no older metrics, so `history` has no effect.
 */
function exportMetrics(call: Call) {
  const { cluster, parameters } = call;
  const wanted = parameters.text('node-list')?.split(',');
  const since = parameters.number('start-time') ?? 0;
  const nodes = [...cluster.nodes.values()].filter(
    (node) =>
      node.online &&
      (wanted === undefined || wanted.includes(node.name)) &&
      (!parameters.flag('local-only') || node === call.localNode),
  );
  const metrics = nodes.flatMap((node) => [
    ...nodeMetrics(node),
    ...[...cluster.guestsOn(node.name)].flatMap((guest) => guestMetrics(guest, node)),
    ...cluster.storagesOn(node.name).flatMap(({ name, usedBytes, sizeBytes }) =>
      gauges(`storage/${node.name}/${name}`, timeOf(node), {
        disk_used: usedBytes,
        disk_total: sizeBytes,
      }),
    ),
  ]);
  return { data: metrics.filter((metric) => metric.timestamp >= since) };
}

function timeOf(node: Node): number {
  return Math.floor(clockOf(node, node.statistics?.time ?? 0) / 1000);
}

function nodeMetrics(node: Node): Metric[] {
  const { statistics } = node;
  if (!statistics) return [];
  const [one, five, fifteen] = node.loadAverage;
  return gauges(`node/${node.name}`, timeOf(node), {
    uptime: statistics.uptimeSeconds,
    cpu_current: statistics.cpu,
    cpu_iowait: 0.001,
    cpu_max: node.cpus,
    cpu_avg1: one,
    cpu_avg5: five,
    cpu_avg15: fifteen,
    mem_total: node.memoryBytes,
    mem_used: statistics.memoryUsedBytes,
    swap_total: SWAP_BYTES,
    swap_used: 0,
    disk_total: ROOT_DISK_BYTES,
    disk_used: statistics.rootUsedBytes,
  });
}

function guestMetrics(guest: Guest, node: Node): Metric[] {
  const { statistics } = guest;
  if (!statistics || statistics.node !== node.name) return [];
  const id = `${guest.type}/${guest.vmid}`;
  const { netin, netout, diskread, diskwrite } = statistics.counters;
  const counters = { net_in: netin, net_out: netout, disk_read: diskread, disk_write: diskwrite };
  return [
    ...gauges(id, timeOf(node), {
      uptime: statistics.uptimeSeconds,
      cpu_current: statistics.cpu,
      cpu_max: guest.cpus,
      mem_total: guest.memoryBytes,
      mem_used: statistics.memoryBytes,
      disk_total: diskBytes(guest),
      disk_used: usedDiskBytes(guest),
    }),
    ...Object.entries(counters).map(
      ([metric, value]): Metric => ({ id, metric, value, timestamp: timeOf(node), type: 'derive' }),
    ),
  ];
}

function gauges(id: string, timestamp: number, values: Readonly<Record<string, number>>): Metric[] {
  return Object.entries(values).map(([metric, value]) => ({ id, metric, value, timestamp, type: 'gauge' }));
}

export const metricRoutes: readonly Route[] = [
  get('/cluster/metrics/export', exportMetrics, {
    parameters: {
      history: FLAG,
      'local-only': FLAG,
      'node-list': TEXT,
      'start-time': { type: 'integer', optional: true },
    },
    permission: AUDIT,
  }),
];
