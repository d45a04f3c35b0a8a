import { createRandom } from '../../src/lib/random.ts';
import { HOUR_STEPS } from './load-profile.ts';
import { NODE_MEMORY_MIB, type Trace, type TraceGuest } from './trace.ts';

const HISTORY_STEPS = 24 * HOUR_STEPS;
const GUESTS_PER_NODE = 25;
const MEMORY_LOAD = 0.65;

/**
 * Generates a trace with the traits of the public ones. Most VMs are nearly idle, some have spikes of a few
 * minutes, and a few large ones use all their CPUs for minutes or hours, often together. Memory is even.
 */
export function burstyTrace(seed: number, { nodes, hours }: { nodes: number; hours: number }): Trace {
  const random = createRandom(seed);
  const length = HISTORY_STEPS + hours * HOUR_STEPS;
  /** Returns for each step whether a job runs. The arguments are the mean lengths of jobs and of breaks. */
  const jobs = (busySteps: number, idleSteps: number) => {
    let isBusy = false;
    return Array.from({ length }, () => {
      if (random() * (isBusy ? busySteps : idleSteps) < 1) isBusy = !isBusy;
      return isBusy;
    });
  };
  const sharedJobs = jobs(8, 40);
  const kindOf = (position: number) => {
    if (position < 1.25 * nodes) {
      const busy = jobs(4, 40).map((own, step) => own || (position % 3 > 0 && sharedJobs[step]));
      return { cpus: 8, gib: 16, idle: 10, busy };
    }
    if (position < 5 * nodes) return { cpus: 2, gib: 8, idle: 150 * random(), busy: jobs(1.5, 25) };
    return { cpus: 1, gib: 1 + (position % 4), idle: 500 * random() ** 3, busy: jobs(1, 300) };
  };
  const usedMiB = Array.from({ length: nodes }, () => NODE_MEMORY_MIB);
  const guests = Array.from({ length: nodes * GUESTS_PER_NODE }, (_, position): TraceGuest => {
    const { cpus, gib, idle, busy } = kindOf(position);
    const memoryMiB = gib * 1_024;
    // The large VMs come first, in threes, as an admin who looks at memory alone might place them.
    const node = cpus === 8 ? Math.floor(position / 3) : usedMiB.indexOf(Math.min(...usedMiB));
    usedMiB[node] = (usedMiB[node] ?? 0) + memoryMiB;
    const cpuPermille = busy.map((isBusy) => Math.round((isBusy ? 1_000 : idle) * (0.8 + 0.2 * random())));
    return { cpus, memoryMiB, node, cpuPermille, heldMiB: busy.map(() => memoryMiB) };
  });
  const memoryGiB = Math.round(Math.max(...usedMiB) / 1_024 / MEMORY_LOAD);
  return {
    stepSeconds: 300,
    historySteps: HISTORY_STEPS,
    nodes: { count: nodes, cpus: 20, memoryGiB },
    guests,
  };
}
