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
  let isHeld = false;

  function beginNext(): void {
    if (!isHeld && running < limit) waiting.shift()?.();
  }

  return async (task) => {
    const turn = Promise.withResolvers<void>();
    let timer: NodeJS.Timeout | undefined;
    let holds = true;
    const letNextBegin = () => {
      if (holds) isHeld = false;
      holds = false;
      beginNext();
    };
    waiting.push(() => {
      running += 1;
      isHeld = true;
      timer = setTimeout(letNextBegin, nextAfterMs);
      turn.resolve();
    });
    beginNext();
    await turn.promise;
    try {
      return await task();
    } finally {
      clearTimeout(timer);
      running -= 1;
      letNextBegin();
    }
  };
}
