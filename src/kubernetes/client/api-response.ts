import { type Fields, fieldsOf, isRecord, listOf, textOf } from '../../lib/fields.ts';
import { contentError, statusError } from './api-error.ts';
import type { ApiResponse } from './api-transport.ts';
import type { KubernetesObject } from './kubernetes-object.ts';
import type { ResourceKind } from './resource-kind.ts';

export interface ObjectList<T> {
  readonly items: readonly T[];
  readonly resourceVersion: string;
  /** The token for requesting the next page. Absent on the last page. */
  readonly continue?: string;
}

export type WatchEvent<T> =
  | { readonly type: 'Added' | 'Modified' | 'Deleted'; readonly object: T }
  | { readonly type: 'Bookmark'; readonly resourceVersion: string };

/**
 * Parses an object, validating only the fields common to all kinds. The other fields are assumed to match
 * `T`, because the API server validates them against the CRD.
 *
 * @throws ApiError ApiServerUnavailable if the body is no Kubernetes object, such as a proxy's login page
 */
export function toObject<T extends KubernetesObject>(kind: ResourceKind, response: ApiResponse): T {
  return asObject<T>(kind, response, toDocument(response));
}

export function toList<T extends KubernetesObject>(kind: ResourceKind, response: ApiResponse): ObjectList<T> {
  const { metadata, items } = toDocument(response);
  const { resourceVersion, continue: continueToken } = fieldsOf(metadata);
  // In a metadata-only list, the API server encodes empty `items` as null.
  if (typeof resourceVersion !== 'string' || !(Array.isArray(items) || items === null)) {
    throw contentError(response, `something that is not a list of ${kind.plural}`);
  }
  const next = textOf(continueToken);
  return {
    items: listOf(items).map((item) => asObject<T>(kind, response, item)),
    resourceVersion,
    ...(next !== undefined && { continue: next }),
  };
}

const CHANGES = new Map<unknown, 'Added' | 'Modified' | 'Deleted'>([
  ['ADDED', 'Added'],
  ['MODIFIED', 'Modified'],
  ['DELETED', 'Deleted'],
]);

/**
 * Parses one line of a watch. Undefined for an unknown type of event.
 *
 * @throws ApiError for an ERROR event
 */
export function toWatchEvent<T extends KubernetesObject>(
  kind: ResourceKind,
  response: ApiResponse,
): WatchEvent<T> | undefined {
  const { type, object } = toDocument(response);
  const { metadata, code } = fieldsOf(object);
  if (type === 'ERROR') {
    const status = typeof code === 'number' ? code : 500;
    throw statusError(response.request, status, JSON.stringify(fieldsOf(object)));
  }
  if (type === 'BOOKMARK') {
    const { resourceVersion } = fieldsOf(metadata);
    return typeof resourceVersion === 'string' ? { type: 'Bookmark', resourceVersion } : undefined;
  }
  const change = CHANGES.get(type);
  return change && { type: change, object: asObject<T>(kind, response, object) };
}

/** Parses any JSON object. Throws like `toObject`. */
export function toDocument(response: ApiResponse): Fields {
  try {
    const value: unknown = JSON.parse(response.text);
    if (isRecord(value)) return value;
  } catch {
    // Invalid JSON is reported below.
  }
  throw contentError(response, 'something that is not a JSON object');
}

function asObject<T extends KubernetesObject>(kind: ResourceKind, response: ApiResponse, value: unknown): T {
  const object = fieldsOf(value);
  // Drop `managedFields`, which takes more memory than the rest of the object. An update that omits it leaves
  // field ownership unchanged.
  const { managedFields: _, ...metadata } = fieldsOf(object.metadata);
  if (!['name', 'uid', 'resourceVersion'].every((name) => typeof metadata[name] === 'string')) {
    throw contentError(response, `something that is not a ${kind.kind}`);
  }
  return {
    // The items of a list of a built-in kind carry neither apiVersion nor kind.
    apiVersion: kind.apiVersion,
    kind: kind.kind,
    ...(kind.read?.(object) ?? object),
    metadata: kind.annotations ? withOnlyAnnotations(kind.annotations, metadata) : metadata,
  } as unknown as T;
}

/** Drops the labels and all but the named annotations. Annotations can take 256 KiB per object. */
function withOnlyAnnotations(names: readonly string[], metadata: Fields): Fields {
  const { annotations, labels: _, ...others } = metadata;
  const kept = Object.entries(fieldsOf(annotations)).filter(([name]) => names.includes(name));
  return { ...others, ...(kept.length > 0 && { annotations: Object.fromEntries(kept) }) };
}
