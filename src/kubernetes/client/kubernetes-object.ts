import type { V1ObjectMeta } from '@kubernetes/client-node';

/** The wire form of a client library type: plain JSON, with times as RFC 3339 strings. */
export type Json<T> = T extends Date
  ? string
  : T extends object
    ? { readonly [K in keyof T]: Json<T[K]> }
    : T;

/** Object metadata without `managedFields`, which the client drops. */
type Metadata = Json<Omit<V1ObjectMeta, 'managedFields'>>;

export type ObjectMeta = Metadata & NamespacedName & Readonly<Record<'uid' | 'resourceVersion', string>>;

/** The fields required to create an object. The API server adds the rest. */
export interface NewKubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Metadata & NamespacedName;
}

/** An object as the API server sends it. */
export interface KubernetesObject extends NewKubernetesObject {
  readonly metadata: ObjectMeta;
}

export interface NamespacedName {
  readonly namespace: string;
  readonly name: string;
}

/** `namespace/name`, which identifies an object in queues, caches and logs. */
export function objectKey(object: { readonly metadata: NamespacedName }): string {
  return `${object.metadata.namespace}/${object.metadata.name}`;
}

/** Splits a `namespace/name` key. Namespaces and names cannot contain a slash. */
export function parseKey(key: string): NamespacedName {
  const slash = key.indexOf('/');
  if (slash < 0) throw new TypeError(`object key '${key}' must be of the form namespace/name`);
  return { namespace: key.slice(0, slash), name: key.slice(slash + 1) };
}
