import { backlogThreads, shareCores } from '../../simulator/world/cpu-sharing.ts';
import { currentLoad, currentNodeLoad } from '../../src/balancing/load/load.ts';
import { splitLoads } from '../../src/balancing/load/load-history.ts';
import { type Cluster, type Load, type OnlineNode, onlineNodes } from '../../src/balancing/model/cluster.ts';
import { sumBy } from '../../src/lib/collections.ts';
import type { ObservedLoads } from '../../src/proxmox/loads/load-store.ts';
import { absentNode } from '../../test/support/balancing/cluster-model.ts';
import { type LoadProfile, STEP_MINUTES } from './load-profile.ts';

const MINUTE_MS = 60_000;
/** The ceiling of a guest whose node is not saturated. */
const UNCUT = Number.POSITIVE_INFINITY;
const START_TIME = Date.UTC(2026, 0, 5);

/** Returns the time at which a minute of the load profile ends, in milliseconds since the epoch. */
export function timeOf(minute: number): number {
  return START_TIME + (minute + 1) * MINUTE_MS;
}

export interface Demand {
  readonly nodes: readonly { readonly node: OnlineNode; readonly load: Load }[];
  readonly guests: readonly { readonly vmid: number; readonly node: string; readonly load: Load }[];
}

export type ReplayedCluster = ReturnType<typeof createReplayedCluster>;

