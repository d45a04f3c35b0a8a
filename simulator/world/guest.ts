import { type Demand, demandAt, noiseAt } from '../scenario/demand.ts';
import type { GuestSpecification } from '../scenario/guests.ts';
import { type GuestUid, identityAfterWrite } from './guest-identity.ts';
import { machineOf } from './machine.ts';
import type { Node } from './node.ts';
import { createService, type Service } from './service.ts';

/** A guest in its present state. */
export interface Guest
  extends Omit<
    GuestSpecification,
    | 'name'
    | 'node'
    | 'status'
    | 'lock'
    | 'ha'
    | 'haState'
    | 'config'
    | 'pending'
    | 'disks'
    | 'template'
    | 'swappedBytes'
    | 'balloonedBytes'
  > {
  node: string;
  /** QEMU's run state for a VM. A container is only ever running or stopped. */
  status: 'running' | 'stopped' | 'paused' | 'prelaunch' | 'postmigrate' | 'io-error' | 'internal-error';
  /** The part of a VM that hangs, which its status does not show. */
  hanging: 'kernel' | 'qemu' | undefined;
  /** Since when a VM has done no work, because it hangs or is halted. */
  haltedSince: number | undefined;
  /** The node of the guest's latest process. */
  lastRanOn: string;
  lock: string | undefined;
  /** The target on which a failed handover has left a second, paused QEMU process. No list shows it. */
  staleProcessOn?: string | undefined;
  name: GuestSpecification['name'];
  disks: GuestSpecification['disks'];
  template: boolean;
  /** Whether a snapshot task is working on the guest. A lock alone may be left over. */
  isInSnapshot?: boolean;
  config: Readonly<Record<string, string | number>>;
  pending: GuestSpecification['pending'];
  /** Undefined until a node with 9.3 has written the guest's configuration. */
  identity: GuestUid | undefined;
  /** The HA service. Undefined if HA does not manage the guest. */
  service: Service | undefined;
  /**
   * Set if the guest was recovered from a dead node. `node` is the dead node, which still has the guest's
   * local disks and devices. `replicas` lists the guest's replication targets at the time of the recovery.
   */
  recoveredFrom?: { readonly node: string; readonly replicas: readonly string[] } | undefined;
  swappedBytes: number;
  balloonedBytes: number;
  /** Whether the balloon's pages take the node's memory all the same, as they do after a live migration. */
  isBalloonResident?: boolean;
  cpuDemand: Demand;
  memoryDemand: Demand;
  /** When the guest's current process started. Meaningless while the guest is stopped. */
  startTime: number;
  /** When the guest's kernel began to boot. A live migration starts a new process, but keeps this time. */
  bootTime: number;
  /**
   * When the guest's load history (RRD) starts. The history is stored per VMID, so it survives migrations.
   */
  readonly historyStartTime: number;
  /** Each change of the CPU usage that pvestatd has seen, as a fraction of the guest's own CPUs, oldest first. */
  readonly cpuHistory: Demand['points'][number][];
  /** The periods in which the guest was stopped, oldest first. The last one has no end while it still is. */
  readonly stops: { readonly from: number; until?: number }[];
  /** The periods in which a VM's process existed only for a backup, in the form of `stops`. */
  readonly prelaunches: Guest['stops'];
  pid: number;
  /**
   * A VM's machine type, such as `pc-q35-10.1+pve0`. It is set when the VM starts and does not change in a
   * migration.
   */
  machine: string;
  /** The MTUs that a running VM's cards took from the node on which it started. Set once it has migrated. */
  migratedMtus?: ReadonlyMap<string, number> | undefined;
  /** The last statistics that pvestatd reported to the cluster. */
  statistics: GuestStatistics | undefined;
}

export interface GuestStatistics {
  readonly node: string;
  /**
   * When the guest's process started. This detects a new process, whose CPU usage is unknown until it has
   * been sampled twice.
   */
  readonly startTime: number;
  readonly status: Guest['status'];
  readonly uptimeSeconds: number;
  /** CPU usage, as a fraction of the guest's own CPUs. */
  readonly cpu: number;
  /** PVE's `mem`: the guest's own view, or the host's view of a VM without a balloon device. */
  readonly memoryBytes: number;
  /** The host's view of a VM. On Proxmox VE 9 it is `memhost`, which leaves out what KSM has merged. */
  readonly hostMemoryBytes: number;
  readonly counters: Counters;
}

/** The network and disk traffic since the guest's process started, in bytes. */
export interface Counters {
  readonly netin: number;
  readonly netout: number;
  readonly diskread: number;
  readonly diskwrite: number;
}

export function createGuest(specification: GuestSpecification, node: Node, start: number): Guest {
  const { ha, haState, ...traits } = specification;
  return {
    ...traits,
    hanging: undefined,
    haltedSince: specification.status === 'paused' ? start : undefined,
    lastRanOn: specification.node,
    identity: identityAfterWrite(specification, node, start - specification.uptimeMs),
    service: ha && createService(ha, haState, specification.node),
    startTime: start - specification.uptimeMs,
    bootTime: start - specification.uptimeMs,
    historyStartTime: start - specification.uptimeMs,
    stops: specification.status === 'stopped' ? [{ from: Number.NEGATIVE_INFINITY }] : [],
    prelaunches: [],
    cpuHistory: [],
    pid: 2000 + (specification.vmid % 1_000_000),
    machine: machineOf(specification.config, node),
    statistics: undefined,
  };
}

