import { readFileSync } from 'node:fs';

/** `npm test` runs `core`, `npm run test:extended` runs `extended`, and `npm run test:search` runs `search`. */
export const TIERS = ['core', 'extended', 'search'] as const;
export type Tier = (typeof TIERS)[number];

/**
 * This tag moves tests to the extended tier: those of a title that has it, or all tests of a file that starts with
 * `// @extended`.
 */
export const EXTENDED_TAG = '@extended';
/** This tag in a title keeps a test of such a file in the core tier. Without one, that tier does not load the file. */
export const CORE_TAG = '@core';
/** This tag moves tests to the searches, in a title or on a file's first line. */
export const SEARCH_TAG = '@search';
/** A test with this tag in its title tries a sample of its cases in its own tier, and the others as a search. */
export const SAMPLED_TAG = '@sampled';
/** A file with searches has one of their tags, or imports the module that tags seeds. */
const MARKS_OF_SEARCHES = new RegExp(`${SEARCH_TAG}|${SAMPLED_TAG}|/searches\\.ts`);

/** Returns the tier of a test, given its file and its full title. */
export function tierOf(file: string, fullTitle = ''): Tier {
  const ofFile = tierOfFile(file);
  if (ofFile === 'search' || fullTitle.includes(SEARCH_TAG)) return 'search';
  if (fullTitle.includes(CORE_TAG)) return 'core';
  return fullTitle.includes(EXTENDED_TAG) ? 'extended' : ofFile;
}

function tierOfFile(file: string): Tier {
  const text = readFileSync(file, 'utf8');
  if (text.startsWith(`// ${SEARCH_TAG}`)) return 'search';
  return text.startsWith(`// ${EXTENDED_TAG}`) ? 'extended' : 'core';
}

/** Whether a tier runs a test. */
export function runsInTier(tier: string | undefined, file: string, fullTitle: string): boolean {
  return tierOf(file, fullTitle) === tier || (tier === 'search' && fullTitle.includes(SAMPLED_TAG));
}

/**
 * Returns the files to load for a tier. The extended tier loads the core files too, because any of them may have a
 * tagged test. Its own files come first, so that they are spread evenly over the parts.
 */
export function filesOfTier(files: readonly string[], tier: Tier | undefined): readonly string[] {
  if (tier === undefined) return files;
  if (tier === 'search') return files.filter((file) => MARKS_OF_SEARCHES.test(readFileSync(file, 'utf8')));
  const { core = [], extended = [] } = Object.groupBy(files, (file) => tierOf(file));
  if (tier === 'extended') return [...extended, ...core];
  return [...extended.filter((file) => readFileSync(file, 'utf8').includes(CORE_TAG)), ...core];
}
