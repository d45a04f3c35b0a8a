/**
 * Runs tasks one after another, in order. If a task takes longer than `nextAfterMs`, the next one starts
 * anyway, up to `limit` concurrent tasks.
 */
export function createConcurrencyLimit(
  limit: number,
  nextAfterMs: number,
): <T>(task: () => Promise<T>) => Promise<T> {
  // The queue is two stacks, because `shift` copies a long array, and a command may queue 30,000 requests.
  let arrived: (() => void)[] = [];
  let nextLast: (() => void)[] = [];
  let running = 0;
  let isBlocked = false;

  function startNext(): void {
    if (isBlocked || running >= limit) return;
    if (nextLast.length === 0) [nextLast, arrived] = [arrived.reverse(), []];
    nextLast.pop()?.();
  }

  return async (task) => {
    const turn = Promise.withResolvers<void>();
    let timer: NodeJS.Timeout | undefined;
    let isBlocking = true;
    const unblockNext = () => {
      if (isBlocking) isBlocked = false;
      isBlocking = false;
      startNext();
    };
    arrived.push(() => {
      running += 1;
      isBlocked = true;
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
