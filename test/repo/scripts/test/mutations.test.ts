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
    [
      'reports a second survivor with the same text',
      [survivor, { ...survivor, line: 4 }],
      ['SURVIVED a.ts:4 f: a -> true'],
    ],
    ['reports an entry without a survivor', [], ['STALE a.ts f: a -> true']],
  ] as const)
    it(title, () =>
      expect(
        compareSurvivors(survivors, [{ file: 'a.ts', mutants: ['f: a -> true'], reason: '' }]),
      ).to.deep.equal(problems),
    );
});

describe('runMutants', () => {
  const SOURCE = `export function count(limit: number) {
    let total = [0, 0, 1].filter(Boolean).length - 1;
    for (let at = 0; at < limit && limit < 100; at += 1) total += 1;
    return total;
  }`;
  const PROGRAM = `import { runMutants } from '${import.meta.resolve('../../../../scripts/test/mutations/run-mutants.ts')}';
    for await (const { text, mutation, isKilled } of runMutants([{ sources: ['count.mts'], tests: ['*.test.mjs'] }]))
      if (!isKilled) console.log(text, '->', mutation);`;
  let cwd: string;
  before(() => {
    cwd = mkdtempSync(join(tmpdir(), 'mutations-'));
    writeFileSync(join(cwd, 'count.mts'), SOURCE);
  });
  after(() => rmSync(cwd, { recursive: true }));

  function mutate(assertion: string) {
    const test = `import assert from 'node:assert'; import { count } from './count.mts';
      let runs = 0;
      it('counts', async () => assert(${assertion}));`;
    writeFileSync(join(cwd, 'count.test.mjs'), test);
    return spawnSync(process.execPath, ['--input-type=module', '--eval', PROGRAM], {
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

  it('refuses a test that passes only once', () =>
    expect(mutate('count(3) === 3 + runs++').stderr).to.include(
      'This test fails without a mutation: counts',
    ));
});
