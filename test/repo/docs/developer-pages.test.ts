import { existsSync, globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';

const ROOT = new URL('../../../', import.meta.url);
const PAGES = globSync(['*.md', 'docs/**/*.md', '{simulator,test}/**/README.md'], { cwd: ROOT }).toSorted();
/** npm runs these by itself. */
const OF_NPM = ['prepare', 'prepack', 'postpack'];

function read(page: string): string {
  return readFileSync(new URL(page, ROOT), 'utf8');
}

describe('CONTRIBUTING.md', () => {
  const page = read('CONTRIBUTING.md');

  it('has every command of package.json, and no other', () => {
    const { scripts } = JSON.parse(read('package.json'));
    const named = `${page}${read('README.md')}`.matchAll(/npm (?:run )?([a-z]+(?::[a-z0-9]+)*)/g);
    const commands = [...named]
      .map(([, name]) => name)
      .filter((name) => name !== 'run' && name !== 'packages');
    const expected = Object.keys(scripts).filter((name) => !OF_NPM.includes(name));
    expect([...new Set(commands)]).to.have.members(expected);
  });
});

describe('the documentation', () => {
  for (const page of PAGES) {
    it(`names only existing files: ${page}`, () => {
      const paths = read(page).matchAll(
        /`((?:bench|crds|docs|helm|scripts|simulator|src|test|examples)\/[\w./-]+)`/g,
      );
      const missing = [...paths]
        .map(([, path = '']) => path)
        .filter((path) => !existsSync(new URL(path, ROOT)));
      expect(missing).to.deep.equal([]);
    });
  }
});

describe('README.md', () => {
  it('has the results of docs/benchmarks.md, with the simple rule and the mixes that were not used for tuning', () => {
    const resultsOf = (page: string, label: string) =>
      read(page)
        .split('\n')
        .filter((line) => line.startsWith(`| ${label}`))
        .map((line) => line.match(/[\d.]+ \/ \d+/g) ?? []);
    const measured = (label: string) => resultsOf('docs/benchmarks.md', label)[0] ?? [];
    const balancers = ['none', 'simple rule', '`Optimize`'].map(measured);
    const traces = [0, 1, 2].map((trace) => balancers.map((results) => results[trace]));
    const shown = resultsOf('README.md', '').filter((results) => results.length > 0);
    expect(shown).to.deep.equal([...traces, measured('**all nine**'), measured('**24 other mixes**')]);
  });
});
