import { getEventListeners } from 'node:events';
import { mock } from 'node:test';
import { expect } from 'chai';
import { systemClock } from '../../../src/lib/clock.ts';

describe('sleeping on the system clock', () => {
  const reason = new Error('stopped');
  const outcomeOf = (sleeping: Promise<void>) =>
    sleeping.then(
      () => 'woke',
      (error: unknown) => error,
    );
  const timers = () => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;

  it('leaves no listener on the signal', async () => {
    const { signal } = new AbortController();

    await systemClock.sleep(0, signal);

    expect(getEventListeners(signal, 'abort')).to.deep.equal([]);
  });

  it('rejects with the reason of a signal that is already aborted', async () => {
    expect(await outcomeOf(systemClock.sleep(0, AbortSignal.abort(reason)))).to.equal(reason);
  });

  it('rejects with the reason of an abort, and clears its timer', async () => {
    const controller = new AbortController();
    const before = timers();

    const sleeping = systemClock.sleep(60_000, controller.signal);
    const during = timers();
    controller.abort(reason);

    expect([during, timers()]).to.deep.equal([before + 1, before]);
    expect(await outcomeOf(sleeping)).to.equal(reason);
  });

  it("lasts longer than Node's longest timer", async () => {
    const longest = 2 ** 31 - 1;
    mock.timers.enable({ apis: ['setTimeout'] });
    try {
      const outcome = outcomeOf(systemClock.sleep(longest + 1_000));
      const current = () => Promise.race([outcome, new Promise(setImmediate).then(() => 'asleep')]);

      mock.timers.tick(longest);
      mock.timers.tick(999);
      expect(await current()).to.equal('asleep');
      mock.timers.tick(1);
      expect(await current()).to.equal('woke');
    } finally {
      mock.timers.reset();
    }
  });
});
