import type { Clock } from '../../lib/clock.ts';

/** From this many waiting requests on, the time that further connections save is worth their handshakes. */
const BULK_QUEUE_LENGTH = 4;
/** After a pause this long, the connections of a bulk read have closed. */
const BULK_PAUSE_MS = 4_000;

/** Recognises a bulk read, which is worth further connections. It begins with a queue, and ends with a pause. */
export function createBulkDetector(clock: Pick<Clock, 'monotonic'>): (waiting: number) => boolean {
  let endsAt = Number.NEGATIVE_INFINITY;
  return (waiting) => {
    const isBulk = waiting >= BULK_QUEUE_LENGTH || clock.monotonic() < endsAt;
    if (isBulk) endsAt = clock.monotonic() + BULK_PAUSE_MS;
    return isBulk;
  };
}

/**
 * Runs tasks one after another, in order. If a task takes longer than `nextAfterMs`, the next one starts
 * anyway, up to `limit` concurrent tasks. While `isBulk` returns true, only `limit` applies.
 */
export function createConcurrencyLimit(
  limit: number,
  nextAfterMs: number,
  isBulk: (waiting: number) => boolean = () => false,
): <T>(task: () => Promise<T>) => Promise<T> {
  // The queue is two stacks, because `shift` copies a long array, and a command may queue 30,000 requests.
  let arrived: (() => void)[] = [];
  let nextLast: (() => void)[] = [];
  let running = 0;
  const blocking = new Set<object>();

  function startNext(): void {
    const mayOverlap = isBulk(arrived.length + nextLast.length);
    while (running < limit && (mayOverlap || blocking.size === 0) && arrived.length + nextLast.length > 0) {
      if (nextLast.length === 0) [nextLast, arrived] = [arrived.reverse(), []];
      nextLast.pop()?.();
    }
  }

  return async (task) => {
    const turn = Promise.withResolvers<void>();
    let timer: NodeJS.Timeout | undefined;
    const unblockNext = () => {
      blocking.delete(turn);
      startNext();
    };
    arrived.push(() => {
      running += 1;
      blocking.add(turn);
      timer = setTimeout(unblockNext, nextAfterMs);
      turn.resolve();
    });
    startNext();
    await turn.promise;
    try {
      return await task();
    } finally {
      clearTimeout(timer);
      running -= 1;
      unblockNext();
    }
  };
}
