import { CONDITION_TYPES } from '../../api/conditions.ts';
import type { Condition } from '../../api/generated/condition.ts';
import { fitToSchema } from '../../api/validation/fit.ts';
import type { StructuralSchema } from '../../api/validation/structural-schema.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { ApiError } from '../../kubernetes/client/api-error.ts';
import type { KubernetesObject } from '../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../kubernetes/client/resource-kind.ts';
import { statusEquals, statusOf, writeStatus } from '../../kubernetes/runtime/status-writer.ts';
import { ascending } from '../../lib/collections.ts';
import { OperatorError } from '../../lib/errors.ts';
import { type Fields, fieldsOf } from '../../lib/fields.ts';
import { OLDER_CRD, type ServedSchemas } from './served-schemas.ts';

const NOTICE = `The CustomResourceDefinition is ${OLDER_CRD}. `;
/**
 * The HTTP codes with which the API server rejects a status that violates its schema. Unknown fields cause a
 * 500.
 */
const SCHEMA_REJECTION_CODES: ReadonlySet<number | undefined> = new Set([400, 422, 500]);

/**
 * The status fields of each kind that must never be pruned. Without them, a restarted operator would repeat a
 * migration or a reboot.
 */
const REQUIRED_STATUS_FIELDS: Readonly<Record<string, readonly string[]>> = {
  BalancePolicy: ['migrations'],
  NodeMaintenance: ['migrations', 'nodes', 'reboot'],
};

/** A status that the served schema could not hold. */
interface PrunedStatus {
  readonly full: object;
  /** What was left of it. */
  readonly sent: object;
  /** The status and the version of the object after that write. */
  readonly stored: object | undefined;
  readonly resourceVersion: string;
}

export interface SchemaAwareClient extends ApiClient {
  /** Returns the object with the status that was last written to it, if that status was pruned. */
  withFullStatus<T extends KubernetesObject>(object: T): T;
  /** Writes a cached object's status again if its CRD has been upgraded. Otherwise it makes no request. */
  completeStatus(
    kind: ResourceKind,
    cached: KubernetesObject,
    fieldManager: string,
    signal: AbortSignal,
  ): Promise<void>;
}

/**
 * Wraps the API client so that the controllers work with any version of our CRDs. A status is pruned to the
 * served schema before it is written. The full status is kept in memory and restored on reads, so that the
 * controllers do not repeat finished work.
 */
