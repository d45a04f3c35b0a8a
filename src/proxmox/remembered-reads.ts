import { isOperatorError } from '../lib/errors.ts';
import type { ProxmoxClient } from './client/client.ts';
import { saysCephIsAbsent } from './nodes/ceph.ts';
import type { MemoryAccount } from './responses/memory-budget.ts';
import type { ProxmoxReader } from './responses/reader.ts';

/** Sends each read once, for work that asks the same questions again within a short time. No failure is remembered. */

/** Proxmox also uses errors to state two facts: that its version lacks a path, and that a node has no Ceph. */
function isFailure(error: unknown): boolean {
  return !isOperatorError(error, 'NotImplemented') && !saysCephIsAbsent(error);
}

/**
 * Returns a client that answers a repeated GET with the first response that is no failure. Concurrent GETs share one request.
 *
 * @param account Holds the remembered responses.
 */
export function rememberingClient(client: ProxmoxClient, account?: MemoryAccount): ProxmoxClient {
  const responses = new Map<string, ReturnType<ProxmoxReader['get']>>();
  return {
    ...client,
    async get(path, query = {}, signal = undefined) {
      signal?.throwIfAborted();
      const key = JSON.stringify([path, query]);
      const known = responses.get(key);
      if (known) return await known;
      const response = client.get(path, query, signal, account);
      responses.set(key, response);
      response.catch((error: unknown) => {
        if (isFailure(error)) responses.delete(key);
      });
      return await response;
    },
  };
}

/**
 * Returns a function that runs a read of several requests, unless it has a result for that key. Such a read may report a
 * failed request in its result instead of throwing, so a result is remembered only if no request has failed.
 */
export function rememberingResults<T>(client: ProxmoxReader) {
  const results = new Map<string, T>();
  return async (key: string, read: (reader: ProxmoxReader) => Promise<T>): Promise<T> => {
    const known = results.get(key);
    if (known !== undefined) return known;
    let hasFailed = false;
    const result = await read({
      get: (...request) =>
        client.get(...request).catch((error: unknown) => {
          hasFailed ||= isFailure(error);
          throw error;
        }),
    });
    if (!hasFailed) results.set(key, result);
    return result;
  };
}
