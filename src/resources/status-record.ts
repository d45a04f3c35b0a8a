import { type ConditionUpdate, withConditions } from '../api/condition-updates.ts';
import type { Condition } from '../api/generated/condition.ts';
import type { StatusStore, StatusUpdate } from '../api/status-store.ts';
import { type Kind, kindSchema } from '../api/validation/crd-schema.ts';
import { fitToSchema } from '../api/validation/fit.ts';
import { type KubernetesObject, objectKey } from '../kubernetes/client/kubernetes-object.ts';
import type { ReconcileContext } from '../kubernetes/runtime/controller.ts';
import { persistStatusChange, statusEquals, writeStatus } from '../kubernetes/runtime/status-writer.ts';
import type { Clock } from '../lib/clock.ts';
import { OperatorError } from '../lib/errors.ts';
import { fieldsOf } from '../lib/fields.ts';
import type { ControllerClient } from './controller-client.ts';
import { FIELD_MANAGER, type KindWithStatus } from './kinds.ts';

export interface Status {
  readonly conditions?: readonly Condition[];
}

interface ObjectWithStatus<S> extends KubernetesObject {
  readonly status?: S;
}

/** Reads and writes one object's status during a reconcile. */
export interface StatusRecord<T, S> extends StatusStore<S> {
  /** The object as it was last read or written. */
  readonly object: T;
  /** Like `store`, but also updates conditions for the current generation. */
  storeConditions(conditions: readonly ConditionUpdate[], change?: StatusUpdate<S>): Promise<void>;
  /** Adds or removes a finalizer. Throws Conflict if the object has changed since it was read. */
  setFinalizer(finalizer: string, isPresent: boolean): Promise<void>;
}

/** Returns the object's status, or an empty one. The cast is safe, because all status fields are optional. */
function statusOf<S>({ status }: ObjectWithStatus<S>): S {
  return status ?? ({} as S);
}

/** Completes a backend, which is the API server or memory, to a record. */
export function recordOf<T extends ObjectWithStatus<S>, S extends Status>(
  backend: Omit<StatusRecord<T, S>, 'status' | 'storeConditions'>,
  clock: Pick<Clock, 'now'>,
): StatusRecord<T, S> {
  return {
    ...backend,
    get object() {
      return backend.object;
    },
    get status() {
      return statusOf(backend.object);
    },
    storeConditions: (updates, change = (status) => status) =>
      backend.store((status) => {
        const { generation = 0 } = backend.object.metadata;
        const conditions = withConditions(status.conditions, updates, generation, clock.now());
        return { ...change(status), conditions };
      }),
  };
}

/** What a record needs from the operator's process. */
export interface RecordServices {
  readonly client: ControllerClient;
  readonly clock: Clock;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  /** Aborted when the shutdown grace period ends, so it outlasts the reconcile's own signal. */
  readonly graceSignal: AbortSignal;
}

interface RecordOptions<T, S> {
  readonly kind: KindWithStatus;
  readonly object: T;
  /** An in-memory copy of status fields, used to restore them if a user removes them. */
  readonly scratch?: { restore(status: S): S; remember(status: S): void };
  /** A final change that is applied to the status before every write. */
  readonly beforeWrite?: (status: S, object: T) => S;
  /** Called with the previous status whenever the stored status may have changed. */
  readonly onWritten?: (before: S, object: T) => void;
  /** Called after every successful `store` and `storeWithRetry`, even if the write was skipped. */
  readonly onStored?: (object: T) => Promise<void>;
}

