import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { parseAllDocuments } from 'yaml';
import { BLOCK_REASONS } from '../../../src/api/block-reasons.ts';
import { OUTCOMES } from '../../../src/migrations/record/migration-record.ts';
import { BLOCK_REMEDIES, TIE_REMEDIES } from '../../../src/policy/impasse/block-remedies.ts';
import { PROBLEM_KINDS } from '../../../src/presentation/cluster-view.ts';

const ROOT = new URL('../../../', import.meta.url);
const PAGES = globSync('docs/**/*.md', { cwd: ROOT }).toSorted();

function read(page: string): string {
  return readFileSync(new URL(page, ROOT), 'utf8');
}

/** Returns the anchors that GitHub derives from a page's headings. */
function anchorsOf(text: string): readonly string[] {
  return [...text.matchAll(/^#+ (.*)$/gm)].map(({ 1: heading = '' }) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

function linkedPages(page: string): readonly string[] {
  return [...read(page).matchAll(/\]\(([\w./-]+\.md)/g)].map(({ 1: link = '' }) => join(dirname(page), link));
}

function deadLinksOf(page: string): readonly string[] {
  const base = new URL(page, ROOT);
  return [...read(page).matchAll(/\]\(([^)\s]+)\)/g)]
    .map(({ 1: link = '' }) => link)
    .filter((link) => !/^[a-z]+:/.test(link))
    .filter((link) => {
      const url = new URL(link, base);
      const anchor = url.hash.slice(1);
      url.hash = '';
      if (!existsSync(url)) return true;
      return anchor !== '' && !anchorsOf(readFileSync(url, 'utf8')).includes(anchor);
    });
}

describe('the documentation', () => {
  for (const page of [
    ...globSync(['*.md', '{bench,examples/**,helm/*,simulator/**,test}/README.md'], { cwd: ROOT }),
    ...PAGES,
  ]) {
    it(`has no dead link: ${page}`, () => {
      expect(deadLinksOf(page)).to.deep.equal([]);
    });
  }

  it('has only YAML that can be read', () => {
    const blocks = ['README.md', ...PAGES].flatMap((page) =>
      [...read(page).matchAll(/^```yaml[^\n]*\n(.*?)^```$/gms)].map(({ 1: text = '' }) => ({ page, text })),
    );
    expect(blocks).to.not.be.empty;
    for (const { page, text } of blocks) {
      const problems = parseAllDocuments(text).flatMap(({ errors, warnings }) => [...errors, ...warnings]);
      expect(problems.map(String), `${page}:\n${text}`).to.deep.equal([]);
    }
  });

  it('is within two clicks of the README', () => {
    const direct = linkedPages('README.md');
    const reachable = new Set([...direct, ...direct.flatMap(linkedPages)]);
    const orphans = PAGES.filter((page) => !reachable.has(page) && !read(page).startsWith('Moved'));
    expect(orphans).to.deep.equal([]);
  });
});

describe('docs/guides/node-ties.md', () => {
  it('has the remedy that a message gives for each kind of tie', () => {
    const rows = [...read('docs/guides/node-ties.md').matchAll(/^\| `(\w+)` \|.*\| (.+) \|$/gm)];
    expect(Object.fromEntries(rows.map(([, kind, remedy]) => [kind, `${remedy}.`]))).to.include(TIE_REMEDIES);
  });
});

describe('docs/reference/status.md', () => {
  const page = read('docs/reference/status.md');

  it('explains each reason why guests stay as its source does, and says what can be done about it', () => {
    const [, table = ''] = page.split('| Reason | Meaning for the guest | Remedy |\n| --- | --- | --- |\n');
    const rows = [...(table.split('\n\n')[0] ?? '').matchAll(/^\| `(\w+)` \| (.+) \| (\S.*) \|$/gm)];
    const meanings = rows.map(([, reason, meaning]) => [reason, meaning]);
    expect(meanings).to.deep.equal(Object.entries(BLOCK_REASONS));
    for (const [, reason, , remedy = ''] of rows)
      expect(remedy.replaceAll(/\[|\]\(.*?\)/g, ''), reason).to.include(Object(BLOCK_REMEDIES)[reason ?? '']);
  });

  it('lists every kind of problem, in the order in which they are shown', () => {
    const [, section = ''] = /^## Problems$(.*?)^## /ms.exec(page) ?? [];
    expect(section.match(/(?<=^\| `)\w+/gm)).to.deep.equal(PROBLEM_KINDS);
  });

  it('names the Event of each outcome', () => {
    for (const outcome of OUTCOMES) expect(page).to.include(`\`Migration${outcome}\``);
  });
});
