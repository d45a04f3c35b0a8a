import type { Cluster, ClusterNode, Guest, OnlineNode } from '../../../src/balancing/model/cluster.ts';

/**
 * A mutable cluster model in which a migration transfers the guest's memory and busy CPUs, and changes
 * nothing else. It shares no code with the planner, so it can serve as an oracle.
 */
export interface AdditiveCluster {
  /** Returns the guest, or undefined if it does not exist. */
  guest(vmid: number): Guest | undefined;
  /** Returns the guest's current node. */
  nodeOf(vmid: number): string | undefined;
  load(node: string): NodeLoad;
  move(vmid: number, target: string): void;
  /** Returns the current state as planner input. */
  cluster(): Cluster;
}

export interface NodeLoad {
  readonly memoryBytes: number;
  /** Busy logical CPUs. */
  readonly busyCpus: number;
}

const IDLE: NodeLoad = { memoryBytes: 0, busyCpus: 0 };

export function createAdditiveCluster(initial: Cluster): AdditiveCluster {
  const guests = new Map(initial.guests.map((guest) => [guest.vmid, guest]));
  const places = new Map(initial.guests.map(({ vmid, node }) => [vmid, node]));
  const loads = new Map(initial.nodes.filter(isOnline).map((node) => [node.name, loadOf(node)]));

  function add(node: string, guest: Guest, sign: 1 | -1): void {
    const before = loads.get(node);
    if (before === undefined) return;
    loads.set(node, {
      memoryBytes: before.memoryBytes + sign * memoryTaken(guest),
      busyCpus: before.busyCpus + sign * busyCpusTaken(guest),
    });
  }

  return {
    guest: (vmid) => guests.get(vmid),
    nodeOf: (vmid) => places.get(vmid),
    load: (node) => loads.get(node) ?? IDLE,
    move(vmid, target) {
      const guest = guests.get(vmid);
      const source = places.get(vmid);
      if (guest === undefined || source === undefined) return;
      add(source, guest, -1);
      add(target, guest, 1);
      places.set(vmid, target);
    },
    cluster: () => ({
      ...initial,
      nodes: initial.nodes.map((node) => withLoad(node, loads.get(node.name))),
      guests: initial.guests.map((guest) => ({ ...guest, node: places.get(guest.vmid) ?? guest.node })),
    }),
  };
}

/** Returns the memory that a guest occupies on its node, which a migration has to copy. */
export function memoryTaken(guest: Guest): number {
  if (guest.status === 'stopped') return 0;
  const { type, examination, memoryHostBytes, memoryBytes } = guest;
  const inHugepages =
    examination?.kind === 'Examined'
      ? examination.needs?.hugepages !== undefined
      : type === 'qemu' &&
        memoryHostBytes > 0 &&
        memoryBytes / 4 > memoryHostBytes &&
        guest.memoryMaxBytes >= memoryBytes;
  if (inHugepages) return Math.max(memoryHostBytes, memoryBytes, guest.memoryMaxBytes);
  return guest.memoryHostBytes > 0 ? guest.memoryHostBytes : guest.memoryBytes;
}

export function busyCpusTaken(guest: Guest): number {
  return guest.status === 'running' ? guest.cpuUsedShare * guest.cpuCount : 0;
}

export function isOnline(node: ClusterNode): node is OnlineNode {
  return node.availability === 'Online';
}

/** Logical CPUs of a node. */
export function cpusOf({ stats }: OnlineNode): number {
  return Math.max(1, stats.cpuThreads, stats.cpuCores);
}

function loadOf(node: OnlineNode): NodeLoad {
  return {
    memoryBytes: node.stats.memoryUsedBytes,
    busyCpus: node.stats.cpuUsedShare * cpusOf(node),
  };
}

function withLoad(node: ClusterNode, load: NodeLoad | undefined): ClusterNode {
  if (!isOnline(node) || load === undefined) return node;
  const { stats } = node;
  const before = loadOf(node);
  const moreBusy = load.busyCpus - before.busyCpus;
  const [one, five, fifteen] = stats.loadAverage;
  return {
    ...node,
    stats: {
      ...stats,
      memoryUsedBytes: load.memoryBytes,
      cpuUsedShare: Math.max(0, load.busyCpus / cpusOf(node)),
      loadAverage: [
        Math.max(0, one + moreBusy),
        Math.max(0, five + moreBusy),
        Math.max(0, fifteen + moreBusy),
      ],
    },
  };
}
