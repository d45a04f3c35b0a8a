import type { OwnershipChange } from '../../../kubernetes/client/field-owners.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import type { Fields } from '../../../lib/fields.ts';
import type { KubernetesSession } from '../../kubectl/shared/kubernetes-options.ts';
import { report } from '../progress.ts';
import { CREATED_FOR, LAST_APPLIED } from './manifests.ts';

/** Prepares init's objects for a server-side apply of the user's manifests (docs/development/decisions/init.md). */

/**
 * Leaves init only its annotation on a new policy, and gives the strategy to kubectl. The strategy is the one
 * field that may differ from its default, and a server-side apply removes only what its own manager owns.
 */
export function leavePolicyToKubectl(entry: Fields): readonly Fields[] {
  const annotation = (name: string) => ({ 'f:metadata': { 'f:annotations': { [`f:${name}`]: {} } } });
  return [
    { ...entry, fieldsV1: annotation(CREATED_FOR) },
    // kubectl would add this owner in a second request, and a dry run would then print the unchanged policy.
    { ...entry, manager: 'kubectl-last-applied', operation: 'Apply', fieldsV1: annotation(LAST_APPLIED) },
    { ...entry, manager: 'kubectl', operation: 'Apply', fieldsV1: { 'f:spec': { 'f:strategy': {} } } },
  ];
}

/** Changes the owners of an object's fields. A failure only warns, because the object works either way. */
export async function handOver(
  { client, namespace, io }: KubernetesSession,
  kind: ResourceKind,
  name: string,
  change: OwnershipChange,
): Promise<void> {
  try {
    await client.changeOwnership(kind, { namespace, name }, change, NEVER_ABORTED);
  } catch (error) {
    if (!isOperatorError(error)) throw error;
    report(
      io,
      'warning',
      `init could not give up the fields of ${kind.kind} ${namespace}/${name} (${error.code}): apply your first manifest of it without --server-side.`,
    );
  }
}
