import { hasPermission, type Permission } from './access-review.ts';
import { ApiError } from './api-error.ts';
import {
  type ObjectList,
  toDocument,
  toList,
  toObject,
  toWatchEvent,
  type WatchEvent,
} from './api-response.ts';
import { type ApiClientOptions, type ApiResponse, createApiTransport } from './api-transport.ts';
import { applyStatus } from './apply-status.ts';
import type { KubernetesObject, NamespacedName, NewKubernetesObject } from './kubernetes-object.ts';
import { type ResourceKind, resourcePath } from './resource-kind.ts';

export type { ObjectList, WatchEvent } from './api-response.ts';
export type { ApiClientObserver } from './api-transport.ts';

export interface ListOptions {
  /** The namespace to list. Defaults to all namespaces. */
  readonly namespace?: string;
  readonly limit?: number;
  /** The token from the previous page. */
  readonly continue?: string;
  /** A selector such as `name=value`. */
  readonly labelSelector?: string;
  /** A selector such as `spec.nodeName=name`. */
  readonly fieldSelector?: string;
  /** Leaves out everything but the metadata of the objects. */
  readonly metadataOnly?: boolean;
}

export interface WatchOptions {
  readonly namespace?: string;
  readonly resourceVersion: string;
  /** The server closes the watch after this time. As a fallback, the client closes it a little later. */
  readonly timeoutSeconds: number;
}

/** Extra time after a watch's server-side timeout, so that its last bytes can arrive. */
const GRACE_SECONDS = 10;
const METADATA_LIST = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';
export const PODS: ResourceKind = { apiVersion: 'v1', plural: 'pods', kind: 'Pod' };

/**
 * A client for the API server. Every call except `watch` ends within the request timeout. An aborted call
 * throws the signal's reason. Any other failure is an `ApiError`:
 * - `Conflict`: 409.
 * - `ObjectGone`: 404 on a write.
 * - `ApiServerUnavailable`: no response, timeout, 429 or 5xx. A write may still have been applied.
 * - `ApiServerRefused`: any other rejection, with the server's message.
 */
export type ApiClient = ReturnType<typeof createApiClient>;

export function createApiClient(options: ApiClientOptions) {
  const transport = createApiTransport(options);

  async function find(path: string, signal: AbortSignal): Promise<ApiResponse | undefined> {
    try {
      return await transport.send({ method: 'GET', path }, signal);
    } catch (error) {
      if (error instanceof ApiError && error.status === 404) return undefined;
      throw error;
    }
  }

  return {
    /** Returns the object, or undefined if it does not exist. */
    async get<T extends KubernetesObject>(
      kind: ResourceKind,
      namespace: string,
      name: string,
      signal: AbortSignal,
    ): Promise<T | undefined> {
      const response = await find(resourcePath(kind, namespace, name), signal);
      return response && toObject<T>(kind, response);
    },

    /** Returns a discovery or OpenAPI document, or undefined if it does not exist. */
    async getDocument(path: string, signal: AbortSignal): Promise<unknown> {
      const response = await find(path, signal);
      return response && toDocument(response);
    },

    /** Whether the client's user has an RBAC permission. */
    may: (permission: Permission, signal: AbortSignal) => hasPermission(transport, permission, signal),

    /** Reads one page. */
    async list<T extends KubernetesObject>(
      kind: ResourceKind,
      { namespace, metadataOnly, ...query }: ListOptions,
      signal: AbortSignal,
    ): Promise<ObjectList<T>> {
      const accept = metadataOnly ? { accept: METADATA_LIST } : {};
      const path = resourcePath(kind, namespace);
      return toList<T>(kind, await transport.send({ method: 'GET', path, query, ...accept }, signal));
    },

    /**
     * Yields events until the server ends the stream. An ERROR event is thrown as an `ApiError` with the
     * event's code as `status`.
     */
    async *watch<T extends KubernetesObject>(
      kind: ResourceKind,
      { namespace, resourceVersion, timeoutSeconds }: WatchOptions,
      signal: AbortSignal,
    ): AsyncGenerator<WatchEvent<T>, void, void> {
      const query = { watch: 'true', allowWatchBookmarks: 'true', resourceVersion, timeoutSeconds };
      const request = { method: 'GET', path: resourcePath(kind, namespace), query } as const;
      const timeoutMs = (timeoutSeconds + GRACE_SECONDS) * 1_000;
      for await (const line of transport.streamLines(request, timeoutMs, signal)) {
        const event = toWatchEvent<T>(kind, line);
        if (event) yield event;
      }
    },

    /**
     * A forced server-side apply of `/status`. Fails with `Conflict` when `metadata.resourceVersion` is no
     * longer current.
     */
    async applyStatus<T extends KubernetesObject>(
      kind: ResourceKind,
      object: KubernetesObject & { readonly status: object },
      fieldManager: string,
      signal: AbortSignal,
    ): Promise<T> {
      return await applyStatus<T>(transport, kind, object, fieldManager, signal);
    },

    async create<T extends NewKubernetesObject>(
      kind: ResourceKind,
      object: T,
      signal: AbortSignal,
    ): Promise<T & KubernetesObject> {
      const path = resourcePath(kind, object.metadata.namespace);
      return toObject(kind, await transport.send({ method: 'POST', path, body: object }, signal));
    },

    /** Replaces an object. Fails with `Conflict` when its `metadata.resourceVersion` is no longer current. */
    async update<T extends KubernetesObject>(kind: ResourceKind, object: T, signal: AbortSignal): Promise<T> {
      const path = pathOf(kind, object.metadata);
      return toObject(kind, await transport.send({ method: 'PUT', path, body: object }, signal));
    },

    /** Sends a JSON merge patch. A `Conflict` is possible only if `body` sets `metadata.resourceVersion`. */
    async patch<T extends KubernetesObject>(
      kind: ResourceKind,
      object: NamespacedName,
      body: object,
      signal: AbortSignal,
    ): Promise<T> {
      const contentType = 'application/merge-patch+json';
      const request = { method: 'PATCH', path: pathOf(kind, object), contentType, body } as const;
      return toObject<T>(kind, await transport.send(request, signal));
    },

    /** Deletes an object. Fails with `ObjectGone` if it does not exist. */
    async delete(kind: ResourceKind, object: NamespacedName, signal: AbortSignal): Promise<void> {
      await transport.send({ method: 'DELETE', path: pathOf(kind, object) }, signal);
    },

    /** Evicts a pod. Fails with status 429 while a PodDisruptionBudget forbids the eviction. */
    async evict(
      { namespace, name, uid }: NamespacedName & { readonly uid: string },
      signal: AbortSignal,
      { dryRun = false } = {},
    ): Promise<void> {
      // Require the UID, because a StatefulSet's replacement pod has the same name and may run on another
      // node.
      const deleteOptions = { preconditions: { uid }, ...(dryRun && { dryRun: ['All'] }) };
      const body = {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { namespace, name },
        deleteOptions,
      };
      const path = `${resourcePath(PODS, namespace, name)}/eviction`;
      // Admission webhooks recognise a dry run only by the query.
      await transport.send({ method: 'POST', path, query: dryRun ? { dryRun: 'All' } : {}, body }, signal);
    },
  };
}

function pathOf(kind: ResourceKind, { namespace, name }: NamespacedName): string {
  return resourcePath(kind, namespace, name);
}
