import { getEventListeners } from 'node:events';
import { expect } from 'chai';
import { orAborted, whenAborted, withTimeout } from '../../../src/lib/abort.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const REASON = new Error('stopped');

describe('whenAborted', () => {
  it('gives a signal one event listener however many wait for it, and none once nobody waits', () => {
    const { signal } = new AbortController();
    const removers = Array.from({ length: 100 }, () => whenAborted(signal, () => undefined));
    expect(getEventListeners(signal, 'abort')).to.have.lengthOf(1);
    for (const remove of removers) remove();
    expect(getEventListeners(signal, 'abort')).to.deep.equal([]);
  });

  it('calls the remaining listeners in order after another one was removed', () => {
    const controller = new AbortController();
    const called: number[] = [];
    const removers = [1, 2, 3].map((each) => whenAborted(controller.signal, () => called.push(each)));
    removers[1]?.();
    controller.abort();
    expect(called).to.deep.equal([1, 3]);
  });

  it('calls the listener immediately when the signal is aborted already', () => {
    let calls = 0;
    whenAborted(AbortSignal.abort(), () => {
      calls += 1;
    });
    expect(calls).to.equal(1);
  });

  it('calls the listener later, but not after it was removed', () => {
    const controller = new AbortController();
    const called: string[] = [];
    whenAborted(controller.signal, () => called.push('kept'));
    whenAborted(controller.signal, () => called.push('removed'))();
    expect(called).to.deep.equal([]);
    controller.abort();
    expect(called).to.deep.equal(['kept']);
  });
});

describe('orAborted', () => {
  const settled = (promise: Promise<unknown>) => promise.catch((error: unknown) => error);

  it('settles as the promise does while the signal is not aborted', async () => {
    const { signal } = new AbortController();
    expect(await orAborted(Promise.resolve(1), signal)).to.equal(1);
    expect(await settled(orAborted(Promise.reject(REASON), signal))).to.equal(REASON);
  });

  it("rejects with the signal's reason when that comes first", async () => {
    const never = new Promise(() => undefined);
    const controller = new AbortController();
    const waiting = settled(orAborted(never, controller.signal));
    controller.abort(REASON);
    expect(await waiting).to.equal(REASON);
    expect(await settled(orAborted(never, controller.signal))).to.equal(REASON);
  });
});

describe('withTimeout', () => {
  function setUp(parent: AbortSignal) {
    const clock = createVirtualClock();
    const work = Promise.withResolvers<void>();
    const { promise, resolve } = Promise.withResolvers<AbortSignal>();
    const ended = withTimeout({ clock, milliseconds: 90_000 }, parent, async (signal) => {
      resolve(signal);
      await work.promise;
    });
    const end = async () => {
      work.resolve();
      await ended;
    };
    return { clock, signal: promise, end };
  }

  it('aborts when the time is up', async () => {
    const { clock, signal } = setUp(new AbortController().signal);
    await clock.advance(89_999);
    expect((await signal).aborted).to.equal(false);
    await clock.advance(1);
    expect((await signal).reason).to.include({ message: 'no data received for 90 s' });
  });

  it('aborts with the reason of the signal it was given, from the start if that is aborted', async () => {
    const parent = new AbortController();
    const { signal } = setUp(parent.signal);
    parent.abort(REASON);
    expect((await signal).reason).to.equal(REASON);
    expect((await setUp(parent.signal).signal).reason).to.equal(REASON);
  });

  it('leaves no timer behind', async () => {
    const { clock, end } = setUp(new AbortController().signal);
    await end();
    expect(clock.nextDue()).to.equal(undefined);
  });
});
