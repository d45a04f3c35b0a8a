import { EXTENDED_TAG, SEARCH_TAG } from '../../../scripts/test/tiers.ts';

/** The seeds that every change is tested with. A seed that has found a fault belongs here. */
interface KeptSeeds {
  readonly core?: readonly number[];
  readonly extended?: readonly number[];
}

/** Returns the kept and the drawn seeds, each with the tag that ends its test's title. A drawn seed is a search. */
export function taggedSeeds(
  { core = [], extended = [] }: KeptSeeds,
  drawn: readonly number[],
): ReadonlyMap<number, string> {
  return new Map([
    ...drawn.map((seed) => [seed, ` ${SEARCH_TAG}`] as const),
    ...extended.map((seed) => [seed, ` ${EXTENDED_TAG}`] as const),
    ...core.map((seed) => [seed, ''] as const),
  ]);
}
