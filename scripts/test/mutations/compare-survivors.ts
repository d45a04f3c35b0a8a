import { keyOf, type Mutant, type Place } from './run-mutants.ts';

/** Mutants of one file that no test can or should notice, for one reason. */
export interface HarmlessMutants {
  readonly file: string;
  /** Their number in each top-level function. A line number or a condition's text would change with edits and renames. */
  readonly counts: Readonly<Record<string, number>>;
  readonly reason: string;
}

type Survivor = Pick<Mutant, 'file' | 'line' | 'within' | 'text' | 'mutation'>;

/** Returns how many mutants of a function are listed, for all reasons together. */
export function countHarmless(place: Place, harmless: readonly HarmlessMutants[]): number {
  return listedPlaces(harmless).filter((listed) => keyOf(listed) === keyOf(place)).length;
}

/** Describes each function whose number of survivors differs from the listed one, with all of its survivors. */
export function compareSurvivors(
  survivors: readonly Survivor[],
  harmless: readonly HarmlessMutants[],
): readonly string[] {
  const places = new Map([...survivors, ...listedPlaces(harmless)].map((place) => [keyOf(place), place]));
  return [...places].flatMap(([key, place]) => {
    const own = survivors.filter((survivor) => keyOf(survivor) === key);
    const listed = countHarmless(place, harmless);
    if (own.length === listed) return [];
    return [
      `${own.length > listed ? 'SURVIVED' : 'STALE'} ${key}: ${own.length} survived, ${listed} listed`,
      ...own.map(({ file, line, text, mutation }) => `  ${file}:${line} ${text} -> ${mutation}`),
    ];
  });
}

/** Returns the function of each listed mutant. */
function listedPlaces(harmless: readonly HarmlessMutants[]): readonly Place[] {
  return harmless.flatMap(({ file, counts }) =>
    Object.entries(counts).flatMap(([within, length]) => Array.from({ length }, () => ({ file, within }))),
  );
}
