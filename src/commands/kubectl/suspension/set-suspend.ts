import { hasEmergencyStop, isSuspended } from '../../../api/suspension.ts';
import { disownSpec } from '../../../kubernetes/client/field-owners.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import type { Clock } from '../../../lib/clock.ts';
import { indexBy } from '../../../lib/collections.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import { isSuspendedByTool } from '../../../resources/deployment-tools.ts';
import { BALANCE_POLICIES, NODE_MAINTENANCES } from '../../../resources/kinds.ts';
import { suspensionCause } from '../../../resources/suspension-status.ts';
import type { KubernetesSession } from '../shared/kubernetes-options.ts';
import { type Change, type Pausable, suspensionPatch } from './suspension-patch.ts';

/** Suspends or resumes an object, and checks the result (docs/development/decisions/emergency-stop.md). */

const TIMEOUT_MS = 10_000;
const POLL_MS = 250;

/** Patches the object, and leaves `spec.suspend` without an owner, so that any tool can set it again. */
export async function setSuspend(
  { client, io }: KubernetesSession,
  object: Pausable,
  change: Change,
): Promise<Pausable> {
  const kind = object.kind === 'BalancePolicy' ? BALANCE_POLICIES : NODE_MAINTENANCES;
  const patch = suspensionPatch(object, change, io.clock.now());
  const changed = await client.patch<Pausable>(kind, object.metadata, patch, NEVER_ABORTED);
  if (!('spec' in patch)) return changed;
  // If the command kept its ownership, a Helm 4 upgrade that sets the field would fail with a conflict. Errors
  // are ignored, because the patch has already succeeded.
  await client.changeOwnership(kind, changed.metadata, disownSpec, NEVER_ABORTED).catch(() => undefined);
  return changed;
}

function listOrNothing<T>(list: () => Promise<readonly T[]>): Promise<readonly T[]> {
  return list().catch((error: unknown) => {
    if (!isOperatorError(error)) throw error;
    return [];
  });
}

/** Explains why an object is not as requested, although the API server has accepted the patch. */
export function whyNotAsRequested(object: Pausable, change: Change): string | undefined {
  if (change === 'Stop' || change === 'Suspend')
    return isSuspended(object) ? undefined : 'another client has resumed it at once.';
  if (isSuspendedByTool(object)) return 'Git suspends it.';
  const remains = change === 'Resume' ? isSuspended(object) : hasEmergencyStop(object);
  return remains ? 'another client has suspended it at once.' : undefined;
}

/** Whether the operator has answered that it starts nothing more until a person resumes the object. */
export function isConfirmed(object: Pausable): boolean {
  const cause = suspensionCause(object);
  return cause !== undefined && object.status?.suspension?.cause === cause;
}

/** A suspension is done only once the operator has confirmed it for every object. */
export function suspensionOutcome(suspended: readonly Pausable[]): 'Done' | 'Unconfirmed' {
  return suspended.every(isConfirmed) ? 'Done' : 'Unconfirmed';
}

/**
 * Waits up to ten seconds for the operator's answer, and returns the objects as they were read last. It does
 * not wait for objects that no operator has ever handled. A failed read only leaves them unconfirmed.
 *
 * @param list Reads the objects again, and possibly others of their kind.
 */
export async function awaitConfirmation(
  suspended: readonly Pausable[],
  list: () => Promise<readonly Pausable[]>,
  clock: Clock,
): Promise<readonly Pausable[]> {
  const isAwaited = (object: Pausable) => object.status?.conditions !== undefined && !isConfirmed(object);
  const endsAt = clock.monotonic() + TIMEOUT_MS;
  let objects = suspended;
  while (objects.some(isAwaited) && clock.monotonic() < endsAt) {
    await clock.sleep(POLL_MS);
    const latest = indexBy(await listOrNothing(list), objectKey);
    objects = objects.map((object) => latest.get(objectKey(object)) ?? object);
  }
  return objects;
}
