import { EXTENDED_TAG, SEARCH_TAG } from '../../../scripts/test/tiers.ts';

/** The seeds that each tier is tested with every time. A seed that has found a fault belongs here. */
interface KeptSeeds {
  readonly core?: readonly number[];
  readonly extended?: readonly number[];
  readonly search?: readonly number[];
}

/** Returns the kept and the drawn seeds, each with the tag that ends its test's title. A drawn seed is a search. */
export function taggedSeeds(
  { core = [], extended = [], search = [] }: KeptSeeds,
  drawn: readonly number[],
): ReadonlyMap<number, string> {
  return new Map([
    ...[...drawn, ...search].map((seed) => [seed, ` ${SEARCH_TAG}`] as const),
    ...extended.map((seed) => [seed, ` ${EXTENDED_TAG}`] as const),
    ...core.map((seed) => [seed, ''] as const),
  ]);
}

/** Returns the end of a test's title, which moves a repeated combination of a table to the searches. */
export function searchUnless(runsInCi: boolean): string {
  return runsInCi ? '' : ` ${SEARCH_TAG}`;
}

/** Returns the cases that a `@sampled` test tries in this tier. Without a tier, it tries all. */
export function sampled<T>(
  cases: readonly T[],
  isInSample: (one: T) => boolean,
  tier = process.env.TEST_TIER,
): readonly T[] {
  return tier ? cases.filter((one) => isInSample(one) !== (tier === 'search')) : cases;
}

/** Returns the moments at which a `@sampled` test disturbs its world, from `first` to below `end`. The sample has every third. */
export function sampledMoments(first: number, end: number, step: number): readonly number[] {
  const turns = [...Array(Math.ceil((end - first) / step)).keys()];
  return sampled(turns, (turn) => turn % 3 === 0).map((turn) => first + turn * step);
}

/** Returns the faults that a `@sampled` test tries on its n-th read. In the sample, the reads take turns with the faults. */
export function sampledFaults<T>(faults: readonly T[], turn: number): readonly T[] {
  return sampled(faults, (fault) => fault === faults[turn % faults.length]);
}

/**
 * Returns fast-check's options for a `@sampled` property. The sample is the first quarter of the runs, which begin with the
 * property's `examples`.
 */
export function sampledRuns(total: number, tier = process.env.TEST_TIER): { numRuns: number; path?: string } {
  const runs = sampled([...Array(total).keys()], (run) => run < total / 4, tier);
  return { numRuns: runs.length, ...(runs[0] ? { path: String(runs[0]) } : {}) };
}

/**
 * Returns those of `calls` after which a `@sampled` test kills its process. A kill after a read leaves the same stored state as
 * a kill after the last write, only later. So the sample has every other write, and a fiftieth of the reads.
 *
 * @param divisor Makes the sample this many times smaller, for a test whose runs are slow.
 */
export function sampledKills(
  calls: readonly number[],
  writes: ReadonlySet<number>,
  divisor = 1,
): readonly number[] {
  const sampledWrites = calls
    .filter((at) => writes.has(at))
    .filter((_, index) => index % (2 * divisor) === 0);
  return sampled(calls, (at) => sampledWrites.includes(at) || at % (50 * divisor) === 0);
}
