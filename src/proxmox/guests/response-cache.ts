import { orAborted } from '../../lib/abort.ts';
import { isLocalOrForbidden } from '../../lib/local-error.ts';
import { ProxmoxError } from '../client/proxmox-error.ts';
import { MAX_RESPONSE_BYTES, type MemoryAccount, type OpenAccount } from '../responses/memory-budget.ts';
import type { ProxmoxReader, Query } from '../responses/reader.ts';

export type CachedResponse =
  | { readonly kind: 'Data'; readonly data: unknown }
  /** The node reports that the resource does not exist. */
  | { readonly kind: 'Missing' }
  /**
   * The user may not read the API path, this Proxmox version does not support it, or the recorded cluster
   * snapshot does not contain it.
   */
  | { readonly kind: 'Unavailable' }
  /** The request failed, and may succeed later. */
  | { readonly kind: 'Failed' };

export type ResponseCache = ReturnType<typeof createResponseCache>;

/** How long an error is cached. Callers that need recent data also pass this value as `maxAgeMs`. */
export const SHORT_TTL_MS = 300_000;
/** The maximum age of any cached response. */
export const LONG_TTL_MS = 3_600_000;

interface CacheEntry {
  readonly time: number;
  readonly account: MemoryAccount | undefined;
  readonly response: Promise<CachedResponse>;
  ttlMs: number;
  isPending: boolean;
}

/** Caches responses that rarely change. Entries count against the memory budget until they are evicted. */
export function createResponseCache(reader: ProxmoxReader, openAccount?: OpenAccount) {
  const entries = new Map<string, CacheEntry>();

  function evict(path: string, entry: CacheEntry): void {
    entry.account?.close();
    // A newer entry may have replaced this one.
    if (entries.get(path) === entry) entries.delete(path);
  }

  // Compare the absolute difference, because an admin may set the cluster's clock back.
  const isUsable = ({ time, ttlMs }: CacheEntry, now: number, maxAgeMs: number) =>
    Math.abs(now - time) < Math.min(ttlMs, maxAgeMs);

  /**
   * Sends the request, and throws only cluster-wide errors. It takes no signal, because several callers may
   * be waiting for the same response.
   */
  async function read(path: string, query: Query, account?: MemoryAccount): Promise<CachedResponse> {
    try {
      return { kind: 'Data', data: (await reader.get(path, query, undefined, account)).data };
    } catch (error) {
      if (!isLocalOrForbidden(error)) throw error;
      if (error.code === 'Forbidden' || error.code === 'NotImplemented') return { kind: 'Unavailable' };
      const parameterErrors = error instanceof ProxmoxError ? Object.values(error.fields) : [];
      return { kind: parameterErrors.some((text) => text.includes('does not exist')) ? 'Missing' : 'Failed' };
    }
  }

  function load(path: string, query: Query, now: number): CacheEntry {
    for (const [old, entry] of entries) {
      if (!isUsable(entry, now, LONG_TTL_MS)) evict(old, entry);
    }
    const account = openAccount?.(MAX_RESPONSE_BYTES);
    const response = read(path, query, account);
    const entry: CacheEntry = { time: now, account, response, ttlMs: SHORT_TTL_MS, isPending: true };
    response.then(
      ({ kind }) => {
        entry.isPending = false;
        if (kind === 'Data') entry.ttlMs = LONG_TTL_MS;
      },
      () => evict(path, entry),
    );
    entries.set(path, entry);
    return entry;
  }

  return {
    /**
     * Returns a response no older than `maxAgeMs`. `now` is Proxmox time, in milliseconds since the epoch.
     */
    async get(path: string, query: Query, now: number, maxAgeMs: number, signal: AbortSignal) {
      signal.throwIfAborted();
      const known = entries.get(path);
      if (known && isUsable(known, now, known.isPending ? SHORT_TTL_MS : maxAgeMs))
        return await orAborted(known.response, signal);
      if (known) evict(path, known);
      return await orAborted(load(path, query, now).response, signal);
    },
  };
}
