import { currentLoad, currentNodeLoad } from '../../src/balancing/load/load.ts';
import { splitLoads } from '../../src/balancing/load/load-history.ts';
import { type Cluster, type Load, onlineNodes } from '../../src/balancing/model/cluster.ts';
import type { ObservedLoads } from '../../src/proxmox/loads/load-store.ts';
import type { LoadProfile } from './load-profile.ts';

const MINUTE_MS = 60_000;
const START_TIME = Date.UTC(2026, 0, 5);

/** Returns the time at which a minute of the load profile ends, in milliseconds since the epoch. */
export function timeOf(minute: number): number {
  return START_TIME + (minute + 1) * MINUTE_MS;
}

export type ReplayedCluster = ReturnType<typeof createReplayedCluster>;

/** Computes what Proxmox would report while the loads follow a load profile and guests migrate instantly. */
export function createReplayedCluster({ start, factorsOf }: LoadProfile) {
  const online = onlineNodes(start);
  const running = start.guests.map((guest) => ({ ...guest, load: currentLoad(guest) }));
  const ownLoads = splitLoads(new Map(online.map((node) => [node.name, currentNodeLoad(node)])), running);
  const places = new Map(running.map(({ vmid, node }) => [vmid, node]));
  const cache = new Map<number, ObservedLoads>();
  const migrationMinutes = new Map<number, number>();

  /** The guests of a saturated node share its CPUs, so their reported use is below their demand. */
  function computeLoads(minute: number): ObservedLoads {
    const sums = new Map(online.map(({ name }) => [name, { ...NO_LOAD, ...ownLoads.get(name) }]));
    const guests = running.map(({ vmid, cpuCount, load: first }, position) => {
      const { cpu, memory } = factorsOf(position, minute);
      const node = places.get(vmid) ?? '';
      const busyCpus = Math.min(cpuCount, first.busyCpus * cpu);
      const load = { busyCpus, memoryBytes: Math.round(first.memoryBytes * memory) };
      const sum = sums.get(node) ?? { ...NO_LOAD };
      sum.busyCpus += load.busyCpus;
      sum.memoryBytes += load.memoryBytes;
      return { vmid, node, load, settling: false };
    });
    const nodes = online.map(({ name, uptimeSeconds, stats: { cpuThreads: cpus, memoryTotalBytes } }) => {
      const { busyCpus, memoryBytes } = sums.get(name) ?? NO_LOAD;
      if (busyCpus > cpus) {
        for (const { node, load } of guests) if (node === name) load.busyCpus *= cpus / busyCpus;
      }
      const load = {
        busyCpus: Math.max(0, Math.min(cpus, busyCpus)),
        memoryBytes: Math.min(memoryTotalBytes, memoryBytes),
      };
      return [name, { load, cpus, uptimeSeconds }] as const;
    });
    return { nodes: new Map(nodes), guests };
  }

  function loadsAt(minute: number): ObservedLoads {
    const loads = cache.get(minute) ?? computeLoads(minute);
    cache.set(minute, loads).delete(minute - 60);
    return loads;
  }

  function clusterAt(minute: number): Cluster {
    const loads = loadsAt(minute);
    const guests = start.guests.map((guest, position) => {
      const { node = '', load = NO_LOAD } = loads.guests[position] ?? {};
      const migrated = migrationMinutes.get(guest.vmid);
      return {
        ...guest,
        node,
        cpuUsedShare: load.busyCpus / guest.cpuCount,
        memoryBytes: load.memoryBytes,
        memoryHostBytes: load.memoryBytes,
        uptimeSeconds: migrated === undefined ? guest.uptimeSeconds : (minute - migrated) * 60,
      };
    });
    const nodes = online.map((node) => {
      const { busyCpus, memoryBytes } = loads.nodes.get(node.name)?.load ?? NO_LOAD;
      const stats = {
        ...node.stats,
        memoryUsedBytes: memoryBytes,
        memoryFreeBytes: node.stats.memoryTotalBytes - memoryBytes,
        cpuUsedShare: busyCpus / node.stats.cpuThreads,
        loadAverage: [busyCpus, busyCpus, busyCpus] as const,
      };
      return { ...node, stats };
    });
    return { ...start, guests, nodes };
  }

  /** Returns the rows of `rrddata` as Proxmox VE 9 has them: an hour for a node, or a day for a guest. */
  function historyAt(now: number, node: string, vmid: number | undefined): readonly object[] {
    const length = Math.min(now + 1, vmid === undefined ? 60 : 1_440);
    const position = start.guests.findIndex((guest) => guest.vmid === vmid);
    const guest = start.guests[position];
    return Array.from({ length }, (_, row) => {
      const minute = now - length + 1 + row;
      const time = timeOf(minute) / 1_000;
      if (guest) return { time, cpu: Math.min(1, guest.cpuUsedShare * factorsOf(position, minute).cpu) };
      const { load = NO_LOAD, cpus = 1 } = loadsAt(minute).nodes.get(node) ?? {};
      return { time, cpu: load.busyCpus / cpus, memused: load.memoryBytes };
    });
  }

  function migrate(vmid: number, target: string, minute: number): void {
    cache.clear();
    places.set(vmid, target);
    migrationMinutes.set(vmid, minute);
  }

  return { loadsAt, clusterAt, historyAt, migrate };
}

const NO_LOAD: Load = { busyCpus: 0, memoryBytes: 0 };
