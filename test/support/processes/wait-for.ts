import { setTimeout as sleep } from 'node:timers/promises';

const MIN_PAUSE_MS = 100;
const MAX_PAUSE_MS = 3_000;
/** The timeout. A probe or interval that takes ten seconds may take ten times as long on a busy machine. */
export const WAIT_TIMEOUT_MS = 120_000;

/**
 * Polls until a value satisfies `holds`, and returns it. A read that throws is retried.
 *
 * @throws Error after two minutes, showing the last value.
 */
export async function waitFor<T>(
  what: string,
  read: () => T | Promise<T>,
  holds: (state: T) => boolean,
): Promise<T> {
  const startedAt = Date.now();
  const deadline = startedAt + WAIT_TIMEOUT_MS;
  for (;;) {
    const readAt = Date.now();
    const { state, error } = await attempt(read);
    if (state !== undefined && holds(state)) return state;
    if (Date.now() > deadline) {
      const last = error ?? JSON.stringify(state, undefined, 1);
      throw new Error(`Not within ${WAIT_TIMEOUT_MS / 1000} s: ${what}. Last seen: ${last}`);
    }
    await sleep(pauseAfter(Date.now() - readAt, Date.now() - startedAt));
  }
}

/** A costly read, such as one that starts kubectl, is repeated less often the longer the wait has lasted. */
function pauseAfter(readMs: number, waitedMs: number): number {
  return Math.max(MIN_PAUSE_MS, Math.min(15 * readMs, waitedMs, MAX_PAUSE_MS));
}

async function attempt<T>(read: () => T | Promise<T>): Promise<{ state?: T; error?: string }> {
  try {
    return { state: await read() };
  } catch (error) {
    return { error: String(error) };
  }
}
