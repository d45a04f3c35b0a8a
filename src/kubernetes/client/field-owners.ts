import { isDeepStrictEqual } from 'node:util';
import { isOperatorError } from '../../lib/errors.ts';
import { type Fields, fieldsOf, listOf } from '../../lib/fields.ts';
import type { ApiTransport } from './api-transport.ts';
import type { NamespacedName } from './kubernetes-object.ts';
import { type ResourceKind, resourcePath } from './resource-kind.ts';

/** Returns the entries of `metadata.managedFields` that replace a field manager's entry. */
export type OwnershipChange = (entry: Fields) => readonly Fields[];

/** The operator writes the status of a changed object at once, so conflicts are common. */
const MAX_ATTEMPTS = 5;

/** Changes who owns the fields that a field manager has updated. No field's value changes. */
export async function changeOwnership(
  transport: ApiTransport,
  kind: ResourceKind,
  { namespace, name }: NamespacedName,
  { manager, change }: { readonly manager: string; readonly change: OwnershipChange },
  signal: AbortSignal,
): Promise<void> {
  const path = resourcePath(kind, namespace, name);
  for (let attempt = 1; ; attempt += 1) {
    const { text } = await transport.send({ method: 'GET', path }, signal);
    const metadata = fieldsOf(JSON.parse(text).metadata);
    const before = listOf(metadata.managedFields).map(fieldsOf);
    const managedFields = before.flatMap((entry) =>
      entry.manager === manager && entry.operation === 'Update' ? change(entry) : [entry],
    );
    if (isDeepStrictEqual(managedFields, before)) return;
    const body = { metadata: { resourceVersion: metadata.resourceVersion, managedFields } };
    const contentType = 'application/merge-patch+json';
    try {
      await transport.send({ method: 'PATCH', path, contentType, body }, signal);
      return;
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !isOperatorError(error, 'Conflict')) throw error;
    }
  }
}

/**
 * Gives up the fields of the spec. The next tool to apply the object, such as Helm 4, can then take them over
 * without a conflict.
 *
 * The manager keeps its annotations. If nobody owned them, a server-side apply that removes the manifest's
 * last annotation would remove them too.
 */
export function disownSpec(entry: Fields): readonly Fields[] {
  const { 'f:spec': _, ...fieldsV1 } = fieldsOf(entry.fieldsV1);
  return Object.keys(fieldsV1).length === 0 ? [] : [{ ...entry, fieldsV1 }];
}
