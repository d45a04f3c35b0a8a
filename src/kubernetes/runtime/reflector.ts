import { orAborted, whenAborted } from '../../lib/abort.ts';
import { exponentialBackoff, withJitter } from '../../lib/backoff.ts';
import type { Clock } from '../../lib/clock.ts';
import { messageOf } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import type { ApiClient, ObjectList } from '../client/api-client.ts';
import { ApiError } from '../client/api-error.ts';
import type { KubernetesObject } from '../client/kubernetes-object.ts';
import type { ResourceKind } from '../client/resource-kind.ts';
import { createObjectStore, isOlderVersion, type ObjectChange } from './object-store.ts';

export type { ObjectChange } from './object-store.ts';

export interface ReflectorOptions {
  readonly client: ApiClient;
  readonly kind: ResourceKind;
  /** The namespace to watch. Defaults to all namespaces. */
  readonly namespace?: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns a random number in [0, 1). */
  readonly random?: () => number;
  /** Whether `waitForSync` also resolves if the kind is not installed (404) or is forbidden (403). */
  readonly optional?: boolean;
  /** How long each watch lasts, which is also how long one on a dead connection can go unnoticed. */
  readonly watchSeconds?: { readonly min: number; readonly max: number };
}

/** Pages are small, because an object can be a megabyte in size and a whole page is held in memory. */
const PAGE_SIZE = 20;
const WATCH_SECONDS = { min: 300, max: 600 } as const;
const BACKOFF_MS = { base: 800, cap: 30_000 } as const;
// A watch that lasted this long was healthy and resets the backoff.
const HEALTHY_MS = 10_000;

/**
 * Keeps a local cache of all objects of a kind by listing and then watching them. After an API server or
 * network error, it lists again, with exponential backoff. Only after a 429 does the watch resume from the last
 * seen `resourceVersion`, because a list would add to the server's overload.
 *
 * Handlers receive changes in order, and never receive the same version of an object twice. Intermediate
 * versions may be skipped.
 */
export type Reflector<T extends KubernetesObject> = ReturnType<typeof createReflector<T>>;

