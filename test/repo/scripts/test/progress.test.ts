import { expect } from 'chai';
import { showProgress } from '../../../../scripts/test/progress.ts';
import { runSampleSuite } from '../../../support/source/sample-suite.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

describe('showProgress', () => {
  it('prints a failure at once, and the counts after 3 seconds and then every 10 until the run ends', async () => {
    const [clock, ended, lines] = [createVirtualClock(), new AbortController(), [] as string[]];
    const onTest = showProgress((line) => lines.push(line), clock, ended.signal);
    await clock.advance(3_000);
    await runSampleSuite("it('good', () => {}); it('bad', () => { throw new Error(); });", {}, onTest);
    await clock.advance(10_000);
    ended.abort();
    await clock.advance(60_000);
    expect(lines).to.deep.equal([
      'After 3 s, 0 passed and 0 failed.',
      'Has just failed: bad',
      'After 13 s, 1 passed and 1 failed.',
    ]);
  });
});
