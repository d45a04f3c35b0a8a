import { existsSync, globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';

const ROOT = new URL('../../../', import.meta.url);
const PAGES = globSync(['*.md', 'docs/**/*.md', '{bench,simulator,test}/**/README.md'], {
  cwd: ROOT,
}).toSorted();
/** npm runs these by itself. */
const OF_NPM = ['prepare', 'prepack', 'postpack'];

function read(page: string): string {
  return readFileSync(new URL(page, ROOT), 'utf8');
}

describe('CONTRIBUTING.md', () => {
  const page = read('CONTRIBUTING.md');

  it('has every command of package.json, and no other', () => {
    const { scripts } = JSON.parse(read('package.json'));
    // `npm pack` and `npm install` are npm's own commands.
    const named = `${page}${read('README.md')}`.matchAll(
      /npm (?!pack |install )(?:run )?([a-z]+(?::[a-z0-9]+)*)/g,
    );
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

describe('the architecture page', () => {
  const page = read('docs/development/architecture.md');

  it('begins with at most twelve functions, each linked to the file that declares it', () => {
    const [, opening = ''] = page.split(/^## /m);
    const items = opening.match(/^\d+\. .*/gm) ?? [];
    expect(items).to.have.lengthOf.within(1, 12);
    for (const item of items) {
      const [, name, file = ''] = /\[`(\w+)`\]\(\.\.\/\.\.\/(src\/.+?)\)/.exec(item) ?? expect.fail(item);
      expect(read(file), item).to.match(new RegExp(`function ${name}[(<]`));
    }
  });

  it("lists the steps of a policy's reconcile in their order", () => {
    const reconciler = read('src/operator/controllers/balance-policy/policy-reconciler.ts');
    const [, steps = ''] = /^const STEPS.* = \[([^\]]+)\]/m.exec(reconciler) ?? [];
    const listed = Array.from(page.matchAll(/^\d+\. `(\w+)`:/gm), ([, name]) => name);
    expect(listed).to.deep.equal(steps.match(/\w+/g));
  });
});

describe('README.md', () => {
  it('has the results of docs/benchmarks.md for no balancing, the simple rule and both strategies', () => {
    const cellsOf = (page: string, title: string) => {
      const row = read(page)
        .split('\n')
        .find((line) => line.startsWith(`| ${title} |`));
      return row?.split('|').slice(2, -1) ?? expect.fail(`${page} has no row ${title}`);
    };
    const rounded = (figure: string) => Math.round(Number(figure.replaceAll(',', '')));
    const balancers = ['No balancing', 'Simple rule', '`Cslb` (default)', '`Optimize`'];
    // The README leaves out the second column, the hours above 95 % memory.
    const totals = balancers.map((name) => cellsOf('docs/benchmarks.md', name).toSpliced(1, 1).map(rounded));

    expect(balancers.map((name) => cellsOf('README.md', name).map(rounded))).to.deep.equal(totals);
  });
});
