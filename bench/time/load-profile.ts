import type { Cluster } from '../../src/balancing/model/cluster.ts';
import { findFamily } from '../planner/families.ts';
import { generateCase } from '../planner/generator.ts';

/** The time between a balancer's decisions, which equals the default `interval`. */
export const STEP_MINUTES = 5;
export const HOUR_STEPS = 60 / STEP_MINUTES;

/** A guest's load in one minute, as factors of its initial load. */
export interface LoadFactors {
  readonly cpu: number;
  readonly memory: number;
}

/** A cluster whose load changes. The same seed always gives the same profile. */
export interface LoadProfile {
  readonly start: Cluster;
  /** The number of steps before the balancer starts. `steps` counts those after it starts. */
  readonly historySteps: number;
  readonly steps: number;
  /** @param guest The guest's index in `start.guests`. */
  readonly factorsOf: (guest: number, minute: number) => LoadFactors;
  /** The steps in which each guest of `start.guests` exists. By default, all guests always do. */
  readonly lifetimes?: readonly { readonly firstStep: number; readonly endStep: number }[];
  readonly reboots?: readonly Reboot[];
}

/** After `step`, another user migrates the node's guests away. The node is then offline for `steps` steps. */
export interface Reboot {
  readonly node: string;
  readonly step: number;
  readonly steps: number;
}

const MINUTES_A_DAY = 1_440;

/**
 * Eight nodes with 200 guests: office hours for half of them, work at night for some, and each day a little
 * different.
 */
export function dailyRhythm(weeks: number, seed: number): LoadProfile {
  const level = (guest: number, minute: number, spread: number) => {
    const day = Math.floor(minute / MINUTES_A_DAY);
    const passed = (minute % MINUTES_A_DAY) / MINUTES_A_DAY;
    const of = (which: number) => 1 + spread * (2 * chance(seed, guest, which) - 1);
    return of(day) * (1 - passed) + of(day + 1) * passed;
  };
  return {
    start: generateCase(findFamily('equal'), { nodes: 8, guests: 200 }, seed).cluster,
    historySteps: HOUR_STEPS,
    steps: weeks * 7 * 24 * HOUR_STEPS,
    factorsOf: (guest, minute) => {
      const work = workOf(guest, minute);
      return {
        cpu: level(guest, minute, 0.35) * work * (0.9 + 0.2 * chance(seed, guest, minute + 1_000)),
        memory: level(guest, minute, 0.08) * (0.95 + 0.05 * work),
      };
    },
  };
}

function workOf(guest: number, minute: number): number {
  const hour = (minute % MINUTES_A_DAY) / 60;
  const isWeekend = Math.floor(minute / MINUTES_A_DAY) % 7 >= 5;
  const kind = guest % 10;
  if (kind < 5) return 0.5 + (isWeekend ? 0.2 : 1.3) * hill(hour, 13, 5);
  if (kind < 7) return 0.5 + 2 * hill(hour, 2, 2.5);
  return 1;
}

/** A bell curve from 0 to 1 that peaks at an hour of the day. */
function hill(hour: number, peak: number, width: number): number {
  const away = Math.min(Math.abs(hour - peak), 24 - Math.abs(hour - peak));
  return away >= width ? 0 : Math.cos((away / width) * (Math.PI / 2)) ** 2;
}

/** Returns constant loads with 10 % noise that changes every five minutes. */
export function noise(seed: number): LoadProfile {
  return {
    start: generateCase(findFamily('equal'), { nodes: 6, guests: 60 }, seed).cluster,
    historySteps: HOUR_STEPS,
    steps: 200,
    factorsOf: (guest, minute) => {
      const factor = 0.9 + 0.2 * chance(seed, guest, Math.floor(minute / 5));
      return { cpu: factor, memory: factor };
    },
  };
}

/** 36 equal VMs on six nodes. Each is busy a tenth of the time, for a few minutes. */
export function bursts(seed: number): LoadProfile {
  const { cluster } = generateCase(findFamily('equal'), { nodes: 6, guests: 36 }, seed);
  const [first] = cluster.guests;
  if (first === undefined) throw new Error('The cluster has no guests.');
  const cpus = 4;
  const guests = cluster.guests.map(({ vmid }, guest) => ({
    ...first,
    vmid,
    name: `vm-${vmid}`,
    type: 'qemu' as const,
    node: cluster.nodes[guest % cluster.nodes.length]?.name ?? '',
    memoryBytes: 8 * 2 ** 30,
    memoryHostBytes: 8 * 2 ** 30,
    memoryMaxBytes: 8 * 2 ** 30,
    cpuCount: cpus,
    cpuUsedShare: 1,
  }));
  const perNode = guests.length / cluster.nodes.length;
  const nodes = cluster.nodes.map((node) => {
    if (node.availability !== 'Online') return node;
    const stats = {
      ...node.stats,
      cpuThreads: 32,
      cpuCores: 32,
      memoryTotalBytes: 128 * 2 ** 30,
      memoryUsedBytes: perNode * 8 * 2 ** 30,
      cpuUsedShare: (perNode * cpus) / 32,
    };
    return { ...node, stats };
  });
  return {
    start: { ...cluster, guests, nodes },
    historySteps: HOUR_STEPS,
    steps: 12 * HOUR_STEPS,
    factorsOf: (guest, minute) => ({
      cpu: chance(seed, guest, Math.floor((minute + guest) / 3)) < 0.1 ? 1 : 0.01,
      memory: 1,
    }),
  };
}

/** Hashes the arguments to a pseudo-random number in [0, 1). */
function chance(seed: number, guest: number, moment: number): number {
  let mixed =
    Math.imul(seed + 1, 0x9e3779b1) ^ Math.imul(guest + 1, 0x85ebca6b) ^ Math.imul(moment + 1, 0xc2b2ae35);
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0x2c1b3c6d);
  mixed = Math.imul(mixed ^ (mixed >>> 12), 0x297a2d39);
  return ((mixed ^ (mixed >>> 15)) >>> 0) / 2 ** 32;
}
