import type { NodeSpecification } from '../scenario/scenario.ts';
import type { RunningProcess } from './process.ts';

/** A node in its present state. */
export interface Node extends NodeSpecification {
  /** From 1, in the scenario's order. */
  readonly number: number;
  readonly ip: string;
  online: boolean;
  /** Whether maintenance was requested. HA's manager acts on it in its next round. */
  maintenanceMode: boolean;
  /** Its state in HA's manager. */
  haState: 'online' | 'maintenance' | 'unknown' | 'fence';
  /** When `haState` last changed. */
  haStateSince: number;
  /** What its HA agent last wrote about itself. Requested maintenance counts besides. */
  agentMode: 'active' | 'maintenance' | 'restart' | 'shutdown';
  /** How long each of its answers is delayed. */
  slowMs: number;
  /** Its pvestatd hangs. */
  statisticsFrozen: boolean;
  startFaults: readonly StartFault[];
  /** One sample a minute for the last hour, oldest first. */
  readonly history: NodeSample[];
  bootTime: number;
  /** How often it has booted since the scenario's start. */
  boots: number;
  /** From the request to shut down or reboot until it has ended. */
  powerCycle: RunningProcess | undefined;
  /** It does not come back from its next reboot. */
  failsToBoot: boolean;
  /** The release of the kernel that runs. */
  kernel: string;
  installedKernels: readonly string[];
  /** When it went offline; meaningless while it is online. */
  offlineSince: number;
  /** Over 1, 5 and 15 minutes, as of `loadTime`. */
  loadAverage: readonly [number, number, number];
  loadTime: number;
  /** The last figures that pvestatd reported to the cluster. */
  statistics: NodeStatistics | undefined;
  lastPid: number;
}

/** A fault of a node that prevents guests from starting there. */
export interface StartFault {
  /** Undefined: no guest starts. */
  readonly vmid: number | undefined;
  /** The error that a start ends with; undefined: the node has no such bridge. */
  readonly reason: string | undefined;
}

export interface NodeStatistics {
  readonly time: number;
  readonly uptimeSeconds: number;
  /** Share of all logical CPUs. */
  readonly cpu: number;
  readonly memoryUsedBytes: number;
  readonly rootUsedBytes: number;
}

/** One sample for rrddata. */
export interface NodeSample {
  readonly time: number;
  readonly loadAverage: number;
  readonly cpu: number;
  /** The share of the wanted CPU time that guests did not get. */
  readonly cpuPressure: number;
  /** As that of `NodeLoad`. */
  readonly memoryPressure: number;
  readonly memoryUsedBytes: number;
  readonly zfsCacheBytes: number;
}

export const ROOT_DISK_BYTES = 100 * 1024 ** 3;
export const ROOT_USED_BYTES = 11 * 1024 ** 3;
export const SWAP_BYTES = 8 * 1024 ** 3;

export function createNode(specification: NodeSpecification, number: number, start: number): Node {
  const { profile, newKernel } = specification;
  return {
    ...specification,
    number,
    // TEST-NET-1 and the range for benchmarks have no real hosts.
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
    startFaults: [],
    history: [],
    bootTime: start - specification.uptimeMs,
    boots: 0,
    powerCycle: undefined,
    failsToBoot: false,
    kernel: profile.kernel,
    installedKernels: newKernel === undefined ? [profile.kernel] : [profile.kernel, newKernel],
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

/** The kernel that the node's boot loader starts next: the newest one that is installed, unless it is told to keep one. */
export function nextKernel({ kernel, installedKernels, pinnedKernel }: Node): string {
  return pinnedKernel ? kernel : (newestFirst(installedKernels)[0] ?? kernel);
}

export function newestFirst(releases: readonly string[]): readonly string[] {
  return [...releases].sort((left, right) => right.localeCompare(left, 'en', { numeric: true }));
}
