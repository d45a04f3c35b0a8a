/**
 * Runs tasks one after another, in order. If a task takes longer than `nextAfterMs`, the next one starts
 * anyway, up to `limit` concurrent tasks.
 */
export function createConcurrencyLimit(
  limit: number,
  nextAfterMs: number,
): <T>(task: () => Promise<T>) => Promise<T> {
  const waiting: (() => void)[] = [];
  let running = 0;
  let isBlocked = false;

  function startNext(): void {
    if (!isBlocked && running < limit) waiting.shift()?.();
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
    waiting.push(() => {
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