/** Computes what Proxmox would report while the loads follow a load profile and guests migrate instantly. */
export function createReplayedCluster({ start, factorsOf, lifetimes, reboots = [] }: LoadProfile) {
  const online = onlineNodes(start);
  const all = start.guests.map((guest, position) => {
    const { firstStep = 0, endStep = Number.POSITIVE_INFINITY } = lifetimes?.[position] ?? {};
    const [firstMinute, endMinute] = [firstStep * STEP_MINUTES, endStep * STEP_MINUTES];
    return { guest, position, firstMinute, endMinute, load: currentLoad(guest) };
  });
  const byVmid = new Map(all.map((each) => [each.guest.vmid, each]));
  const ownLoads = splitLoads(
    new Map(online.map((node) => [node.name, currentNodeLoad(node)])),
    all.map(({ guest, load }) => ({ ...guest, load })),
  );
  const places = new Map(start.guests.map(({ vmid, node }) => [vmid, node]));
  const startMinutes = new Map(
    all.flatMap((each) => (each.firstMinute > 0 ? [[each.guest.vmid, each.firstMinute]] : [])),
  );
  const migrated = new Set<number>();
  const cache = new Map<number, ObservedLoads>();

  /** Returns the seconds since the node's last reboot, which are negative while it is offline. */
  function uptimeAt(minute: number, { name, uptimeSeconds }: OnlineNode): number {
    const last = reboots.findLast(({ node, step }) => node === name && (step + 1) * STEP_MINUTES <= minute);
    return last ? (minute + 0.5 - (last.step + 1 + last.steps) * STEP_MINUTES) * 60 : uptimeSeconds;
  }

  /** Returns what the guests and the online nodes would use if every node were large enough. */
  function demandAt(minute: number): Demand {
    const sums = new Map(online.map(({ name }) => [name, { ...NO_LOAD, ...ownLoads.get(name) }]));
    const guests = all
      .filter(({ firstMinute, endMinute }) => firstMinute <= minute && minute < endMinute)
      .map(({ guest: { vmid, cpuCount }, position, load: first }) => {
        const { cpu, memory } = factorsOf(position, minute);
        const node = places.get(vmid) ?? '';
        const busyCpus = Math.min(cpuCount, first.busyCpus * cpu);
        const load = { busyCpus, memoryBytes: Math.round(first.memoryBytes * memory) };
        const sum = sums.get(node) ?? { ...NO_LOAD };
        sum.busyCpus += load.busyCpus;
        sum.memoryBytes += load.memoryBytes;
        return { vmid, node, load };
      });
    const nodes = online
      .filter((node) => uptimeAt(minute, node) >= 0)
      .map((node) => ({ node, load: sums.get(node.name) ?? NO_LOAD }));
    return { nodes, guests };
  }

  /** Returns the most cores that each guest of a saturated node gets, by VMID. */
  function ceilingsOf({ nodes, guests }: Demand): ReadonlyMap<number, number> {
    const saturated = nodes.filter(({ node, load }) => load.busyCpus > node.stats.cpuThreads);
    return new Map(
      saturated.flatMap(({ node: { name, stats } }) => {
        const wants = guests
          .filter(({ node }) => node === name)
          .map(({ vmid, load }) => ({
            vmid,
            type: byVmid.get(vmid)?.guest.type ?? 'qemu',
            wantedCores: load.busyCpus,
          }));
        const ceilings = shareCores(stats.cpuThreads, ownLoads.get(name)?.busyCpus ?? 0, wants);
        return wants.map(({ vmid, type }) => [vmid, ceilings[type]] as const);
      }),
    );
  }

  /** The ceilings of each past minute, under the placement of that time. */
  const pastCeilings: ReadonlyMap<number, number>[] = [];

  function recordCeilingsUntil(minute: number): void {
    while (pastCeilings.length <= minute) pastCeilings.push(ceilingsOf(demandAt(pastCeilings.length)));
  }

  /** Returns each node's runnable threads, by name. A guest that gets too little counts with all its vCPUs. */
  function loadAveragesAt(minute: number): ReadonlyMap<string, number> {
    const demand = demandAt(minute);
    const ceilings = ceilingsOf(demand);
    const backlogOn = (name: string) =>
      sumBy(
        demand.guests.filter(({ node }) => node === name),
        ({ vmid, load }) =>
          backlogThreads(byVmid.get(vmid)?.guest.cpuCount ?? 0, load.busyCpus, ceilings.get(vmid) ?? UNCUT),
      );
    return new Map(
      demand.nodes.map(({ node, load }) => [node.name, Math.max(0, load.busyCpus) + backlogOn(node.name)]),
    );
  }

  /** A saturated node cuts its busiest guests, so their reported use is below their demand. */
  function computeLoads(minute: number): ObservedLoads {
    const demand = demandAt(minute);
    const ceilings = ceilingsOf(demand);
    const guests = demand.guests.map(({ vmid, node, load }) => ({
      vmid,
      node,
      load: { ...load, busyCpus: Math.min(load.busyCpus, ceilings.get(vmid) ?? UNCUT) },
      settling: false,
      uptimeSeconds: Number.POSITIVE_INFINITY,
    }));
    const nodes = demand.nodes.map(({ node, load: { busyCpus, memoryBytes } }) => {
      const { cpuThreads: cpus, memoryTotalBytes } = node.stats;
      const load = {
        busyCpus: Math.max(0, Math.min(cpus, busyCpus)),
        memoryBytes: Math.min(memoryTotalBytes, memoryBytes),
      };
      return [node.name, { load, cpus, uptimeSeconds: uptimeAt(minute, node) }] as const;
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
    const guests = loads.guests.flatMap(({ vmid, node, load }) => {
      const guest = byVmid.get(vmid)?.guest;
      if (guest === undefined) return [];
      const started = startMinutes.get(vmid);
      return {
        ...guest,
        node,
        cpuUsedShare: load.busyCpus / guest.cpuCount,
        memoryBytes: load.memoryBytes,
        memoryHostBytes: load.memoryBytes,
        uptimeSeconds: started === undefined ? guest.uptimeSeconds : (minute - started) * 60,
        ...(migrated.has(vmid) && { arrivedLive: true as const }),
      };
    });
    const loadAverages = loadAveragesAt(minute);
    const nodes = online.map((node) => {
      const observed = loads.nodes.get(node.name);
      if (observed === undefined) return absentNode(node.name, 'Offline');
      const { busyCpus, memoryBytes } = observed.load;
      const threads = loadAverages.get(node.name) ?? 0;
      const stats = {
        ...node.stats,
        memoryUsedBytes: memoryBytes,
        cpuUsedShare: busyCpus / node.stats.cpuThreads,
        loadAverage: [threads, threads, threads] as const,
      };
      return { ...node, uptimeSeconds: observed.uptimeSeconds, stats };
    });
    return { ...start, guests, nodes };
  }

  /** Returns the rows of `rrddata` as Proxmox VE 9 has them: an hour for a node, or a day for a guest. */
  function historyAt(now: number, node: string, vmid: number | undefined): readonly object[] {
    const known = vmid === undefined ? undefined : byVmid.get(vmid);
    const length = Math.min(now + 1 - (known?.firstMinute ?? 0), known ? 1_440 : 60);
    recordCeilingsUntil(now);
    return Array.from({ length }, (_, row) => {
      const minute = now - length + 1 + row;
      const time = timeOf(minute) / 1_000;
      if (known) {
        const { guest, position } = known;
        const ceilingShare = (pastCeilings[minute]?.get(guest.vmid) ?? UNCUT) / guest.cpuCount;
        return { time, cpu: Math.min(1, ceilingShare, guest.cpuUsedShare * factorsOf(position, minute).cpu) };
      }
      const { load = NO_LOAD, cpus = 1 } = loadsAt(minute).nodes.get(node) ?? {};
      return { time, cpu: load.busyCpus / cpus, memused: load.memoryBytes };
    });
  }

  /** The last migration's task. `historyAt` counts each guest on its present node, which is true only since then. */
  let tasks: readonly object[] = [];

  function migrate(vmid: number, target: string, minute: number): void {
    const time = timeOf(minute) / 1_000;
    const node = places.get(vmid) ?? target;
    tasks = [
      {
        upid: 'UPID',
        node,
        type: 'qmigrate',
        id: String(vmid),
        starttime: time,
        endtime: time,
        status: 'OK',
      },
    ];
    recordCeilingsUntil(minute);
    cache.clear();
    places.set(vmid, target);
    startMinutes.set(vmid, minute);
    migrated.add(vmid);
  }

  /** Empties a node as an admin would: the largest guest first, each to where memory ends up lowest. */
  function evacuate(name: string, minute: number): void {
    const leaving = demandAt(minute)
      .guests.filter(({ node }) => node === name)
      .sort((left, right) => right.load.memoryBytes - left.load.memoryBytes);
    for (const guest of leaving) {
      const usedShare = ({ node, load }: Demand['nodes'][number]) =>
        (load.memoryBytes + guest.load.memoryBytes) / node.stats.memoryTotalBytes;
      const [target] = demandAt(minute)
        .nodes.filter(({ node }) => node.name !== name)
        .sort((left, right) => usedShare(left) - usedShare(right));
      if (target) migrate(guest.vmid, target.node.name, minute);
    }
  }

  return { demandAt, loadsAt, clusterAt, historyAt, tasks: () => tasks, migrate, evacuate };
}

const NO_LOAD: Load = { busyCpus: 0, memoryBytes: 0 };
