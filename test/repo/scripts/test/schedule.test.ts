import { expect } from 'chai';
import { testFiles } from '../../../../scripts/test/mocha-suite.ts';
import { limitsOf, runWithinLimits } from '../../../../scripts/test/schedule.ts';
import { LONG_FILES, MOCHA_SUITES, splitSuite } from '../../../../scripts/test/suites.ts';
import { TIERS } from '../../../../scripts/test/tiers.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

describe('the parts of a test run', () => {
  /** Runs parts of one second each, and returns those that start together: `w` waits, and `c` computes. */
  async function waves(letters: string, memoryGib: number): Promise<readonly string[]> {
    const clock = createVirtualClock();
    const parts = [...letters].map(
      (letter) => ({ letter, workload: letter === 'w' ? 'waiting' : 'computing' }) as const,
    );
    const started = new Map<number, string>();
    const run = runWithinLimits(parts, limitsOf('extended', 2, memoryGib * 2 ** 30), ({ letter }) => {
      started.set(clock.monotonic(), (started.get(clock.monotonic()) ?? '') + letter);
      return clock.sleep(1_000, new AbortController().signal);
    });
    await clock.advance(60_000);
    await run;
    return [...started.values()];
  }

  it('mix waiting with computing on two cores, and at most two compute', async () => {
    expect(await waves('wwwwwwwwcccccc', 16)).to.deep.equal(['wwwc', 'wwwc', 'wwcc', 'cc']);
  });

  it('run one after the other on a machine with little memory', async () => {
    expect(await waves('wwc', 1)).to.deep.equal(['w', 'w', 'c']);
  });

  for (const tier of TIERS) {
    it(`contain each file once in the ${tier} tier`, () => {
      for (const suite of MOCHA_SUITES) {
        const files = testFiles(suite);
        expect(splitSuite(suite, files, tier).flat().toSorted()).to.deep.equal(files);
      }
    });
  }

  it('are half as many on two cores as on four or more', () => {
    const e2e = MOCHA_SUITES.find(({ name }) => name === 'e2e') ?? expect.fail('There is no such suite.');
    const counts = [2, 4, 16].map((cores) => splitSuite(e2e, testFiles(e2e), 'extended', cores).length);
    expect(counts).to.deep.equal([3, 6, 6]);
  });

  it('are one for the core unit tests on two cores, and two on four', () => {
    const unit = MOCHA_SUITES.find(({ name }) => name === 'unit') ?? expect.fail('There is no such suite.');
    const counts = [2, 4].map((cores) => splitSuite(unit, testFiles(unit), 'core', cores).length);
    expect(counts).to.deep.equal([1, 2]);
  });

  it('give each long file a process of its own among the searches', () => {
    const parts = MOCHA_SUITES.flatMap((suite) => splitSuite(suite, testFiles(suite), 'search'));
    expect(parts).to.include.deep.members(LONG_FILES.map((file) => [file]));
  });
});
