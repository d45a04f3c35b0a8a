// @extended: It is slow.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { compareSurvivors } from '../../../../scripts/test/mutations/compare-survivors.ts';
import { findConditions } from '../../../../scripts/test/mutations/conditions.ts';

describe('findConditions', () => {
  for (const [source, expected] of [
    ['if (!a) b();', ['!a: inverted,true,false']],
    ['x = "…" + (a ? b : c ?? d);', ['a: inverted,true,false']],
    ['x = a && b && { c };', ['a: inverted,true', 'b: inverted,true']],
    ['x = a || b > 1;', ['a: inverted,false', 'b > 1: inverted,false']],
    ['x.filter(isOwn).map(f).find((a) => a.b);', ['isOwn: inverted,true,false', 'a.b: inverted,true,false']],
  ] as const)
    it(`finds each condition of \`${source}\` once`, () =>
      expect(
        findConditions('a.ts', source).map(({ text, mutations }) => `${text}: ${mutations}`),
      ).to.deep.equal(expected));
});

describe('compareSurvivors', () => {
  const survivor = { file: 'a.ts', line: 3, within: 'f', text: 'a', mutation: 'true' } as const;
  for (const [title, survivors, problems] of [
    ['accepts a listed survivor', [survivor], []],
    ['accepts a listed survivor whose condition has another text', [{ ...survivor, text: 'renamed' }], []],
    [
      'reports all survivors of a function that has more than are listed',
      [survivor, { ...survivor, line: 4 }],
      ['SURVIVED a.ts#f: 2 survived, 1 listed', '  a.ts:3 a -> true', '  a.ts:4 a -> true'],
    ],
    [
      'reports a survivor in another function, and the entry without a survivor',
      [{ ...survivor, within: 'g' }],
      ['SURVIVED a.ts#g: 1 survived, 0 listed', '  a.ts:3 a -> true', 'STALE a.ts#f: 0 survived, 1 listed'],
    ],
  ] as const)
    it(title, () =>
      expect(compareSurvivors(survivors, [{ file: 'a.ts', counts: { f: 1 }, reason: '' }])).to.deep.equal(
        problems,
      ),
    );

  it('adds up the entries of one function', () => {
    const entry = { file: 'a.ts', counts: { f: 1 }, reason: '' };
    expect(compareSurvivors([survivor, survivor], [entry, entry])).to.deep.equal([]);
  });
});

describe('runMutants', () => {
  const SOURCE = `export function count(limit: number) {
    let total = [0, 0, 1].filter(Boolean).length - 1;
    for (let at = 0; at < limit && limit < 100; at += 1) total += 1;
    return total;
  }`;
  const PROGRAM = `import { runMutants } from '${import.meta.resolve('../../../../scripts/test/mutations/run-mutants.ts')}';
    const scope = { sources: ['count.mts'], tests: ['*.test.mjs'] };
    for await (const { text, mutation, isKilled } of runMutants([scope], () => Number(process.argv[1])))
      if (!isKilled) console.log(text, '->', mutation);`;
  let cwd: string;
  before(() => {
    cwd = mkdtempSync(join(tmpdir(), 'mutations-'));
    writeFileSync(join(cwd, 'count.mts'), SOURCE);
  });
  after(() => rmSync(cwd, { recursive: true }));

  function mutate(assertion: string, { harmless = 0, earlierTests = '' } = {}) {
    const test = `import assert from 'node:assert'; import { count } from './count.mts';
      let runs = 0;
      ${earlierTests}
      it('counts', async () => assert(${assertion}));`;
    writeFileSync(join(cwd, 'count.test.mjs'), test);
    return spawnSync(process.execPath, ['--input-type=module', '--eval', PROGRAM, String(harmless)], {
      cwd,
      encoding: 'utf8',
      timeout: 100_000,
    });
  }

  it('finds the untested condition, ends endless loops, and leaves the source as it is', () => {
    expect(mutate('count(3) === 3')).to.include({ status: 0, stdout: 'limit < 100 -> true\n' });
    expect(readFileSync(join(cwd, 'count.mts'), 'utf8')).to.equal(SOURCE);
  });

  it('does not take the work after a cache miss for an endless loop', () => {
    const refill = 'Array.from({ length: 100 }, () => count(99))';
    const { stdout } = mutate(`(runs++ === 0 || ${refill}) && count(3) === 3`);
    expect(stdout).to.equal('limit < 100 -> true\n');
  });

  it('goes on after the first turn while a function has more survivors than are harmless @extended', () => {
    // Each test takes a whole turn. The earlier ones are quicker, so they come first, and they notice no wrong result.
    const compute = (ms: number) =>
      `((start) => { while (process.threadCpuUsage(start).user < ${ms * 1_000}); })(process.threadCpuUsage())`;
    const earlierTests = `for (const title of ['a', 'b']) describe(title, () => it('calls', () => { ${compute(50)}; count(3); }));`;
    const { stdout } = mutate(`(${compute(100)}, count(3) === 3)`, { harmless: 1, earlierTests });
    expect(stdout).to.equal('limit < 100 -> true\n');
  });

  it('refuses a test that passes only once', () =>
    expect(mutate('count(3) === 3 + runs++').stderr).to.include(
      'This test fails without a mutation: counts',
    ));
});
