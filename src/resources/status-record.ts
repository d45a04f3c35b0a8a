import { type ConditionUpdate, withConditions } from '../api/condition-updates.ts';
import type { Condition } from '../api/generated/condition.ts';
import type { StatusStore, StatusUpdate } from '../api/status-store.ts';
import type { KubernetesObject } from '../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext } from '../kubernetes/runtime/controller.ts';
import { persistStatusChange, statusEquals, writeStatus } from '../kubernetes/runtime/status-writer.ts';
import type { Clock } from '../lib/clock.ts';
import { OperatorError } from '../lib/errors.ts';
import type { ControllerClient } from './controller-client.ts';
import { FIELD_MANAGER, type OwnKind } from './kinds.ts';

export interface Status {
  readonly conditions?: readonly Condition[];
}

export interface ObjectWithStatus<S> extends KubernetesObject {
  readonly status?: S;
}

/** Reads and writes one object's status during a reconcile. */
export interface StatusRecord<T, S> extends StatusStore<S> {
  /** The object as it was last read or written. */
  readonly object: T;
  /** Like `store`, but also updates conditions for the current generation. */
  storeConditions(conditions: readonly ConditionUpdate[], change?: StatusUpdate<S>): Promise<void>;
}

/** A record that can also change the object's finalizers. */
export interface FinalizerRecord<T, S> extends StatusRecord<T, S> {
  /** Adds or removes a finalizer. Throws Conflict if the object has changed since it was read. */
  setFinalizer(finalizer: string, isPresent: boolean): Promise<void>;
}

/** Returns the object's status, or an empty one. The cast is safe, because all status fields are optional. */
function statusOf<S>({ status }: ObjectWithStatus<S>): S {
  return status ?? ({} as S);
}

export function recordOf<T extends ObjectWithStatus<S>, S extends Status>(
  backend: Omit<StatusRecord<T, S>, 'status' | 'storeConditions'>,
  clock: Pick<Clock, 'now'>,
): StatusRecord<T, S> {
  return {
    get object() {
      return backend.object;
    },
    get status() {
      return statusOf(backend.object);
    },
    store: backend.store,
    storeWithRetry: backend.storeWithRetry,
    storeConditions: (updates, change = (status) => status) =>
      backend.store((status) => {
        const { generation = 0 } = backend.object.metadata;
        const conditions = withConditions(status.conditions, updates, generation, clock.now());
        return { ...change(status), conditions };
      }),
  };
}

export interface RecordDependencies extends Pick<ReconcileContext, 'logger' | 'signal'> {
  readonly client: ControllerClient;
  readonly clock: Clock;
  readonly random: () => number;
  readonly graceSignal: AbortSignal;
}

/** An in-memory copy of status fields, used to restore them if a user removes them. */
export interface StatusMemory<S> {
  /** Returns the status with the removed fields restored. */
  restore(status: S): S;
  remember(status: S): void;
}

export function createStatusRecord<T extends ObjectWithStatus<S>, S extends Status>(
  options: RecordDependencies & {
    readonly kind: OwnKind;
    readonly object: T;
    readonly memory?: StatusMemory<S>;
    /** A final change that is applied to the status before every write. */
    readonly beforeWrite?: (status: S, object: T) => S;
    /** Called after every successful `store` and `storeWithRetry`, even if the write was skipped. */
    readonly onStored?: (object: T) => Promise<void>;
  },
): FinalizerRecord<T, S> {
  const { client, kind, clock, random, logger, signal, graceSignal } = options;
  const { memory = { restore: (status) => status, remember: () => undefined } } = options;
  const prepareForWrite = (status: S, current: T) =>
    trimToMaxSize(options.beforeWrite?.(status, current) ?? status);
  // `written` is the status as the API server has it, without the fields restored from memory. The next
  // `store` therefore sees a difference and writes the restored fields back.
  let written = statusOf(options.object);
  let object: T = { ...options.object, status: memory.restore(written) };
  memory.remember(statusOf(object));

  function remembered(stored: T): T {
    written = statusOf(stored);
    memory.remember(written);
    return stored;
  }

  const backend: Omit<StatusRecord<T, S>, 'status' | 'storeConditions'> = {
    get object() {
      return object;
    },
    async store(change) {
      const status = prepareForWrite(change(statusOf(object)), object);
      if (!statusEquals(status, written)) {
        object = remembered(
          await writeStatus({ client, kind, object, status, fieldManager: FIELD_MANAGER, signal }),
        );
      }
      await options.onStored?.(object);
    },
    async storeWithRetry(change) {
      const stored = await persistStatusChange({
        client,
        kind,
        object,
        change: (current: T) => {
          const status = prepareForWrite(change(memory.restore(statusOf(current))), current);
          return statusEquals(status, current.status) ? undefined : status;
        },
        fieldManager: FIELD_MANAGER,
        clock,
        random,
        logger,
        signal: graceSignal,
      });
      if (!stored) {
        const { namespace, name } = object.metadata;
        throw new OperatorError('ObjectGone', `${kind.kind} '${namespace}/${name}' was deleted`);
      }
      object = remembered(stored);
      await options.onStored?.(object);
    },
  };
  return Object.assign(recordOf(backend, clock), {
    async setFinalizer(finalizer: string, isPresent: boolean) {
      const { finalizers = [], resourceVersion } = object.metadata;
      if (finalizers.includes(finalizer) === isPresent) return;
      const others = finalizers.filter((each) => each !== finalizer);
      const metadata = { resourceVersion, finalizers: isPresent ? [...others, finalizer] : others };
      const patched = await client.patch<T>(kind, object.metadata, { metadata }, signal);
      object = { ...patched, status: statusOf(object) };
    },
  });
}

/** The maximum status size. Even with the largest spec, an object stays below half of etcd's size limit. */
export const MAX_STATUS_BYTES = 480 * 1024;

/**
 * Drops the oldest `status.history` entries until the status fits `MAX_STATUS_BYTES`. No other list needs
 * trimming, because the rest of the status fits even if every list has its maximum length.
 */
export function trimToMaxSize<S extends object>(status: S): S {
  if (!('history' in status) || !Array.isArray(status.history)) return status;
  let excess = bytesOf(status) - MAX_STATUS_BYTES;
  if (excess <= 0) return status;
  let kept = status.history.length;
  while (kept > 0 && excess > 0) {
    kept -= 1;
    // Add one byte for the separating comma.
    excess -= bytesOf(status.history[kept]) + 1;
  }
  return { ...status, history: status.history.slice(0, kept) };
}

function bytesOf(value: unknown): number {
  return Buffer.byteLength(JSON.stringify(value));
}
