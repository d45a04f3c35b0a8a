import { orAborted } from '../lib/abort.ts';

/** Creates a queue that runs one job at a time. The jobs' owners, such as namespaces, take turns. */
export function createRoundRobinQueue() {
  /** The waiting jobs of each owner. The first owner in the map's insertion order is served next. */
  const waiting = new Map<string, readonly (() => void)[]>();
  let isBusy = false;

  function next(): void {
    const [first] = waiting;
    isBusy = first !== undefined;
    if (!first) return;
    const [owner, [start, ...others]] = first;
    waiting.delete(owner);
    // Move the owner to the back of the queue.
    if (others.length > 0) waiting.set(owner, others);
    start?.();
  }

  return {
    /**
     * Queues `work` and returns its result. Rejects with the signal's reason if the signal is aborted first.
     */
    async enqueue<T>(owner: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
      const turn = Promise.withResolvers<void>();
      waiting.set(owner, [...(waiting.get(owner) ?? []), turn.resolve]);
      if (!isBusy) next();
      const run = async () => {
        await turn.promise;
        try {
          signal.throwIfAborted();
          return await work();
        } finally {
          next();
        }
      };
      return await orAborted(run(), signal);
    },
  };
}
