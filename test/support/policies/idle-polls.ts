import type { ReconcileResult } from '../../../src/kubernetes/runtime/controller.ts';
import type { Clock } from '../../../src/lib/clock.ts';

/** So many idle polls in a row are all made. */
const EXACT_POLLS = 3;
const GROWTH = 1.5;
const MAX_GAP_MS = 120_000;

interface Poll {
  readonly delayMs: number;
  readonly idleCount: number;
  /** When the last poll was made, on the monotonic clock. */
  readonly madeAtMs: number;
}

/**
 * Wraps `reconcile` so that it leaves out more and more of a key's polls while nobody writes to the API server.
 * The last poll before `endMs` is made, and so is a reconcile that anything but the poll's timer has caused.
 */
export function skippingIdlePolls(
  reconcile: (key: string) => Promise<ReconcileResult>,
  { clock, api }: { readonly clock: Clock; readonly api: { readonly version: number } },
  endMs: number,
) {
  const polls = new Map<string, Poll>();
  let { version } = api;

  function canSkip({ delayMs, idleCount, madeAtMs }: Poll): boolean {
    const gapMs = Math.min(delayMs * GROWTH ** (idleCount - EXACT_POLLS), MAX_GAP_MS);
    return clock.monotonic() + delayMs <= Math.min(madeAtMs + gapMs, endMs);
  }

  return async (key: string, cause: 'Timer' | 'Change'): Promise<ReconcileResult> => {
    if (api.version !== version) polls.clear();
    version = api.version;
    const last = cause === 'Timer' ? polls.get(key) : undefined;
    if (last && canSkip(last)) return { kind: 'RequeueAfter', milliseconds: last.delayMs };
    polls.delete(key);
    const result = await reconcile(key);
    if (result.kind !== 'RequeueAfter') return result;
    // A delay that changes counts down to something, and is no poll.
    const idleCount = last?.delayMs === result.milliseconds ? last.idleCount + 1 : 0;
    polls.set(key, { delayMs: result.milliseconds, idleCount, madeAtMs: clock.monotonic() });
    return result;
  };
}
