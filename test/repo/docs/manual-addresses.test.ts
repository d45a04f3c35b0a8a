import { existsSync, globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { manualUrl } from '../../../src/lib/manual.ts';

const ROOT = new URL('../../../', import.meta.url);
const ADDRESS = /manualUrl\('([^'#]+)[^']*'\)/g;

/** The source's lines that mention a page of the manual, without comments. */
const MENTIONS = globSync('src/**/*.{ts,tsx}', { cwd: ROOT }).flatMap((file) =>
  readFileSync(new URL(file, ROOT), 'utf8')
    .replaceAll(/\/\*\*.*?\*\/|(?<!:)\/\/[^\n]*/gs, '')
    .split('\n')
    .filter((line) => /docs\/\w/.test(line)),
);

describe('a help text or message that refers to the manual', () => {
  it('gives a web address, because neither the packages nor the image contain the manual', () => {
    expect(MENTIONS.filter((line) => line.replaceAll(ADDRESS, '').includes('docs/'))).to.deep.equal([]);
    expect(manualUrl('docs/runbook.md')).to.match(/^https:\/\/\S+\/blob\/main\/docs\/runbook\.md$/);
  });

  it('names a page that exists', () => {
    const pages = [...MENTIONS.join('\n').matchAll(ADDRESS)].map(({ 1: page = '' }) => page);
    expect(pages).to.include('docs/reference/simulator.md');
    expect(pages.filter((page) => !existsSync(new URL(page, ROOT)))).to.deep.equal([]);
  });
});