export function createSchemaAwareClient(client: ApiClient, schemas: ServedSchemas): SchemaAwareClient {
  /** The statuses that were pruned, by object UID. */
  const prunedStatuses = new Map<string, PrunedStatus>();

  function withFullStatus<T extends KubernetesObject>(object: T): T {
    const known = prunedStatuses.get(object.metadata.uid);
    if (!known || statusOf(object) === known.full) return object;
    // A cached object may carry an earlier full status, if the last write changed only pruned fields.
    const isLastWrite =
      object.metadata.resourceVersion === known.resourceVersion ||
      statusEquals(statusOf(object), known.stored);
    return isLastWrite ? { ...object, status: known.full } : object;
  }

  /** Whether the CRD would now hold more of the status, or the status has a notice that is no longer true. */
  function isIncomplete(kind: ResourceKind, object: KubernetesObject): boolean {
    const known = prunedStatuses.get(object.metadata.uid);
    const status = statusOf(object) ?? {};
    if (known?.full === status) return !statusEquals(storable(kind, status), known.sent);
    return schemas.missing(kind.kind).length === 0 && !statusEquals(withNotice(status, ''), status);
  }

  function storable({ kind }: ResourceKind, status: object): object {
    const schema = schemas.statusOf(kind);
    const fit = schema ? fitToSchema(schema, withOldestTypesFirst(status, schema)) : status;
    const stored = fieldsOf(fit);
    const wanted: Fields = { ...status };
    const lost = REQUIRED_STATUS_FIELDS[kind]?.find((name) => sizeOf(stored[name]) < sizeOf(wanted[name]));
    if (lost !== undefined) {
      const message = `status.${lost} cannot be stored: the CustomResourceDefinition is ${OLDER_CRD}`;
      throw new OperatorError('ApiServerRefused', message);
    }
    return withNotice(stored, schemas.missing(kind).length === 0 ? '' : NOTICE);
  }

  const aware: SchemaAwareClient = {
    ...client,
    withFullStatus,
    async completeStatus(kind, cached, fieldManager, signal) {
      if (!isIncomplete(kind, cached)) return;
      const { namespace, name } = cached.metadata;
      const object = await aware.get(kind, namespace, name, signal);
      const status = object && statusOf(object);
      if (status) await writeStatus({ client: aware, kind, object, status, fieldManager, signal });
    },
    async get<T extends KubernetesObject>(...call: Parameters<ApiClient['get']>) {
      const object = await client.get<T>(...call);
      return object && withFullStatus(object);
    },
    async list<T extends KubernetesObject>(...call: Parameters<ApiClient['list']>) {
      const page = await client.list<T>(...call);
      return { ...page, items: page.items.map(withFullStatus) };
    },
    async *watch<T extends KubernetesObject>(...call: Parameters<ApiClient['watch']>) {
      for await (const event of client.watch<T>(...call)) {
        if (event.type === 'Deleted') prunedStatuses.delete(event.object.metadata.uid);
        yield event.type === 'Bookmark' ? event : { ...event, object: withFullStatus(event.object) };
      }
    },
    async applyStatus<T extends KubernetesObject>(...call: Parameters<ApiClient['applyStatus']>) {
      const [kind, object, fieldManager, signal] = call;
      const { uid } = object.metadata;
      const write = async () => {
        const status = storable(kind, object.status);
        const stored = await client.applyStatus<T>(kind, { ...object, status }, fieldManager, signal);
        const { resourceVersion } = stored.metadata;
        if (statusEquals(status, withNotice({ ...object.status }, ''))) prunedStatuses.delete(uid);
        else
          prunedStatuses.set(uid, {
            full: object.status,
            sent: status,
            stored: statusOf(stored),
            resourceVersion,
          });
        return withFullStatus(stored);
      };
      try {
        return await write();
      } catch (error) {
        // If the status was rejected, reload the schemas and retry once. The CRDs may just have been rolled
        // back.
        const isRejected = error instanceof ApiError && SCHEMA_REJECTION_CODES.has(error.status);
        if (isRejected && (await schemas.refresh(signal))) return await write();
        throw error;
      }
    },
  };
  return aware;
}

/** Orders the conditions so that a CRD that cannot hold all of them loses the newest types. */
function withOldestTypesFirst(status: object, { properties }: StructuralSchema): object {
  const { conditions } = fieldsOf(status);
  const maxItems = properties?.conditions?.maxItems ?? Number.POSITIVE_INFINITY;
  if (!Array.isArray(conditions) || conditions.length <= maxItems) return status;
  const types: readonly string[] = CONDITION_TYPES;
  const rankOf = ({ type }: Condition) => types.indexOf(type);
  return { ...status, conditions: conditions.toSorted(ascending(rankOf)) };
}

function sizeOf(value: unknown): number {
  return Array.isArray(value) ? value.length : Number(value !== undefined);
}

/**
 * Starts the `Ready` message with the outdated-CRD notice, or with none. The notice is not appended, because the
 * message may end with a command.
 */
function withNotice(status: Fields, notice: typeof NOTICE | ''): object {
  const { conditions } = status;
  if (!Array.isArray(conditions)) return status;
  const noted = conditions.map((condition: Condition) =>
    condition.type === 'Ready'
      ? { ...condition, message: `${notice}${condition.message.replace(NOTICE, '')}` }
      : condition,
  );
  return { ...status, conditions: noted };
}
