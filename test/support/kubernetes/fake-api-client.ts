import { isDeepStrictEqual } from 'node:util';
import type { ApiClient, WatchEvent } from '../../../src/kubernetes/client/api-client.ts';
import { ApiError, statusError } from '../../../src/kubernetes/client/api-error.ts';
import {
  type KubernetesObject,
  type NewKubernetesObject,
  type ObjectMeta,
  objectKey,
} from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import { fieldsOf, isRecord } from '../../../src/lib/fields.ts';
import { publishing } from './published-schemas.ts';
import { asStored } from './stored-value.ts';

export type ApiCall =
  'get' | 'list' | 'watch' | 'applyStatus' | 'create' | 'update' | 'patch' | 'delete' | 'evict';

/** A call with its arguments. */
export interface RecordedCall {
  readonly call: ApiCall;
  readonly kind: ResourceKind;
  readonly key?: string;
  readonly body?: object;
  readonly resourceVersion?: string;
  readonly timeoutSeconds?: number;
  readonly limit?: number;
  readonly dryRun?: boolean;
}

/**
 * An in-memory API server with resource versions, optimistic locking, paginated lists, watches and fault
 * injection.
 */
export interface FakeApiClient extends ApiClient {
  readonly calls: RecordedCall[];
  /** Creates or updates an object as a user would. A new UID replaces the object. */
  put<T extends FakeObject>(object: T): KubernetesObject;
  remove(kind: string, key: string): void;
  read<T extends KubernetesObject>(kind: string, key: string): T | undefined;
  /** All objects of a kind. */
  all<T extends KubernetesObject>(kind: string): readonly T[];
  /** Fails the next `times` calls of this method. With `after`, a write still takes effect. */
  fail(call: ApiCall, error: Error, options?: { readonly times?: number; readonly after?: boolean }): void;
  /** The n-th call of this method from now on throws. */
  failNth(call: ApiCall, count: number, error: Error, options?: { readonly after?: boolean }): void;
  /** All calls of this method for this kind throw, until the error is undefined. */
  failKind(call: ApiCall, kind: string, error: Error | undefined): void;
  /** The next call of this method never responds; it ends when it is aborted. */
  hang(call: ApiCall): void;
  /** Ends all open watches, with an error if one is given. */
  endWatches(error?: Error): void;
  /** Sends an event to all open watches as it is, whatever the state. */
  send(event: WatchEvent<KubernetesObject>): void;
  /** Discards the event history, so that a watch from an older version gets 410. */
  compact(): void;
  /** Returns a function that restores the present objects and resource version, as from a backup of etcd. */
  backUp(): () => void;
  /** The keys of the pods that a PodDisruptionBudget protects. */
  readonly protectedPods: Set<string>;
  /** The errors for the eviction of other pods, by key. */
  readonly rejectedEvictions: Map<string, Error>;
  readonly openWatches: number;
  readonly version: number;
}

export type FakeObject = NewKubernetesObject & { readonly metadata: { readonly uid?: string } };

const POD: ResourceKind = { apiVersion: 'v1', plural: 'pods', kind: 'Pod' };

type StoredObject = KubernetesObject & { readonly spec?: unknown; readonly status?: unknown };

interface LogEntry {
  readonly version: number;
  readonly event: WatchEvent<KubernetesObject>;
}

interface OpenWatch {
  readonly from: number;
  readonly kind: string;
  readonly events: WatchEvent<KubernetesObject>[];
  end: { readonly error: Error | undefined } | undefined;
  wake: () => void;
}

interface Fault {
  readonly error: Error | undefined;
  readonly after: boolean;
}

