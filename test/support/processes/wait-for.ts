import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 100;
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
  const deadline = Date.now() + WAIT_TIMEOUT_MS;
  for (;;) {
    const { state, error } = await attempt(read);
    if (state !== undefined && holds(state)) return state;
    if (Date.now() > deadline) {
      const last = error ?? JSON.stringify(state, undefined, 1);
      throw new Error(`Not within ${WAIT_TIMEOUT_MS / 1000} s: ${what}. Last seen: ${last}`);
    }
    await sleep(POLL_MS);
  }
}

async function attempt<T>(read: () => T | Promise<T>): Promise<{ state?: T; error?: string }> {
  try {
    return { state: await read() };
  } catch (error) {
    return { error: String(error) };
  }
}
