import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';

const runTests = (...args: readonly string[]) =>
  spawnSync(process.execPath, ['scripts/test.ts', ...args], { encoding: 'utf8' });

describe('the developer commands', () => {
  it('run only the named file, whatever suites the npm script names', () => {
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
