import { ascending } from '../../../src/lib/collections.ts';
import { invalidInput } from '../../../src/lib/errors.ts';
import { MEASURE_NAMES, MEASURES, type SiteScore } from './measures.ts';

export interface SiteResult {
  readonly seed: number;
  readonly description: string;
  readonly score: SiteScore;
}

const HEADER = [
  '# Written by `npm run bench:sites -- --write`. Each line has a seed, the measures that are not 0, and the site.',
  '#',
  ...MEASURE_NAMES.map((name) => `# ${name.padEnd(11)} ${MEASURES[name].meaning}`),
];
const LINE = new RegExp(`^(\\d+)((?: (?:${MEASURE_NAMES.join('|')})=\\d+)*) \\| (.+)$`);

/** Each value has its name beside it, so that a diff can be read without the header. */
export function formatResult({ seed, score, description }: SiteResult): string {
  const values = MEASURE_NAMES.filter((name) => score[name] !== 0).map((name) => `${name}=${score[name]}`);
  return [seed, ...values, '|', description].join(' ');
}

export function formatResults(results: readonly SiteResult[]): string {
  return [...HEADER, ...results.toSorted(ascending(({ seed }) => seed)).map(formatResult), ''].join('\n');
}

/** Throws `InvalidInput` for a line that is neither a result nor a comment. */
export function parseResults(text: string, file: string): readonly SiteResult[] {
  return text.split(/\r?\n/).flatMap((line, position) => {
    if (line === '' || line.startsWith('#')) return [];
    const [, seed, values = '', description] = LINE.exec(line) ?? [];
    if (description === undefined)
      throw invalidInput(
        `Line ${position + 1} of ${file} is no site's result: restore the file, or delete it and use --write.`,
      );
    const given = Object.fromEntries(values.split(' ').map((pair) => pair.split('=')));
    const score = Object.fromEntries(
      MEASURE_NAMES.map((name) => [name, Number(given[name] ?? 0)]),
    ) as SiteScore;
    return { seed: Number(seed), description, score };
  });
}
