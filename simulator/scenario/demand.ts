import { createRandom } from '../../src/lib/random.ts';

/** How much CPU or memory a guest wants over time. Times count from the scenario's start. */
export interface Demand {
  /** `steps`: a value holds until the next point. `ramp`: straight lines between the points. */
  readonly shape: 'steps' | 'ramp';
  /** At least one point, sorted by time. The demand is constant before the first point and after the last. */
  readonly points: readonly { readonly atMs: number; readonly value: number }[];
}

export function constantDemand(value: number): Demand {
  return { shape: 'steps', points: [{ atMs: 0, value }] };
}

export function demandAt({ shape, points }: Demand, elapsedMs: number): number {
  // Find the first future point by binary search, because a recorded load has hundreds of points.
  let low = 0;
  let high = points.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((points[middle]?.atMs ?? 0) > elapsedMs) high = middle;
    else low = middle + 1;
  }
  const previous = points[Math.max(0, low - 1)];
  const next = points[low];
  if (shape === 'steps' || !previous || !next || previous === next) return previous?.value ?? 0;
  return (
    previous.value +
    (next.value - previous.value) * ((elapsedMs - previous.atMs) / (next.atMs - previous.atMs))
  );
}

/** How a guest's CPU demand wavers around its mean. */
export interface Noise {
  /** The standard deviation of the factor's logarithm. With 0.3, the demand wavers by about 30%. */
  readonly deviation: number;
  readonly seed: number;
}

/** The noise changes as often as Proxmox measures. */
const NOISE_STEP_MS = 10_000;

/** Returns the factor on a demand, which is log-normal with a mean of 1. It depends only on the seed and the time. */
export function noiseAt({ deviation, seed }: Noise, elapsedMs: number): number {
  if (deviation === 0) return 1;
  const random = createRandom(seed ^ Math.imul(Math.floor(elapsedMs / NOISE_STEP_MS), 0x9e3779b1));
  const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  return Math.exp(deviation * normal - deviation ** 2 / 2);
}
