import { sumBy } from '../../../src/lib/collections.ts';
import { demandAt } from '../../scenario/demand.ts';
import type { Guest } from '../../world/guest.ts';
import { reportedMemory } from '../../world/guest-memory.ts';
import { nodeLoad, swapOf } from '../../world/load.ts';
import { type Node, ROOT_DISK_BYTES, ROOT_USED_BYTES } from '../../world/node.ts';
import { diskBytes, usedDiskBytes } from '../common/guest-entry.ts';
import { hasStatistics } from '../common/node-entry.ts';
import { AUDIT_GUEST, AUDIT_NODE, type Call, get, type Route } from '../common/route.ts';
import { GUEST_TYPES, type GuestType, pressuresOf } from '../guests/guests.ts';

const MINUTE = 60;
const HOUR = 60 * MINUTE;

/**
 * The step in seconds and the row count of each timeframe (docs/development/proxmox-api.md §4.9). PVE 9 has a
 * finer resolution than 8.4.
 */
const FRAMES_9: Readonly<Record<string, readonly [number, number]>> = {
  hour: [MINUTE, 60],
  day: [MINUTE, 24 * 60],
  week: [30 * MINUTE, 7 * 48],
  month: [30 * MINUTE, 30 * 48],
  year: [6 * HOUR, 365 * 4],
  decade: [7 * 24 * HOUR, 570],
};
const FRAMES_8: Readonly<Record<string, readonly [number, number]>> = {
  hour: [MINUTE, 60],
  day: [30 * MINUTE, 48],
  week: [3 * HOUR, 56],
  month: [12 * HOUR, 60],
  year: [7 * 24 * HOUR, 52],
  decade: [7 * 24 * HOUR, 570],
};

function frameOf(call: Call): readonly [number, number] {
  const frames = call.profile.features.has('pressure') ? FRAMES_9 : FRAMES_8;
  return frames[call.parameters.text('timeframe') ?? 'hour'] ?? [MINUTE, 60];
}

/** Returns the timestamps of the RRD rows, oldest first. The newest row is at most one step old. */
function times(call: Call): number[] {
  const [step, rows] = frameOf(call);
  const newest = Math.floor(call.cluster.now() / 1000 / step) * step;
  return Array.from({ length: rows }, (_, index) => newest - (rows - 1 - index) * step);
}

/**
 * Returns a node's load history as RRD rows. A row without data contains only `time`. Rows between the node's boot and
 * the start of the simulation repeat the first row.
 */
function nodeRows(call: Call) {
  const node = call.cluster.nodes.get(call.parameters.text('node') ?? '');
  const swap = node && swapOf(call.cluster, node);
  const first = node?.history[0];
  const samples = new Map(node?.history.map((sample) => [sample.time, sample]));
  return times(call).map((time) => {
    const earlier = first && time * 1000 < first.time && time * 1000 >= node.bootTime ? first : undefined;
    const sample = samples.get(time * 1000) ?? earlier;
    if (!node || !sample) return { time };
    const { pressurecpufull: _, ...pressures } = pressuresOf(sample.cpuPressure, sample.memoryPressure);
    return {
      time,
      loadavg: sample.loadAverage,
      maxcpu: node.cpus,
      cpu: sample.cpu,
      iowait: ioWaitOf(node, sample.cpu),
      memtotal: node.memoryBytes,
      memused: sample.memoryUsedBytes,
      swaptotal: swap?.total,
      swapused: swap?.used,
      roottotal: ROOT_DISK_BYTES,
      rootused: ROOT_USED_BYTES,
      netin: 120_000,
      netout: 90_000,
      ...(call.profile.features.has('pressure')
        ? {
            memavailable: node.memoryBytes - sample.memoryUsedBytes,
            arcsize: sample.zfsCacheBytes,
            ...pressures,
          }
        : {}),
    };
  });
}

/** Tasks that wait for a disk show as I/O wait only while a CPU is otherwise idle. */
function ioWaitOf({ swappingBytes, tasksInIoWait, cpus }: Node, cpuUsage: number): number {
  return swappingBytes > 0 ? 0.3 : Math.max(0.001, Math.min(1 - cpuUsage, tasksInIoWait / cpus));
}

/**
 * Returns a guest's load history as RRD rows, with the CPU time that it got, and its memory demand. Rows from
 * before the guest's first start contain only `time`. If the guest was stopped for most of a row's period, the row has
 * its size, but no usage. `cf=MAX` changes only `mem`.
 */
