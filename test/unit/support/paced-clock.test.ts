import { expect } from 'chai';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { createPacedClock } from '../../support/lab/paced-clock.ts';
import { createPausableClock } from '../../support/virtual-time/pausable-clock.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

describe("the lab's clock at speed 20, in ten real seconds,", () => {
  for (const { situation, isBusy, isStarved, seconds } of [
    { situation: 'the operator waits', isBusy: false, isStarved: false, seconds: 200 },
    { situation: 'the operator is busy', isBusy: true, isStarved: false, seconds: 10 },
    { situation: "the test's own process gets no CPU", isBusy: false, isStarved: true, seconds: 10.95 },
  ]) {
    it(`advances by ${seconds} s while ${situation}`, async () => {
      const real = createVirtualClock();
      const own = createPausableClock(real);
      const clock = createPacedClock({ speed: 20, isBusy: () => isBusy, signal: NEVER_ABORTED }, own);
      if (isStarved) own.pause();
      await real.advance(10_000);
      own.resume();
      await real.advance(0);
      expect(clock.monotonic()).to.equal(seconds * 1_000);
    });
  }
});
