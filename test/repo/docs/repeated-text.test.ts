import { globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';

const ROOT = new URL('../../../', import.meta.url);
/** A paragraph that was copied and then edited still shares a long run of words with its original. */
const MIN_SHARED_WORDS = 14;
/** A shorter paragraph only introduces a command or a list. */
const MIN_PARAGRAPH_WORDS = 8;

interface Page {
  readonly name: string;
  readonly text: string;
}

/** Returns the words of each paragraph and list item, without code blocks, tables and the targets of links. */
function paragraphsOf(text: string): readonly (readonly string[])[] {
  return text
    .replaceAll(/^ *```.*?^ *```$/gms, '')
    .replaceAll(/^[|#<].*|\]\([^)]*\)/gm, '')
    .split(/\n\n|\n(?= *(?:-|\d+\.) )/)
    .map((paragraph) => paragraph.toLowerCase().match(/[\p{L}\p{N}][\p{L}\p{N}_./'-]*(?<!\.)/gu) ?? []);
}

/** Returns every run of words that is too long to recur by chance. A short paragraph is one run. */
function runsOf(words: readonly string[]): readonly string[] {
  if (words.length < MIN_PARAGRAPH_WORDS) return [];
  const length = Math.min(words.length, MIN_SHARED_WORDS);
  return words.slice(length - 1).map((_, at) => words.slice(at, at + length).join(' '));
}

/** Describes each paragraph that repeats an earlier one, in whole or in part. */
function repetitionsIn(pages: readonly Page[]): readonly string[] {
  const firstPages = new Map<string, string>();
  return pages.flatMap(({ name, text }) =>
    paragraphsOf(text).flatMap((words) => {
      const runs = runsOf(words);
      const repeated = runs.find((run) => firstPages.has(run));
      const found =
        repeated === undefined ? [] : [`${name} repeats ${firstPages.get(repeated)}: ${repeated}`];
      for (const run of runs) firstPages.set(run, name);
      return found;
    }),
  );
}

describe('the search for repeated text', () => {
  it('finds a copy that has other line breaks, links and facts', () => {
    const text = `A cluster that is deleted and created again gets its [harmed guests](a.md) back, unless they were accepted.
A status has five.

A cluster that is deleted and created
again gets its [harmed guests](../a.md) back, unless they were accepted. A status has 15.`;
    expect(repetitionsIn([{ name: 'page', text }])).to.deep.equal([
      'page repeats page: a cluster that is deleted and created again gets its harmed guests back unless',
    ]);
  });
});

describe('the manual', () => {
  const pages = globSync(['README.md', 'docs/*.md', 'docs/{guides,operations,reference}/*.md'], { cwd: ROOT })
    .toSorted()
    .map((name) => ({ name, text: readFileSync(new URL(name, ROOT), 'utf8') }));

  it('has no paragraph that stands twice, on one page or on two', () => {
    expect(repetitionsIn(pages)).to.deep.equal([]);
  });
});