function guestRows(call: Call, type: GuestType) {
  const { cluster } = call;
  const guest = cluster.guests.get(call.parameters.number('vmid') ?? 0);
  if (guest?.type !== type || !hasStatistics(cluster, cluster.node(guest.node)))
    return times(call).map((time) => ({ time }));
  const [step] = frameOf(call);
  const since = Math.floor(guest.historyStartTime / 1000);
  const runningRow = rowsOf(call, { ...guest, status: 'running' });
  const pausedRow = rowsOf(call, { ...guest, status: 'prelaunch' });
  const wantsPeaks = call.parameters.text('cf') === 'MAX';
  return times(call).map((time) => {
    if (time < since) return { time };
    const secondsOf = (periods: Guest['stops']) =>
      sumBy(periods, ({ from, until = Number.POSITIVE_INFINITY }) =>
        Math.max(0, Math.min(time, until / 1000) - Math.max(time - step, from / 1000)),
      );
    const stoppedSeconds = secondsOf(guest.stops);
    if (stoppedSeconds > step / 2)
      return { time, maxcpu: guest.cpus, maxmem: guest.memoryBytes, maxdisk: diskBytes(guest), disk: 0 };
    const hasRun = Math.round(stoppedSeconds + secondsOf(guest.prelaunches)) < step;
    if (!hasRun) return { ...pausedRow(time), ...PAUSED_USAGE };
    const last = runningRow(time);
    if (!wantsPeaks) return last;
    const peaks = memoryChanges(call, guest, time - step, time).map((seconds) => runningRow(seconds).mem);
    return { ...last, mem: Math.max(last.mem, ...peaks) };
  });
}

/** Returns the times in a period at which a guest's memory demand takes a new value, all in epoch seconds. */
function memoryChanges({ cluster }: Call, guest: Guest, from: number, until: number): readonly number[] {
  return guest.memoryDemand.points
    .map(({ atMs }) => Math.ceil((cluster.now() - cluster.elapsedMs() + atMs) / 1000))
    .filter((seconds) => from < seconds && seconds <= until);
}

/** A backup's reads do not pass through the VM's devices, so they are not counted. */
const PAUSED_USAGE = { cpu: 0, netin: 0, netout: 0, diskread: 0, diskwrite: 0 };

/** Returns a function that makes a guest's row for a time in epoch seconds. A day has 1,440 rows, which share most fields. */
function rowsOf({ cluster, profile }: Call, guest: Guest) {
  const node = cluster.node(guest.node);
  const { mergedFraction } = nodeLoad(cluster, node);
  const startTime = cluster.now() - cluster.elapsedMs();
  const hasPressure = profile.features.has('pressure');
  const usage = { shape: 'steps', points: guest.cpuHistory } as const;
  const constant = {
    maxcpu: guest.cpus,
    maxmem: guest.memoryBytes,
    maxdisk: diskBytes(guest),
    disk: usedDiskBytes(guest),
    netin: 38_000,
    netout: 90_000,
    diskread: 10_000,
    diskwrite: 88_000,
    ...(hasPressure ? pressuresOf(0, 0) : {}),
  };
  return (time: number) => {
    const elapsedMs = Math.max(0, time * 1000 - startTime);
    const memory = reportedMemory(guest, node, mergedFraction, elapsedMs);
    return {
      ...constant,
      time,
      cpu: demandAt(usage, elapsedMs),
      mem: memory.memoryBytes,
      ...(hasPressure && guest.type === 'qemu' ? { memhost: memory.hostMemoryBytes } : {}),
    };
  };
}

const CF = { type: 'string', values: ['AVERAGE', 'MAX'], optional: true } as const;
const FRAMES = ['hour', 'day', 'week', 'month', 'year'];

export const rrdRoutes: readonly Route[] = [
  get('/nodes/{node}/rrddata', nodeRows, {
    parameters: { timeframe: { type: 'string', values: [...FRAMES, 'decade'] }, cf: CF },
    permission: AUDIT_NODE,
    forwarded: false,
  }),
  ...GUEST_TYPES.map((type) =>
    get(`/nodes/{node}/${type}/{vmid}/rrddata`, (call) => guestRows(call, type), {
      parameters: { timeframe: { type: 'string', values: FRAMES }, cf: CF },
      permission: AUDIT_GUEST,
      forwarded: false,
    }),
  ),
];