/** Returns a record that writes to the API server. It can still write after the reconcile has timed out. */
export function createStatusRecord<T extends ObjectWithStatus<S>, S extends Status>(
  { client, clock, random, graceSignal }: RecordServices,
  { logger, stopSignal: signal }: ReconcileContext,
  { kind, object: read, scratch, beforeWrite, onWritten, onStored }: RecordOptions<T, S>,
): StatusRecord<T, S> {
  const target = { client, kind, fieldManager: FIELD_MANAGER };
  const restored = (status: S) => scratch?.restore(status) ?? status;
  const prepareForWrite = (status: S, current: T) =>
    fitStatus(kind, beforeWrite?.(status, current) ?? status);
  // `written` is the status as the API server has it, without the fields restored from memory. The next
  // `store` therefore sees a difference and writes the restored fields back.
  let written = statusOf(read);
  let object: T = { ...read, status: restored(written) };
  scratch?.remember(statusOf(object));

  function remember(stored: T): void {
    onWritten?.(written, stored);
    object = stored;
    written = statusOf(stored);
    scratch?.remember(written);
  }

  return recordOf<T, S>(
    {
      get object() {
        return object;
      },
      async store(change) {
        const status = prepareForWrite(change(statusOf(object)), object);
        if (!statusEquals(status, written))
          remember(await writeStatus({ ...target, object, status, signal }));
        await onStored?.(object);
      },
      async storeWithRetry(change) {
        const stored = await persistStatusChange({
          ...target,
          object,
          change: (current: T) => prepareForWrite(change(restored(statusOf(current))), current),
          clock,
          random,
          logger,
          signal: graceSignal,
        });
        if (!stored) throw new OperatorError('ObjectGone', `${kind.kind} '${objectKey(object)}' was deleted`);
        remember(stored);
        await onStored?.(object);
      },
      async setFinalizer(finalizer, isPresent) {
        const { finalizers = [], resourceVersion } = object.metadata;
        if (finalizers.includes(finalizer) === isPresent) return;
        const others = finalizers.filter((each) => each !== finalizer);
        const metadata = { resourceVersion, finalizers: isPresent ? [...others, finalizer] : others };
        const patched = await client.patch<T>(kind, object.metadata, { metadata }, signal);
        object = { ...patched, status: statusOf(object) };
      },
    },
    clock,
  );
}

/** Without these fields, a restarted operator would repeat a migration or a reboot. */
const INDISPENSABLE_FIELDS: Readonly<Record<Kind, readonly string[]>> = {
  PveCluster: [],
  BalancePolicy: ['migrations'],
  NodeMaintenance: ['migrations', 'nodes', 'reboot'],
};

/**
 * Cuts a status to the limits of its CRD and to `MAX_STATUS_BYTES`. Call it before every write.
 * @throws OperatorError if a migration or a reboot would be lost
 */
export function fitStatus<S extends object>({ kind }: KindWithStatus, status: S): S {
  const schema = kindSchema(kind).properties?.status;
  const wanted = fieldsOf(trimToMaxSize(status));
  const fit = schema ? fieldsOf(fitToSchema(schema, wanted)) : wanted;
  const countOf = (value: unknown) => [value ?? []].flat().length;
  const lost = INDISPENSABLE_FIELDS[kind].find((name) => countOf(fit[name]) < countOf(wanted[name]));
  if (lost !== undefined)
    throw new OperatorError('ApiServerRefused', `status.${lost} does not fit the CRD of ${kind}`);
  // The cast is safe, because the type is generated from the schema.
  return fit as S;
}

/** The maximum status size. Even with the largest spec, an object stays below half of etcd's size limit. */
export const MAX_STATUS_BYTES = 610 * 1024;

/**
 * Drops the oldest `status.history` entries until the status fits `MAX_STATUS_BYTES`. A maintenance first drops its nodes'
 * lists of guests, which only views read. The rest of the status fits even if every list has its maximum length.
 */
export function trimToMaxSize<S extends object>(status: S): S {
  let excess = bytesOf(status) - MAX_STATUS_BYTES;
  if (excess <= 0) return status;
  const nodes = 'nodes' in status && Array.isArray(status.nodes) ? status.nodes : [];
  if (nodes.some(({ guests }) => Array.isArray(guests)))
    return trimToMaxSize({ ...status, nodes: nodes.map(({ guests: _, ...node }) => node) });
  if (!('history' in status) || !Array.isArray(status.history)) return status;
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
