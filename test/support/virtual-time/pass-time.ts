import type { Traffic } from './traffic.ts';
import type { VirtualClock } from './virtual-clock.ts';

/**
 * Advances time from one timer to the next, but only while no request is in flight. Stops at `done` or after
 * `milliseconds`, and returns whether `done` was reached.
 */
export async function passTime(
  clock: VirtualClock,
  traffic: Traffic,
  milliseconds: number,
  done: () => boolean = () => false,
): Promise<boolean> {
  const end = clock.now() + milliseconds;
  for (;;) {
    await traffic.quiet();
    if (done()) return true;
    const due = clock.nextDue();
    if (due === undefined || due > end) break;
    // Round up, so that a fraction of a millisecond does not keep the timer from firing.
    await clock.advance(Math.max(0, Math.ceil(due - clock.now())));
  }
  await clock.advance(Math.max(0, end - clock.now()));
  await traffic.quiet();
  return done();
}
