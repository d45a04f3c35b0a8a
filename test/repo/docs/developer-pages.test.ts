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
  it("has a page on pve-cslb's recorded decisions, and one on the field cases", () => {
    expect(PAGES).to.include.members(['test/fixtures/cslb/README.md', 'test/fixtures/field/README.md']);
  });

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
  it('has the results of docs/benchmarks.md for no balancing, the simple rule and both strategies', () => {
    const resultsOf = (page: string) => {
      const [table = ''] = /^\| Clusters \|.*\n(?:\|.*\n)+/m.exec(read(page)) ?? [];
      return table.replaceAll(' %', '%');
    };
    expect(resultsOf('README.md'))
      .to.include('| No balancing | Simple rule | `Cslb` (default) | `Optimize` |')
      .and.equal(resultsOf('docs/benchmarks.md'));
  });
});
