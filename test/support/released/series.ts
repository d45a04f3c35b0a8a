import { parseSamples } from '../commands/scrape.ts';

/** Labels whose values an alert may name, because they are the same everywhere. */
const SHARED_VALUES: ReadonlySet<string> = new Set([
  'class',
  'condition',
  'controller',
  'name',
  'outcome',
  'reason',
  'resource',
  'result',
  'state',
  'status',
]);

/** Returns the distinct series of a scrape, without installation-specific label values. */
export function seriesIn(page: string): readonly string[] {
  const series = [...parseSamples(page).keys()].map((sample) =>
    sample.replaceAll(/([a-z_]+)="(?:[^"\\]|\\.)*"/g, (pair, label) =>
      SHARED_VALUES.has(label) ? pair : label,
    ),
  );
  return [...new Set(series)].toSorted();
}