/** @param uidPrefix Keeps the UIDs of two API servers apart, as real ones are. */
export function createFakeApiClient(uidPrefix = 'uid'): FakeApiClient {
  const objects = new Map<string, StoredObject>();
  const watches = new Set<OpenWatch>();
  const faults = new Map<ApiCall, (Fault | undefined)[]>();
  const kindFaults = new Map<string, Error>();
  const calls: RecordedCall[] = [];
  const protectedPods = new Set<string>();
  const rejectedEvictions = new Map<string, Error>();
  let log: LogEntry[] = [];
  let version = 100;
  let compactedAt = 0;
  let uids = 0;

  function publish(type: 'Added' | 'Modified' | 'Deleted', object: KubernetesObject): void {
    const event = { type, object };
    log.push({ version, event });
    // Like the API server, a watch from a future version gets nothing until that version has passed.
    for (const watch of watches)
      if (watch.kind === object.kind && version > watch.from) deliver(watch, event);
  }

  function deliver(watch: OpenWatch, event: WatchEvent<KubernetesObject>): void {
    if (watch.end) return;
    watch.events.push(event);
    watch.wake();
  }

  function store<T extends FakeObject>(object: T, uid: string): StoredObject {
    const key = `${object.kind} ${objectKey(object)}`;
    const isNew = objects.get(key)?.metadata.uid !== uid;
    if (isNew && objects.has(key)) remove(object.kind, objectKey(object));
    version += 1;
    const stored: StoredObject = asStored({
      ...object,
      metadata: { ...object.metadata, uid, resourceVersion: String(version) },
    });
    objects.set(key, stored);
    publish(isNew ? 'Added' : 'Modified', stored);
    return stored;
  }

  function remove(kind: string, key: string): void {
    const object = objects.get(`${kind} ${key}`);
    if (!object) return;
    objects.delete(`${kind} ${key}`);
    version += 1;
    const metadata = { ...object.metadata, resourceVersion: String(version) };
    publish('Deleted', { ...object, metadata });
  }

  async function called(call: RecordedCall, signal: AbortSignal): Promise<Fault | undefined> {
    calls.push(call);
    signal.throwIfAborted();
    await undefined;
    const ofKind = kindFaults.get(`${call.call} ${call.kind.kind}`);
    if (ofKind) throw ofKind;
    const fault = faults.get(call.call)?.shift();
    if (!fault) return undefined;
    if (fault.error === undefined) await untilAborted(signal);
    if (!fault.after) throw fault.error;
    return fault;
  }

  function answer<T>(fault: Fault | undefined, object: object): T {
    if (fault?.error) throw fault.error;
    // Like the real client, the fake cannot verify T.
    return object as T;
  }

  return {
    calls,
    async get<T extends KubernetesObject>(
      kind: ResourceKind,
      namespace: string,
      name: string,
      signal: AbortSignal,
    ) {
      const key = `${namespace}/${name}`;
      const fault = await called({ call: 'get', kind, key }, signal);
      const object = objects.get(`${kind.kind} ${key}`);
      return object && answer<T>(fault, object);
    },
    async list(kind, options, signal) {
      const { limit = Number.POSITIVE_INFINITY } = options;
      const fault = await called({ call: 'list', kind, limit }, signal);
      const from = Number(options.continue ?? 0);
      const [label = '', value] = options.labelSelector?.split('=') ?? [];
      const node = options.fieldSelector?.replace('spec.nodeName=', '');
      const all = [...objects.values()].filter(
        ({ kind: ofKind, metadata, spec }) =>
          ofKind === kind.kind &&
          (node === undefined || fieldsOf(spec).nodeName === node) &&
          (value === undefined || metadata.labels?.[label] === value) &&
          (options.namespace === undefined || metadata.namespace === options.namespace),
      );
      return answer(fault, {
        items: all.slice(from, from + limit),
        resourceVersion: String(version),
        ...(from + limit < all.length ? { continue: String(from + limit) } : {}),
      });
    },
    async *watch<T extends KubernetesObject>(
      kind: ResourceKind,
      options: { readonly resourceVersion: string; readonly timeoutSeconds: number },
      signal: AbortSignal,
    ): AsyncGenerator<WatchEvent<T>> {
      const { resourceVersion, timeoutSeconds } = options;
      await called({ call: 'watch', kind, resourceVersion, timeoutSeconds }, signal);
      if (Number(resourceVersion) < compactedAt) throw apiError(410);
      const events = log
        .filter(({ version: at, event }) => at > Number(resourceVersion) && isOf(kind, event))
        .map(({ event }) => event);
      const watch: OpenWatch = {
        kind: kind.kind,
        from: Number(resourceVersion),
        events,
        end: undefined,
        wake: () => undefined,
      };
      const onAbort = () => watch.wake();
      signal.addEventListener('abort', onAbort);
      watches.add(watch);
      try {
        for (;;) {
          signal.throwIfAborted();
          const event = watch.events.shift();
          if (event) yield event as WatchEvent<T>;
          else if (watch.end?.error) throw watch.end.error;
          else if (watch.end) return;
          else
            await new Promise<void>((resolve) => {
              watch.wake = resolve;
            });
        }
      } finally {
        signal.removeEventListener('abort', onAbort);
        watches.delete(watch);
      }
    },
    async applyStatus<T extends KubernetesObject>(
      kind: ResourceKind,
      object: KubernetesObject & { readonly status: object },
      _fieldManager: string,
      signal: AbortSignal,
    ) {
      const key = objectKey(object);
      const fault = await called({ call: 'applyStatus', kind, key, body: object }, signal);
      const present = objects.get(`${kind.kind} ${key}`);
      if (!present) throw apiError(404);
      if (present.metadata.resourceVersion !== object.metadata.resourceVersion) throw apiError(409);
      const status = asStored(object.status);
      if (isDeepStrictEqual(present.status, status)) return answer<T>(fault, present);
      return answer<T>(fault, store({ ...present, status }, present.metadata.uid));
    },
    async create(kind, object, signal) {
      const key = objectKey(object);
      const fault = await called({ call: 'create', kind, key, body: object }, signal);
      if (objects.has(`${kind.kind} ${key}`)) throw apiError(409);
      uids += 1;
      return answer(fault, store(object, `${uidPrefix}-${uids}`));
    },
    async update(kind, object, signal) {
      const key = objectKey(object);
      const fault = await called({ call: 'update', kind, key, body: object }, signal);
      const present = objects.get(`${kind.kind} ${key}`);
      if (!present) throw apiError(404);
      if (present.metadata.resourceVersion !== object.metadata.resourceVersion) throw apiError(409);
      return answer(fault, store(object, present.metadata.uid));
    },
    async patch(kind, { namespace, name }, patch, signal) {
      const key = `${namespace}/${name}`;
      const fault = await called({ call: 'patch', kind, key, body: patch }, signal);
      const present = objects.get(`${kind.kind} ${key}`);
      if (!present) throw apiError(404);
      const { metadata: changed }: { readonly metadata?: Partial<ObjectMeta> } = patch;
      const { resourceVersion = present.metadata.resourceVersion } = changed ?? {};
      if (present.metadata.resourceVersion !== resourceVersion) throw apiError(409);
      const stored = store(merged(present, patch), present.metadata.uid);
      const { metadata } = stored;
      if (metadata.deletionTimestamp !== undefined && !metadata.finalizers?.length) remove(kind.kind, key);
      return answer(fault, stored);
    },
    async delete(kind, { namespace, name }, signal) {
      const key = `${namespace}/${name}`;
      const fault = await called({ call: 'delete', kind, key }, signal);
      if (!objects.has(`${kind.kind} ${key}`)) throw apiError(404);
      remove(kind.kind, key);
      answer(fault, {});
    },
    async evict({ namespace, name }, signal, { dryRun = false } = {}) {
      const key = `${namespace}/${name}`;
      const fault = await called({ call: 'evict', kind: POD, key, dryRun }, signal);
      if (protectedPods.has(key)) throw apiError(429);
      if (rejectedEvictions.has(key)) throw rejectedEvictions.get(key);
      if (!dryRun) remove('Pod', key);
      answer(fault, {});
    },
    protectedPods,
    rejectedEvictions,
    getDocument: publishing(),
    may: async ({ verb, kind }) => fieldsOf(kindFaults.get(`${verb} ${kind.kind}`)).status !== 403,
    put(object) {
      const known = objects.get(`${object.kind} ${objectKey(object)}`);
      if (!known) uids += 1;
      return store(object, object.metadata.uid ?? known?.metadata.uid ?? `${uidPrefix}-${uids}`);
    },
    remove,
    read: <T extends KubernetesObject>(kind: string, key: string) =>
      objects.get(`${kind} ${key}`) as T | undefined,
    all: <T extends KubernetesObject>(kind: string) =>
      [...objects.values()].filter((object) => object.kind === kind) as unknown as readonly T[],
    fail(call, error, { times = 1, after = false } = {}) {
      const added = Array.from({ length: times }, () => ({ error, after }));
      faults.set(call, [...(faults.get(call) ?? []), ...added]);
    },
    failNth(call, count, error, { after = false } = {}) {
      const spared = Array.from({ length: count - 1 }, () => undefined);
      faults.set(call, [...(faults.get(call) ?? []), ...spared, { error, after }]);
    },
    failKind(call, kind, error) {
      if (error) kindFaults.set(`${call} ${kind}`, error);
      else kindFaults.delete(`${call} ${kind}`);
    },
    hang(call) {
      faults.set(call, [...(faults.get(call) ?? []), { error: undefined, after: false }]);
    },
    endWatches(error) {
      for (const watch of watches) {
        watch.end = { error };
        watch.wake();
      }
    },
    send(event) {
      for (const watch of watches) deliver(watch, event);
    },
    compact() {
      log = [];
      compactedAt = version;
    },
    backUp() {
      const backup = { objects: [...objects], log: [...log], version };
      return () => {
        objects.clear();
        for (const [key, object] of backup.objects) objects.set(key, object);
        log = [...backup.log];
        version = backup.version;
      };
    },
    get openWatches() {
      return watches.size;
    },
    get version() {
      return version;
    },
  };
}

