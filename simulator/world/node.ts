import type { BootFault } from '../scenario/harm-document.ts';
import type { Profile } from '../scenario/profile.ts';
import type { NodeSpecification } from '../scenario/scenario.ts';
import type { RunningProcess } from './engine/process.ts';

/** A node in its present state. */
export interface Node extends NodeSpecification {
  /** The node's position in the scenario, starting at 1. */
  readonly number: number;
  readonly ip: string;
  /** The installed release, which an update changes. */
  profile: Profile;
  online: boolean;
  /** Whether maintenance was requested. HA's manager acts on it in its next round. */
  maintenanceMode: boolean;
  /** The node's state in the HA manager. */
  haState: 'online' | 'maintenance' | 'unknown' | 'fence';
  /** When `haState` last changed. */
  haStateSince: number;
  /**
   * The mode that the node's HA agent last reported. Requested maintenance is tracked separately, in
   * `maintenanceMode`.
   */
  agentMode: 'active' | 'maintenance' | 'restart' | 'shutdown';
  /** The delay added to each of the node's responses. */
  slowMs: number;
  /** Whether the node's statistics daemon (pvestatd) hangs. */
  statisticsFrozen: boolean;
  /** Whether `pve-cluster` runs without corosync, so that the node knows of no other node and no statistics. */
  isDetached: boolean;
  /** Whether the node alone has lost its quorum, or has been made a standalone host. Only its own API shows it. */
  isolation: 'inquorate' | 'separated' | undefined;
  startFaults: readonly StartFault[];
  /** One row a minute for the last hour, oldest first. A row is the mean of the minute before its time. */
  readonly history: NodeSample[];
  /** The reports since the newest row of `history`, oldest first. */
  reportsOfNextRow: readonly NodeSample[];
  /** How far the ZFS cache is below its largest size, even if memory is free. */
  zfsUnfilledBytes: number;
  bootTime: number;
  /** The number of boots since the scenario started. */
  boots: number;
  /** The shutdown or reboot in progress, if any. */
  powerCycle: RunningProcess | undefined;
  /** Whether the node stays offline after its next reboot. */
  failsToBoot: boolean;
  /** What is wrong with the node since its last boot. */
  bootFault: BootFault | undefined;
  nextBootFault: BootFault | undefined;
  /** When OSDs that a boot had left down were last started again. */
  osdsRepairedAt: number | undefined;
  /** The release of the kernel that runs. */
  kernel: string;
  installedKernels: readonly string[];
  /** The release of a kernel whose installation has failed halfway. */
  halfInstalledKernel: string | undefined;
  /** When the node last went offline. */
  offlineSince: number;
  /** The 1, 5 and 15 minute load averages, as of `loadTime`. */
  loadAverage: readonly [number, number, number];
  loadTime: number;
  /** The last statistics that pvestatd reported to the cluster. */
  statistics: NodeStatistics | undefined;
  lastPid: number;
}

/** A fault of a node that prevents guests from starting there. */
export interface StartFault {
  /** The affected guest, or undefined for all guests. */
  readonly vmid: number | undefined;
  /** Set if only the guests of one type are affected. */
  readonly type?: 'qemu' | 'lxc';
  /** The error message of the failed start. By default a VM lacks a bridge, and a container a mount. */
  readonly reason: string | undefined;
}

export interface NodeStatistics {
  readonly time: number;
  readonly uptimeSeconds: number;
  /** CPU usage, as a fraction of all logical CPUs. */
  readonly cpu: number;
  readonly memoryUsedBytes: number;
  readonly rootUsedBytes: number;
}

/** One report or row of the node's load history, which the `rrddata` endpoint serves. */
export interface NodeSample {
  readonly time: number;
  readonly loadAverage: number;
  readonly cpu: number;
  /** See `nodeCpuPressure`. */
  readonly cpuPressure: number;
  /** See `NodeLoad.memoryPressure`. */
  readonly memoryPressure: number;
  readonly memoryUsedBytes: number;
  readonly zfsCacheBytes: number;
}

export const ROOT_DISK_BYTES = 100 * 1024 ** 3;
export const ROOT_USED_BYTES = 11 * 1024 ** 3;
export const SWAP_BYTES = 8 * 1024 ** 3;

/** Returns what the node's clock shows at a true time. Both are in milliseconds since the epoch. */
export function clockOf({ clockOffsetSeconds }: Pick<Node, 'clockOffsetSeconds'>, time: number): number {
  return time + clockOffsetSeconds * 1_000;
}

export function createNode(specification: NodeSpecification, number: number, start: number): Node {
  const { profile, newKernel, zfsCacheBytes, zfsCacheAtStartBytes = zfsCacheBytes } = specification;
  return {
    ...specification,
    number,
    // The defaults are in reserved ranges (RFC 5737 and RFC 2544), so they never name a real host.
    ip:
      specification.ip ??
      (number <= 200 ? `192.0.2.${10 + number}` : `198.18.${number >> 8}.${number & 255}`),
    online: true,
    maintenanceMode: specification.maintenance,
    haState: specification.maintenance ? 'maintenance' : 'online',
    haStateSince: start,
    agentMode: 'active',
    slowMs: 0,
    statisticsFrozen: false,
    isDetached: false,
    isolation: undefined,
    startFaults: [],
    history: [],
    reportsOfNextRow: [],
    zfsUnfilledBytes: Math.max(0, zfsCacheBytes - zfsCacheAtStartBytes),
    bootTime: start - specification.uptimeMs,
    boots: 0,
    powerCycle: undefined,
    failsToBoot: false,
    bootFault: undefined,
    nextBootFault: undefined,
    osdsRepairedAt: undefined,
    kernel: profile.kernel,
    installedKernels: newKernel === undefined ? [profile.kernel] : [profile.kernel, newKernel],
    halfInstalledKernel: undefined,
    offlineSince: 0,
    loadAverage: [0, 0, 0],
    loadTime: start,
    statistics: undefined,
    lastPid: 1000 + number * 37,
  };
}

export function uptimeSeconds(since: number, now: number): number {
  return Math.max(0, Math.floor((now - since) / 1000));
}

export function nextPid(node: Node): number {
  node.lastPid += 3;
  return node.lastPid;
}

/** Returns the kernel for the next boot: the newest installed one, unless the running kernel is pinned. */
export function nextKernel({ kernel, installedKernels, pinnedKernel }: Node): string {
  return pinnedKernel ? kernel : (newestFirst(installedKernels)[0] ?? kernel);
}

export function newestFirst(releases: readonly string[]): readonly string[] {
  return [...releases].sort((left, right) => right.localeCompare(left, 'en', { numeric: true }));
}

/** Whether the node's last boot has left this storage down. */
export function lacksStorage({ bootFault }: Node, storage: string): boolean {
  return bootFault?.missingStorage === storage;
}

/** Returns the CPU flags that the running kernel offers. */
export function cpuFlagsOf({ cpuFlags, bootFault }: Node): readonly string[] {
  return cpuFlags.split(' ').filter((flag) => flag !== bootFault?.missingCpuFlag);
}
