import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Size } from './case.ts';
import { FAMILIES } from './families.ts';
import { medianOf } from './summary.ts';

export interface SpeedResult extends Size {
  readonly family: string;
  readonly moves: number;
  readonly withinTolerance: boolean;
  readonly medianMs: number;
  readonly mostMs: number;
  /** The peak memory for generating and planning the case. `caseMib` is the peak for generating it only. */
  readonly peakMib: number;
  readonly caseMib: number;
}

interface Probe {
  readonly durations: readonly number[];
  readonly peakMib: number;
  readonly moves: number;
  readonly withinTolerance: boolean;
}

const SIZES = [
  { nodes: 16, guests: 400 },
  { nodes: 40, guests: 1_000 },
  { nodes: 100, guests: 10_000 },
] as const;

const RUNS = 5;
const PROBE = fileURLToPath(new URL('./speed-probe.ts', import.meta.url));

/**
 * Times one seed per family at each size. The slowest time includes each process's first, cold run.
 */
export function measureSpeed(
  families: readonly string[] = FAMILIES.map(({ name }) => name),
): readonly SpeedResult[] {
  return SIZES.flatMap((size) => {
    const { peakMib: caseMib } = probe('equal', size, 0);
    return families.map((family) => {
      const { durations, peakMib, moves, withinTolerance } = probe(family, size, RUNS);
      return {
        ...size,
        family,
        moves,
        withinTolerance,
        medianMs: medianOf(durations),
        mostMs: Math.max(...durations),
        peakMib,
        caseMib,
      };
    });
  });
}

function probe(family: string, { nodes, guests }: Size, runs: number): Probe {
  const args = [PROBE, family, nodes, guests, 1, runs].map(String);
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
}
