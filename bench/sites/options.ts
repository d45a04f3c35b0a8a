import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { unique } from '../../src/lib/collections.ts';
import { invalidInput } from '../../src/lib/errors.ts';
import { seedsOf } from '../time/trace-options.ts';
import { SITE_SEEDS } from './draw/draw-site.ts';

export interface SitesOptions {
  readonly seeds: readonly number[];
  /** The file with the results to compare with. */
  readonly file: string;
  readonly writes: boolean;
  readonly tellsStory: boolean;
}

export const RESULTS_FILE = fileURLToPath(new URL('../results/sites.txt', import.meta.url));

/** Reads the command line. Throws an error with a `code` for a wrong argument. */
export function readSitesOptions(args: readonly string[]): SitesOptions {
  const options = {
    seeds: { type: 'string' },
    story: { type: 'string' },
    results: { type: 'string', default: RESULTS_FILE },
    write: { type: 'boolean', default: false },
  } as const;
  const { seeds, story, results, write } = parseArgs({ args: [...args], options }).values;
  if (story !== undefined && (seeds !== undefined || !/^\d{1,9}$/.test(story)))
    throw invalidInput('--story takes one seed in place of --seeds, such as --story 17.');
  const list = story ?? seeds;
  return {
    seeds: list === undefined ? SITE_SEEDS : unique(seedsOf(list, '--seeds')),
    file: results,
    writes: write,
    tellsStory: story !== undefined,
  };
}
