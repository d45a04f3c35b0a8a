import { isDeepStrictEqual } from 'node:util';
import { type Fields, fieldsOf, isRecord, listOf } from '../../lib/fields.ts';
import { ApiError } from './api-error.ts';
import { toObject } from './api-response.ts';
import type { ApiTransport } from './api-transport.ts';
import type { KubernetesObject } from './kubernetes-object.ts';
import { type ResourceKind, resourcePath } from './resource-kind.ts';

/**
 * Writes a status with a forced server-side apply.
 *
 * Another field manager, such as a backup restore tool, may own some status fields. An apply cannot remove
 * those fields: it keeps them, or fails with 422 if keeping them makes the status invalid. If the kind sets
 * `conditionTypes`, this function then removes the leftover fields with a merge patch.
 */
export async function applyStatus<T extends KubernetesObject>(
  transport: ApiTransport,
  kind: ResourceKind,
  object: KubernetesObject & { readonly status: object },
  fieldManager: string,
  signal: AbortSignal,
): Promise<T> {
  const objectPath = resourcePath(kind, object.metadata.namespace, object.metadata.name);

  async function patch(contentType: string, body: object, query: Readonly<Record<string, string>>) {
    const path = `${objectPath}/status`;
    const request = { method: 'PATCH', path, query: { fieldManager, ...query }, contentType, body } as const;
    return toObject<T>(kind, await transport.send(request, signal));
  }

  /** Removes stored fields that the new status lacks. Returns undefined if there are none. */
  async function removeLeftovers(stored: T, resourceVersion: string): Promise<T | undefined> {
    const status = cleanupPatch(kind, fieldsOf(fieldsOf(stored).status), fieldsOf(object.status));
    if (!status) return undefined;
    const body = { metadata: { resourceVersion }, status };
    return await patch('application/merge-patch+json', body, { fieldValidation: 'Strict' });
  }

  let applied: T;
  try {
    applied = await patch('application/apply-patch+yaml', object, { force: 'true' });
  } catch (error) {
    if (!kind.conditionTypes || !(error instanceof ApiError) || error.status !== 422) throw error;
    const stored = toObject<T>(kind, await transport.send({ method: 'GET', path: objectPath }, signal));
    const cleaned = await removeLeftovers(stored, object.metadata.resourceVersion);
    if (!cleaned) throw error;
    return cleaned;
  }
  return (await removeLeftovers(applied, applied.metadata.resourceVersion)) ?? applied;
}

/**
 * Returns a merge patch that turns the `stored` status into the `wanted` status. Returns undefined if nothing
 * needs to be removed.
 */
function cleanupPatch({ conditionTypes }: ResourceKind, stored: Fields, wanted: Fields): Fields | undefined {
  if (!conditionTypes) return undefined;
  const conditions = listOf(wanted.conditions).map(fieldsOf);
  const foreign = listOf(stored.conditions)
    .map(fieldsOf)
    .filter(({ type }) => !conditionTypes.includes(String(type)))
    .filter(({ type }) => !conditions.some((condition) => condition.type === type));
  const target = {
    ...wanted,
    // If the new status has no `observedGeneration`, keep the stored value. Clients rely on the CRD's default
    // for this field until the controller first sets it.
    observedGeneration: wanted.observedGeneration ?? stored.observedGeneration,
    ...(foreign.length > 0 && { conditions: [...conditions, ...foreign] }),
  };
  return hasLeftovers(stored, target) ? mergePatch(stored, target) : undefined;
}

function hasLeftovers(stored: unknown, wanted: unknown): boolean {
  if (wanted === undefined) return true;
  if (Array.isArray(stored)) return stored.length > listOf(wanted).length;
  return Object.entries(fieldsOf(stored)).some(([name, value]) =>
    hasLeftovers(value, fieldsOf(wanted)[name]),
  );
}

export function mergePatch(from: Fields, to: Fields): Fields {
  const changed = Object.keys({ ...from, ...to }).filter((name) => !isDeepStrictEqual(from[name], to[name]));
  return Object.fromEntries(
    changed.map((name) => {
      const [before, after = null] = [from[name], to[name]];
      return [name, isRecord(before) && isRecord(after) ? mergePatch(before, after) : after];
    }),
  );
}
