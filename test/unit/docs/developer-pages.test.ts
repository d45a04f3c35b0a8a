import { existsSync, globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';

const ROOT = new URL('../../../', import.meta.url);
const PAGES = globSync(['*.md', 'docs/**/*.md', '{simulator,test}/**/README.md'], { cwd: ROOT }).toSorted();
/** npm runs these by itself. */
const OF_NPM = ['prepare', 'prepack', 'postpack'];

function read(page: string): string {
  return readFileSync(new URL(page, ROOT), 'utf8');
}

/** What the first group of the pattern finds, each time. */
function figures(page: string, pattern: RegExp): readonly number[] {
  return [...page.matchAll(pattern)].map(({ 1: figure }) => Number(figure));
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
  it('promises no more than docs/benchmarks.md has measured', () => {
    const readme = read('README.md').replaceAll(/\s+/g, ' ');
    const benchmarks = read('docs/benchmarks.md');
    const promised = (pattern: RegExp) => Number(pattern.exec(readme)?.[1]);
    const [gap] = figures(benchmarks, /([\d.]+) % to the proven bound/g);
    const planMs = figures(benchmarks, /^\| 100 x 10000 \| [^|]+ \| \d+ \| yes \| \d+ \| (\d+) \|/gm);
    const [one, many] = figures(benchmarks, /^\| memory, \d+ clusters?, MiB \| (\d+) \|/gm);

    expect(planMs).to.not.be.empty;
    expect(gap).to.be.below(promised(/cost less than (\d+) % more/));
    expect(Math.max(...planMs)).to.be.below(1_000 * promised(/takes less than (\d+) seconds/));
    expect(one).to.be.below(promised(/less than (\d+) MiB for one cluster/));
    expect(many).to.be.below(promised(/less than (\d+) MiB for 200 clusters/));
  });
});
