import { request } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServerProcess } from './server-process.ts';

/** Each poll costs both sides a TLS handshake. */
const POLL_MS = 250;
/** The startup timeout. An idle machine needs three seconds. */
const GIVE_UP_MS = 120_000;

/**
 * Resolves when `url` responds with 200 to the bearer `token`.
 *
 * @throws Error with the logs if one of `processes` exits or two minutes pass. On abort, throws the signal's
 *   reason.
 */
export async function waitUntilReady(server: {
  readonly url: string;
  readonly token: string;
  readonly processes: readonly ServerProcess[];
  readonly signal?: AbortSignal | undefined;
}): Promise<void> {
  const deadline = Date.now() + GIVE_UP_MS;
  while ((await statusOf(server.url, server.token)) !== 200) {
    server.signal?.throwIfAborted();
    const ended = server.processes.find((candidate) => !candidate.isRunning());
    if (ended !== undefined) throw new Error(`${ended.name} ended before it was ready:\n${ended.logTail()}`);
    if (Date.now() > deadline) throw new Error(notReady(server.url, server.processes));
    await sleep(POLL_MS);
  }
}

function notReady(url: string, processes: readonly ServerProcess[]): string {
  const logs = processes.map((candidate) => `--- ${candidate.name}\n${candidate.logTail()}`);
  return [`${url} is not ready after ${GIVE_UP_MS / 1000} s.`, ...logs].join('\n');
}

/**
 * Returns the HTTP status. The certificate is not verified, because this only checks whether the server is
 * up.
 */
function statusOf(url: string, token: string): Promise<number | undefined> {
  return new Promise((resolve) => {
    const probe = request(url, {
      rejectUnauthorized: false,
      headers: { authorization: `Bearer ${token}` },
      timeout: 2_000,
    });
    probe.on('response', (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    probe.on('timeout', () => probe.destroy());
    probe.on('error', () => resolve(undefined));
    probe.end();
  });
}
