import { HOUR_STEPS } from '../../../../bench/time/load-profile.ts';
import { NODE_MEMORY_MIB, type Trace, type TraceGuest } from '../../../../bench/time/trace.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import { createDice } from '../dice.ts';

export interface SiteSize {
  readonly nodes: number;
  readonly guests: number;
  /** The mean fraction of the nodes' memory that is used. */
  readonly memoryLoad: number;
}

const DAY_STEPS = 24 * HOUR_STEPS;
/** The fraction of the nodes' CPUs that the guests use on average. */
const CPU_LOAD = 0.45;

/**
 * Generates a day of history and `days` more. Each guest's load follows a daily rhythm around a level that drifts,
 * and the first node starts fuller than the last, so that a policy has work on every day.
 */
export function generateSiteLoad(size: SiteSize, days: number, seed: number): Trace {
  const random = createRandom(seed);
  const { pick, between } = createDice(random);
  const length = (days + 1) * DAY_STEPS;
  /** Returns a series that moves to another level between the limits in the course of each day. */
  function drifting(least: number, most: number): readonly number[] {
    const levels = Array.from({ length: days + 2 }, () => between(least, most));
    return Array.from({ length }, (_, step) => {
      const day = Math.floor(step / DAY_STEPS);
      const [from = least, to = least] = levels.slice(day, day + 2);
      return from + (to - from) * (step / DAY_STEPS - day);
    });
  }
  const filled = Array.from({ length: size.nodes }, () => 0);
  const guests = Array.from({ length: size.guests }, (): TraceGuest => {
    const cpus = pick([1, 2, 2, 4, 4, 8]);
    const memoryMiB = cpus * pick([1_024, 2_048, 2_048]);
    const peakStep = pick([14, 14, 14, 2]) * HOUR_STEPS;
    const rhythm = (step: number) => 1 + 0.6 * Math.cos((2 * Math.PI * (step - peakStep)) / DAY_STEPS);
    const cpuPermille = drifting(10, 450).map((level, step) => level * rhythm(step) * between(0.85, 1.15));
    const node = filled.indexOf(Math.min(...filled));
    filled[node] = (filled[node] ?? 0) + memoryMiB * (1 + (0.3 * node) / (size.nodes - 1));
    return { cpus, memoryMiB, node, cpuPermille, heldMiB: drifting(0.6 * memoryMiB, memoryMiB) };
  });
  const meanPerNode = (useOf: (guest: TraceGuest) => readonly number[]) =>
    guests.flatMap(useOf).reduce((sum, value) => sum + value, 0) / length / size.nodes;
  const busyCpus = meanPerNode(({ cpus, cpuPermille }) => cpuPermille.map((each) => (cpus * each) / 1_000));
  const usedMiB = meanPerNode(({ heldMiB }) => heldMiB) + NODE_MEMORY_MIB;
  const nodes = {
    count: size.nodes,
    cpus: Math.max(8, Math.ceil(busyCpus / CPU_LOAD)),
    memoryGiB: Math.ceil(usedMiB / 1_024 / size.memoryLoad),
  };
  return { stepSeconds: 300, historySteps: DAY_STEPS, nodes, guests };
}
