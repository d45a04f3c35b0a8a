import type { V1ObjectMeta } from '@kubernetes/client-node';
import type { ApiTransport } from './api-transport.ts';
import type { NamespacedName } from './kubernetes-object.ts';
import { type ResourceKind, resourcePath } from './resource-kind.ts';

/**
 * Releases a field manager's ownership of the spec fields it has updated, and keeps their values. The next
 * tool to apply the object, such as Helm 4, can then take them over without a conflict.
 *
 * The manager keeps its annotations. If nobody owned them, a server-side apply that removes the manifest's
 * last annotation would remove them too.
 */
export async function disownFields(
  transport: ApiTransport,
  kind: ResourceKind,
  { namespace, name }: NamespacedName,
  manager: string,
  signal: AbortSignal,
): Promise<void> {
  const path = resourcePath(kind, namespace, name);
  const { text } = await transport.send({ method: 'GET', path }, signal);
  const { managedFields = [] }: V1ObjectMeta = JSON.parse(text).metadata;
  const index = managedFields.findIndex((entry) => entry.manager === manager && entry.operation === 'Update');
  const owned = Object.keys(managedFields[index]?.fieldsV1 ?? {});
  if (!owned.includes('f:spec')) return;
  const entry = `/metadata/managedFields/${index}`;
  // Test the entry before removing it, because another client may have changed `managedFields` since the
  // read.
  const body = [
    { op: 'test', path: `${entry}/manager`, value: manager },
    { op: 'remove', path: owned.length === 1 ? entry : `${entry}/fieldsV1/f:spec` },
  ];
  const contentType = 'application/json-patch+json';
  await transport.send({ method: 'PATCH', path, contentType, body }, signal);
}
