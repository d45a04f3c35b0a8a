import type { VirtualClock } from './virtual-clock.ts';

/** Advances the clock until the promise settles. */
export async function drive<T>(clock: VirtualClock, promise: Promise<T>): Promise<T> {
  let ended = false;
  const end = () => {
    ended = true;
  };
  promise.then(end, end);
  for (;;) {
    await new Promise((resolve) => setImmediate(resolve));
    const next = clock.nextDue();
    if (ended) return await promise;
    if (next !== undefined) await clock.advance(Math.max(0, next - clock.now()));
  }
}