/** Whether a VM's QEMU answers no command, because it hangs or is writing a snapshot. */
export function isQemuSilent({ type, hanging, isInSnapshot }: Guest): boolean {
  return type === 'qemu' && (hanging === 'qemu' || isInSnapshot === true);
}

/** Returns the guest's CPU demand in cores, before any contention. */
export function demandedCores(guest: Guest, elapsedMs: number): number {
  if (guest.status !== 'running') return 0;
  return Math.min(guest.cpus, demandAt(guest.cpuDemand, elapsedMs) * noiseAt(guest.cpuNoise, elapsedMs));
}

/** The memory use that the guest itself sees. A paused guest keeps its memory. */
export function guestMemoryBytes(guest: Guest, elapsedMs: number): number {
  if (guest.status === 'stopped' || guest.status === 'prelaunch') return 0;
  return Math.round(Math.min(balloonSizeBytes(guest), demandAt(guest.memoryDemand, elapsedMs)));
}

/** Returns the memory that its balloon leaves to a guest. */
export function balloonSizeBytes({ memoryBytes, balloonedBytes }: Guest): number {
  return Math.max(0, memoryBytes - balloonedBytes);
}

/** What a live migration changes. It copies swapped pages, and the target's huge pages fill the balloon's gaps. */
export const MEMORY_ON_ARRIVAL = { swappedBytes: 0, isBalloonResident: true } as const;

// QEMU's memory overhead: a fixed amount, plus page tables and caches that grow with the guest.
const QEMU_OVERHEAD_BYTES = 64 * 1024 ** 2;
const QEMU_OVERHEAD_FRACTION = 0.01;

/** How much memory the guest takes from its node. For a VM this includes QEMU's own memory. */
export function hostMemoryBytes(guest: Guest, elapsedMs: number): number {
  const memory = guestMemoryBytes(guest, elapsedMs);
  if (guest.type === 'lxc' || guest.status === 'stopped') return memory;
  if (guest.status === 'prelaunch') {
    // PCI passthrough pins all memory before the VM runs.
    const isPinned = Object.keys(guest.config).some((key) => key.startsWith('hostpci'));
    return QEMU_OVERHEAD_BYTES + (isPinned ? guest.memoryBytes : 0);
  }
  // A Windows VM occupies all its memory, because Windows zeroes it at boot. The host can reclaim the unused
  // part only if ballooning is configured.
  const keptBytes = Number(guest.config.balloon ?? 0) * 1024 ** 2 || guest.memoryBytes;
  const touched = String(guest.config.ostype).startsWith('w') ? Math.max(memory, keptBytes) : memory;
  const unswapped = Math.max(0, Math.min(touched, balloonSizeBytes(guest)) - guest.swappedBytes);
  const resident = unswapped + (guest.isBalloonResident ? guest.balloonedBytes : 0);
  return Math.round(resident + QEMU_OVERHEAD_BYTES + QEMU_OVERHEAD_FRACTION * guest.memoryBytes);
}

export function countersOf(guest: Guest, uptime: number): Counters {
  const bytesPerSecond = 1000 + (guest.vmid % 97) * 13;
  return {
    netin: uptime * bytesPerSecond,
    netout: uptime * (bytesPerSecond >> 1),
    diskread: uptime * bytesPerSecond * 2,
    diskwrite: uptime * bytesPerSecond,
  };
}

/** Returns the guest's HA service ID, such as `vm:100` or `ct:200`. */
export function serviceId({ type, vmid }: Pick<Guest, 'type' | 'vmid'>): string {
  return `${type === 'qemu' ? 'vm' : 'ct'}:${vmid}`;
}

/** Returns the path below /etc/pve that the guest's configuration has while the guest is on `node`. */
export function configFileOf({ type, vmid }: Pick<Guest, 'type' | 'vmid'>, node: string): string {
  return `nodes/${node}/${type === 'qemu' ? 'qemu-server' : 'lxc'}/${vmid}.conf`;
}

/** Returns a VM's CPU type, or undefined for a container. On ARM the default is `host`. */
export function cpuTypeOf(guest: Guest, { architecture }: Pick<Node, 'architecture'>): string | undefined {
  if (guest.type === 'lxc') return undefined;
  return String(guest.config.cpu ?? (architecture === 'aarch64' ? 'host' : 'x86-64-v2-AES'))
    .replace(/^cputype=/, '')
    .split(',')[0];
}

/** Returns `VM` or `CT`, as used in Proxmox's messages. */
export function kindOf(guest: Guest): 'VM' | 'CT' {
  return guest.type === 'qemu' ? 'VM' : 'CT';
}
