import { createRandom } from '../../src/lib/random.ts';
import { HOUR_STEPS } from './load-profile.ts';
import type { Trace, TraceGuest } from './trace.ts';

const DAY_STEPS = 24 * HOUR_STEPS;
const DAYS = 3;
const NODES = { count: 3, cpus: 16, memoryGiB: 64 };
const GUESTS_PER_NODE = 9;
const GUEST_MEMORY_MIB = 4_096;
const OFFICE_HOURS = { from: 8, to: 17 };

/**
 * Generates three nodes with even memory, for a day of history and three more. In office hours, the guests of the first
 * node want 105 to 130 % of its CPUs, and those of the others 15 to 40 %. All nodes are quiet at night.
 */
export function officeTrace(seed: number): Trace {
  const random = createRandom(seed);
  const between = (low: number, high: number) => low + (high - low) * random();
  const guests = Array.from({ length: NODES.count }, (_, node) => {
    const byNight = between(0.05, 0.15);
    const byDay = node === 0 ? between(1.05, 1.3) : between(0.15, 0.4);
    const parts = Array.from({ length: GUESTS_PER_NODE }, () => between(0.3, 1.5));
    const whole = parts.reduce((sum, part) => sum + part);
    return parts.map((part): TraceGuest => {
      const ownCpus = (NODES.cpus * part) / whole;
      const cpus = Math.max(2, Math.ceil(1.2 * byDay * ownCpus));
      const cpuPermille = Array.from({ length: (1 + DAYS) * DAY_STEPS }, (_, step) => {
        const hour = (step % DAY_STEPS) / HOUR_STEPS;
        const share = hour >= OFFICE_HOURS.from && hour < OFFICE_HOURS.to ? byDay : byNight;
        return Math.round((1_000 * share * ownCpus * between(0.88, 1.12)) / cpus);
      });
      return {
        cpus,
        memoryMiB: GUEST_MEMORY_MIB,
        node,
        cpuPermille,
        heldMiB: cpuPermille.map(() => GUEST_MEMORY_MIB),
      };
    });
  }).flat();
  return { stepSeconds: 300, historySteps: DAY_STEPS, nodes: NODES, guests };
}
