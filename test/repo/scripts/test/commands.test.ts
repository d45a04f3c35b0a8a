// @extended: It is slow.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { expect } from 'chai';

const runTests = (...args: readonly string[]) =>
  spawnSync(process.execPath, ['scripts/test.ts', ...args], { encoding: 'utf8' });

describe('npm run test:deflake', () => {
  const FILE = 'test/unit/lib/clock.test.ts';
  const deflake = (...args: readonly string[]) =>
    spawnSync(process.execPath, ['scripts/test/deflake.ts', FILE, ...args], { encoding: 'utf8' });

  it('repeats the tests in another order for each of --rounds @extended', () => {
    const { status, stdout } = deflake('--rounds', '2', '--seed', '7');
    const [, first, second] = stripVTControlCharacters(stdout)
      .split(/^Round \d, with the seed [78]$/m)
      .map((round) => round.match(/✔ [^(\n]*\w/g));
    expect(first)
      .to.have.members(second ?? [])
      .and.not.deep.equal(second);
    expect(status).to.equal(0);
  });

  it('stops at the first failure, and prints the command that repeats it @extended', () => {
    const { status, stderr } = deflake('--seed', '7', '--grep', 'no such test');
    expect(stderr).to.include(`npm run test:deflake -- --rounds 1 --seed 7 ${FILE} --grep 'no such test'`);
    expect(status).to.equal(1);
  });

  it('refuses --rounds that is no number', () => {
    expect(deflake('--rounds', 'many')).to.include({ status: 2, stdout: '' });
  });
});

describe('the developer commands', () => {
  it('run only the named file, whatever suites the npm script names @extended', () => {
    const { status, stdout } = runTests('core', 'lint', 'repo', './test/unit/lib/clock.test.ts');
    expect(stdout.match(/^\w+(?=: \d+ passed)/gm)).to.deep.equal(['unit']);
    expect(
      new Set(readFileSync('.cache/test-times-all.tsv', 'utf8').match(/test\/unit\/\S+\.test\.ts/g)),
    ).to.deep.equal(new Set(['test/unit/lib/clock.test.ts']));
    expect(status).to.equal(0);
  });

  it('refuse a test file that does not exist', () => {
    const { status, stderr } = runTests('unit', 'test/unit/missing.test.ts');
    expect(stderr).to.include('Unknown test suite or file test/unit/missing.test.ts');
    expect(status).to.equal(1);
  });
});
