import { whenAborted } from '../../lib/abort.ts';
import { exponentialBackoff, withJitter } from '../../lib/backoff.ts';
import type { Clock } from '../../lib/clock.ts';
import { createFairBacklog, type Fairness, NO_FAIRNESS } from './fair-backlog.ts';

/** Observes the queue for metrics. */
export interface WorkQueueObserver {
  /** Called when a key is added that was not already waiting. */
  added(key: string): void;
  taken(key: string): void;
  done(key: string): void;
  /** Called when a failed key is requeued with backoff. */
  retried(key: string): void;
}

export interface WorkQueueOptions {
  readonly clock: Clock;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly observer?: WorkQueueObserver;
  /** Shares the workers fairly among tenants, such as namespaces. By default, the queue is FIFO. */
  readonly fairness?: Fairness;
}

/** The retry backoff. The cap ensures a retry within about a minute after a problem is fixed. */
const BACKOFF_MS = { base: 1_000, cap: 60_000 } as const;

/** Keys of objects that need work. Behaves like client-go's rate limiting work queue. */
export type WorkQueue = ReturnType<typeof createWorkQueue>;

export function createWorkQueue({ clock, random, observer, fairness = NO_FAIRNESS }: WorkQueueOptions) {
  // `dirty` holds the keys that need work, and `processing` holds the keys that workers have taken. `ready`
  // holds each key that is in `dirty` but not in `processing`. As a result, two workers never process the
  // same key concurrently. If a key is added during its processing, it is processed again afterwards.
  const dirty = new Set<string>();
  const processing = new Set<string>();
  const ready = createFairBacklog(fairness);
  // The callbacks of idle workers. A worker waits here only while no key can be taken. Passing undefined to a
  // callback makes that worker exit.
  const waiters = new Set<(key: string | undefined) => void>();
  const timers = new Map<string, { readonly due: number; readonly controller: AbortController }>();
  const failures = new Map<string, number>();
  let shuttingDown = false;

  function add(key: string): void {
    if (shuttingDown || dirty.has(key)) return;
    dirty.add(key);
    observer?.added(key);
    if (processing.has(key)) return;
    ready.add(key);
    serveWaiters();
  }

  /**
   * Adds the key after a delay. If the key is already scheduled, the earlier time wins. A call to `add` does
   * not cancel the timer.
   */
  function addAfter(key: string, milliseconds: number): void {
    if (shuttingDown) return;
    if (milliseconds <= 0) {
      add(key);
      return;
    }
    const due = clock.monotonic() + milliseconds;
    const existing = timers.get(key);
    if (existing && existing.due <= due) return;
    existing?.controller.abort();
    const controller = new AbortController();
    timers.set(key, { due, controller });
    clock.sleep(milliseconds, controller.signal).then(
      () => {
        timers.delete(key);
        add(key);
      },
      () => undefined,
    );
  }

  function take(): string | undefined {
    const key = ready.take();
    if (key === undefined) return undefined;
    dirty.delete(key);
    processing.add(key);
    observer?.taken(key);
    return key;
  }

  function isDrained(): boolean {
    return shuttingDown && dirty.size === 0;
  }

  function serveWaiters(): void {
    for (const waiter of waiters) {
      const key = take();
      if (key === undefined && !isDrained()) return;
      waiters.delete(waiter);
      waiter(key);
    }
  }

  return {
    add,
    addAfter,

    /** Adds the key with exponential backoff, which grows with every call until `forget`. */
    addRateLimited(key: string): void {
      const count = failures.get(key) ?? 0;
      failures.set(key, count + 1);
      observer?.retried(key);
      // Add jitter, so that keys that failed for the same reason are not all retried at the same time.
      addAfter(key, withJitter(exponentialBackoff(count, BACKOFF_MS.base, BACKOFF_MS.cap), 0.1, random));
    },

    /** Resets the key's backoff. Does not remove the key from the queue. */
    forget(key: string): void {
      failures.delete(key);
    },

    /** How often `addRateLimited` was called since the last `forget`. */
    retries: (key: string) => failures.get(key) ?? 0,

    /**
     * Waits for the next key that the fairness limits allow. No other worker gets that key until `done`.
     * Returns undefined if the signal is aborted, or if the queue is empty after `shutDown`.
     */
    async next(signal: AbortSignal): Promise<string | undefined> {
      if (signal.aborted) return undefined;
      const key = take();
      if (key !== undefined || isDrained()) return key;
      const { promise, resolve } = Promise.withResolvers<string | undefined>();
      waiters.add(resolve);
      const removeListener = whenAborted(signal, () => {
        waiters.delete(resolve);
        resolve(undefined);
      });
      return await promise.finally(removeListener);
    },

    done(key: string): void {
      processing.delete(key);
      ready.done(key);
      observer?.done(key);
      if (dirty.has(key)) ready.add(key);
      serveWaiters();
    },

    /** Stops accepting keys and drops the delayed ones. */
    shutDown(): void {
      shuttingDown = true;
      for (const { controller } of timers.values()) controller.abort();
      timers.clear();
      serveWaiters();
    },

    /** How many keys wait for a worker. */
    get length(): number {
      return ready.length;
    },
  };
}