export function createReflector<T extends KubernetesObject>(options: ReflectorOptions) {
  const { client, kind, namespace, clock, logger, random = Math.random, optional = false } = options;
  const store = createObjectStore<T>();
  const synced = Promise.withResolvers<void>();
  // Mark the promise as handled, because an unhandled rejection would crash the process.
  synced.promise.catch(() => undefined);
  const scope = namespace === undefined ? {} : { namespace };
  const fields = { kind: kind.kind, ...scope };
  const handlers: ((change: ObjectChange<T>) => void)[] = [];
  let hasSynced = false;
  let isServed = true;
  // The `resourceVersion` that the next watch starts from, or undefined if the reflector must list first.
  // Watch events only move this version forward, but a new list may move it back.
  let version: string | undefined;
  let currentAttempt: AbortController | undefined;

  function deliver(changes: readonly ObjectChange<T>[], to = handlers): void {
    for (const change of changes) {
      for (const handler of to) {
        try {
          handler(change);
        } catch (error) {
          const object = change.object.metadata.name;
          logger.error({ ...fields, object, err: error }, 'Change handler failed');
        }
      }
    }
  }

  async function list(signal: AbortSignal): Promise<string> {
    const { items, resourceVersion } = await listAll<T>(client, kind, scope, signal);
    deliver(store.replace(items));
    isServed = true;
    if (!hasSynced) {
      hasSynced = true;
      synced.resolve();
      logger.info({ ...fields, objects: store.list().length }, 'Synced objects');
    }
    return resourceVersion;
  }

  async function watch(from: string, signal: AbortSignal): Promise<void> {
    const { min, max } = options.watchSeconds ?? WATCH_SECONDS;
    // Random, so that the watches of many clients do not all restart at the same moment.
    const timeoutSeconds = Math.round(min + random() * (max - min));
    const watchOptions = { ...scope, resourceVersion: from, timeoutSeconds };
    for await (const event of client.watch<T>(kind, watchOptions, signal)) {
      signal.throwIfAborted();
      isServed = true;
      if (event.type === 'Deleted') deliver(store.remove(event.object));
      else if (event.type !== 'Bookmark') deliver(store.set(event.object));
      const { resourceVersion } = event.type === 'Bookmark' ? event : event.object.metadata;
      if (!isOlderVersion(resourceVersion, version ?? from)) version = resourceVersion;
    }
  }

  /** Lists if necessary, then watches. Returns true on failure. A closed stream or a 410 is not a failure. */
  async function listAndWatch(signal: AbortSignal): Promise<boolean> {
    const attempt = new AbortController();
    const removeListener = whenAborted(signal, () => attempt.abort(signal.reason));
    currentAttempt = attempt;
    try {
      version ??= await list(attempt.signal);
      await watch(version, attempt.signal);
      logger.debug({ ...fields, resourceVersion: version }, 'Watch ended');
      return false;
    } catch (error) {
      signal.throwIfAborted();
      const status = error instanceof ApiError ? error.status : undefined;
      if (status === 404) isServed = false;
      if (optional && (status === 404 || status === 403)) synced.resolve();
      // A restored etcd counts from an earlier version, and a watch from a later one stays silent without an error.
      if (status !== 429) version = undefined;
      if (status === 410) {
        logger.info(fields, 'Resource version is too old, listing again');
        return false;
      }
      logger.warn({ ...fields, error: messageOf(error) }, 'Watch failed, trying again');
      return true;
    } finally {
      removeListener();
    }
  }

  /** Lists and watches until the signal is aborted, with exponential backoff after failures. */
  async function follow(signal: AbortSignal): Promise<never> {
    let failures = 0;
    for (;;) {
      signal.throwIfAborted();
      const startedAt = clock.monotonic();
      const hasFailed = await listAndWatch(signal);
      if (clock.monotonic() - startedAt >= HEALTHY_MS) failures = 0;
      // Several watches that end in quick succession count as failures, too.
      if (hasFailed || failures > 0) {
        const delayMs = exponentialBackoff(failures, BACKOFF_MS.base, BACKOFF_MS.cap);
        await clock.sleep(withJitter(delayMs, 0.2, random), signal);
      }
      failures += 1;
    }
  }

  return {
    /**
     * Starts the reflector, and must be called only once. After the signal is aborted, nothing more is
     * requested or delivered, but `get` and `list` still work.
     */
    start(signal: AbortSignal): void {
      follow(signal).catch((error: unknown) => {
        synced.reject(error);
        if (!signal.aborted) logger.error({ ...fields, err: error }, 'Reflector ended');
      });
    },

    /** Whether a complete list was delivered since the start. Stays true through outages. */
    hasSynced: () => hasSynced,

    /** Whether a failure has left the cache behind, and no new list has replaced its objects yet. */
    isOutdated: () => hasSynced && version === undefined,

    /** Gives up the present request and lists again, because a watch on a dead connection looks like a quiet one. */
    reconnect: () => currentAttempt?.abort(new Error('the connection may be dead')),

    /** False while the API server returns 404, which means that the kind is not installed. */
    isServed: () => isServed,

    /**
     * Resolves once `hasSynced` is true, or an optional kind turns out to be unreadable. Rejects if this
     * signal or the one passed to `start` is aborted.
     */
    async waitForSync(signal: AbortSignal): Promise<void> {
      signal.throwIfAborted();
      await orAborted(synced.promise, signal);
    },

    /**
     * Returns an object by `namespace/name`. It may be stale, so writes need a `resourceVersion`
     * precondition.
     */
    get: store.get,
    list: store.list,

    /**
     * Registers a handler and immediately passes it all known objects as `Added`. An error that the handler
     * throws is logged and does not affect other handlers.
     */
    onChange(handler: (change: ObjectChange<T>) => void): void {
      handlers.push(handler);
      deliver(
        store.list().map((object) => ({ kind: 'Added', object })),
        [handler],
      );
    },
  };
}

/** Reads all pages. Set `limit` to use larger pages for small objects. */
export async function listAll<T extends KubernetesObject>(
  client: Pick<ApiClient, 'list'>,
  kind: ResourceKind,
  scope: { readonly namespace?: string; readonly limit?: number },
  signal: AbortSignal,
): Promise<ObjectList<T>> {
  const items: T[] = [];
  let next: { readonly continue?: string } = {};
  for (;;) {
    // Omit `resourceVersion` to get a consistent read. Otherwise the API server's cache could return older
    // objects than we have already seen.
    const page: ObjectList<T> = await client.list<T>(kind, { limit: PAGE_SIZE, ...scope, ...next }, signal);
    signal.throwIfAborted();
    items.push(...page.items);
    if (page.continue === undefined) return { items, resourceVersion: page.resourceVersion };
    next = { continue: page.continue };
  }
}
