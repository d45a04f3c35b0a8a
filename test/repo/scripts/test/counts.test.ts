import { expect } from 'chai';
import {
  closingLine,
  evaluateMochaRun,
  failureLines,
  fileTimes,
  NOTHING,
  requireTests,
  slowestFiles,
  timeLine,
} from '../../../../scripts/test/counts.ts';

const PASSED = { ...NOTHING, passed: 5, skipped: 1 };

describe('counts of a test run', () => {
  it('close a run with one line that tools can read', () => {
    expect(closingLine({ ...NOTHING, passed: 12, failures: ['a'], skipped: 3 })).to.equal(
      '12 passed, 1 failed, 3 skipped',
    );
  });

  it('name at the end what failed', () => {
    expect(failureLines({ ...NOTHING, failures: ['unit: a: no', 'e2e: b: no'] })).to.deep.equal([
      'FAILED: unit: a: no',
      'FAILED: e2e: b: no',
    ]);
    expect(failureLines(PASSED)).to.deep.equal([]);
  });

  it('name the slowest files, the slowest first', () => {
    const files = [
      { name: 'quick.test.ts', seconds: 0.1 },
      { name: 'slow.test.ts', seconds: 9.6 },
      { name: 'slower.test.ts', seconds: 70 },
    ];
    expect(slowestFiles({ ...NOTHING, files })).to.deep.equal([
      'The slowest test files:',
      '    70 s  slower.test.ts',
      '    10 s  slow.test.ts',
    ]);
    expect(fileTimes({ ...NOTHING, files })).to.equal(
      '70.0\tslower.test.ts\n9.6\tslow.test.ts\n0.1\tquick.test.ts\n',
    );
    expect(slowestFiles(NOTHING)).to.deep.equal([]);
  });

  it('say how much of their time the tests took', () => {
    expect(timeLine(504_000)).to.equal('The core tests took 8.4 minutes. On two cores, their budget is 3.');
  });

  it('are what mocha reported', () => {
    expect(evaluateMochaRun(PASSED, 0)).to.deep.equal(PASSED);
    const failed = { ...PASSED, failures: ['a: no', 'b: no'] };
    expect(evaluateMochaRun(failed, 2)).to.deep.equal(failed);
  });

  it('hold a failure if no test ran', () => {
    expect(requireTests(PASSED)).to.deep.equal(PASSED);
    expect(requireTests(NOTHING)).to.deep.equal({ ...NOTHING, failures: ['no test ran'] });
  });

  it('hold a failure if mocha broke off before it reported', () => {
    const brokeOff = { ...NOTHING, failures: ['mocha broke off'] };
    expect(evaluateMochaRun(undefined, 1)).to.deep.equal(brokeOff);
    expect(evaluateMochaRun(undefined, null)).to.deep.equal(brokeOff);
  });

  it('hold a failure if mocha was killed after all its tests had passed', () => {
    expect(evaluateMochaRun(PASSED, null)).to.deep.equal({
      ...PASSED,
      failures: ['mocha ended badly after its last test: exit code null'],
    });
  });
});
