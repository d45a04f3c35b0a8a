import type { ReconcileResult } from '../../../src/kubernetes/runtime/controller.ts';
import { exponentialBackoff } from '../../../src/lib/backoff.ts';
import type { Clock } from '../../../src/lib/clock.ts';
import { isBug } from '../commands/bugs.ts';

/**
 * A work queue for tests that drive reconciles themselves. It holds each key once, at its earliest due time.
 */
export interface ReconcileQueue {
  /** Makes a key due immediately. */
  add(key: string): void;
  /** Requeues a key if its reconcile result asks for it. */
  schedule(key: string, result: ReconcileResult): void;
  /** Returns the next key and its due time on the monotonic clock. */
  next(): readonly [string, number] | undefined;
  /** Removes a key, and returns why it was due. Throws if the key is in a busy loop. */
  take(key: string): 'Timer' | 'Change';
  clear(): void;
}

/** A key that is due this often while no time passes is in a busy loop, which would never let the test end. */
const MAX_TAKES_AT_ONCE = 100;

export function createReconcileQueue(clock: Clock): ReconcileQueue {
  const due = new Map<string, number>();
  const added = new Set<string>();
  const failures = new Map<string, number>();
  const takes = new Map<string, { readonly at: number; readonly count: number }>();

  function pause(key: string): number {
    const count = failures.get(key) ?? 0;
    failures.set(key, count + 1);
    return exponentialBackoff(count, 1_000, 60_000);
  }

  return {
    add(key) {
      added.add(key);
      due.set(key, clock.monotonic());
    },
    schedule(key, result) {
      if (result.kind !== 'Retry') failures.delete(key);
      const milliseconds =
        result.kind === 'Done'
          ? undefined
          : result.kind === 'RequeueAfter'
            ? result.milliseconds
            : Math.min(pause(key), result.withinMs ?? Number.POSITIVE_INFINITY);
      if (milliseconds === undefined) return;
      due.set(key, Math.min(due.get(key) ?? Number.POSITIVE_INFINITY, clock.monotonic() + milliseconds));
    },
    next: () => [...due].toSorted((left, right) => left[1] - right[1])[0],
    take(key) {
      const [at, last] = [clock.monotonic(), takes.get(key)];
      const count = last?.at === at ? last.count + 1 : 1;
      if (count > MAX_TAKES_AT_ONCE) throw new Error(`${key} is reconciled in a busy loop.`);
      takes.set(key, { at, count });
      due.delete(key);
      return added.delete(key) ? 'Change' : 'Timer';
    },
    clear() {
      due.clear();
      added.clear();
      failures.clear();
    },
  };
}

/**
 * Returns the result of a reconcile, which is a retry after an expected error. Throws after a programming error.
 *
 * @param logged The bugs that the reconciler has caught itself.
 */
export async function rethrowingBugs(
  reconcile: Promise<ReconcileResult>,
  logged: unknown[],
): Promise<ReconcileResult> {
  const result = await reconcile.catch((error: unknown) => ({ kind: 'Retry', error }) as const);
  if ('error' in result && isBug(result.error)) throw result.error;
  if (logged.length > 0) throw logged.shift();
  return result;
}