/** Returns the error that the real client throws for this HTTP status, or for a missing response. */
export function apiError(status: number | undefined) {
  const code =
    status === 409
      ? 'Conflict'
      : status === 404
        ? 'ObjectGone'
        : status === undefined || status === 429 || status >= 500
          ? 'ApiServerUnavailable'
          : 'ApiServerRefused';
  return new ApiError(code, `the API server answered ${status}`, status === undefined ? {} : { status });
}

/** Returns the error that the real client throws for a 403 response to an eviction. */
export function forbiddenEviction(message: string) {
  return statusError({ method: 'POST', path: '/eviction' }, 403, JSON.stringify({ message }));
}

function isOf(kind: ResourceKind, event: WatchEvent<KubernetesObject>): boolean {
  return event.type !== 'Bookmark' && event.object.kind === kind.kind;
}

function untilAborted(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true });
  });
}

/** Applies a JSON merge patch (RFC 7396). */
export function merged<T extends object>(object: T, patch: object): T {
  const result: Record<string, unknown> = Object.fromEntries(Object.entries(object));
  for (const [name, value] of Object.entries(patch)) {
    const before = result[name];
    if (value === null) delete result[name];
    else result[name] = isRecord(value) ? merged(isRecord(before) ? before : {}, value) : value;
  }
  return result as T;
}
