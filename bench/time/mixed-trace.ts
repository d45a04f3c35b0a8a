import { createRandom, shuffled } from '../../src/lib/random.ts';
import { HOUR_STEPS } from './load-profile.ts';
import { NODE_MEMORY_MIB, type Trace, type TraceGuest } from './trace.ts';

const HISTORY_STEPS = 24 * HOUR_STEPS;
const GUESTS_PER_NODE = 11;
/** The cluster's CPU load at its 99th percentile. */
const CPU_LOAD = 0.7;

/**
 * Draws a cluster of three or five nodes from the guests of other traces, for a day of history and four more.
 * Two of three seeds fill its memory to between 82 and 86 %, and the others to 65 %. The first placement evens
 * out memory only.
 */
export function mixedTrace(sources: readonly Pick<Trace, 'guests'>[], seed: number): Trace {
  const random = createRandom(seed);
  const count = seed % 2 === 0 ? 3 : 5;
  const memoryLoad = seed % 3 === 0 ? 0.65 : 0.82 + 0.04 * random();
  const pool = sources
    .flatMap(({ guests }) => guests)
    .filter(({ firstStep, endStep }) => !(firstStep ?? endStep));
  const recorded = Math.min(...pool.map(({ heldMiB }) => heldMiB.length));
  const length = Math.min(recorded, 5 * HISTORY_STEPS);
  const first = HISTORY_STEPS * Math.floor(random() * (1 + Math.floor((recorded - length) / HISTORY_STEPS)));
  const usedMiB = Array.from({ length: count }, () => NODE_MEMORY_MIB);
  const guests = shuffled(pool, random)
    .slice(0, count * GUESTS_PER_NODE)
    .map(({ cpus, memoryMiB, cpuPermille, heldMiB }) => ({
      cpus,
      memoryMiB,
      cpuPermille: cpuPermille.slice(first, first + length),
      heldMiB: heldMiB.slice(first, first + length),
    }))
    .sort((left, right) => (right.heldMiB[0] ?? 0) - (left.heldMiB[0] ?? 0))
    .map((guest): TraceGuest => {
      const node = usedMiB.indexOf(Math.min(...usedMiB));
      usedMiB[node] = (usedMiB[node] ?? 0) + (guest.heldMiB[0] ?? 0);
      return { ...guest, node };
    });
  const totals = (useOf: (guest: TraceGuest, step: number) => number) =>
    Float64Array.from({ length }, (_, step) => guests.reduce((sum, guest) => sum + useOf(guest, step), 0));
  const busyCpus = totals(({ cpus, cpuPermille }, step) => (cpus * (cpuPermille[step] ?? 0)) / 1_000).sort();
  const meanMiB = totals(({ heldMiB }, step) => heldMiB[step] ?? 0).reduce((sum, mib) => sum + mib) / length;
  const cpus = Math.max(
    Math.ceil((busyCpus[Math.floor(0.99 * length)] ?? 0) / CPU_LOAD / count),
    ...guests.map((guest) => guest.cpus),
  );
  const memoryGiB = Math.round((meanMiB / count + NODE_MEMORY_MIB) / 1_024 / memoryLoad);
  return { stepSeconds: 300, historySteps: HISTORY_STEPS, nodes: { count, cpus, memoryGiB }, guests };
}
