import { findCondition } from '../../../api/condition-updates.ts';
import { isStopped, isSuspended } from '../../../api/suspension.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { Clock } from '../../../lib/clock.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import { suspensionCause } from '../../../resources/suspension-status.ts';
import type { Pausable } from './suspension-patch.ts';

/**
 * What the status says about a suspension:
 * - `Obeyed`: the operator starts nothing more until a person resumes the object.
 * - `SpecOnly`: it obeys `spec.suspend`, but it or its CRDs are too old to confirm the stop annotation.
 * - `Unconfirmed`: it has not answered.
 */
export type Confirmation = 'Obeyed' | 'SpecOnly' | 'Unconfirmed';

const TIMEOUT_MS = 10_000;
const POLL_MS = 250;

export function confirmationOf(object: Pausable): Confirmation {
  const { metadata, status = {} } = object;
  if (!isSuspended(object)) return 'Unconfirmed';
  if (status.suspension) {
    return status.suspension.cause === suspensionCause(object) ? 'Obeyed' : 'Unconfirmed';
  }
  // During a migration, older operators advance the generation of `Ready`, but not that of the status.
  const seen = findCondition(status.conditions, 'Ready')?.observedGeneration;
  if (!object.spec.suspend || seen === undefined || seen !== metadata.generation) return 'Unconfirmed';
  return isStopped(object) ? 'SpecOnly' : 'Obeyed';
}

/** A suspension is done only once the operator has confirmed it for every object. */
export function suspensionOutcome(suspended: readonly Pausable[]): 'Done' | 'Unconfirmed' {
  return suspended.every((object) => confirmationOf(object) === 'Obeyed') ? 'Done' : 'Unconfirmed';
}

/**
 * Waits up to ten seconds for the operator's answer, and returns the objects as they were read last. It does
 * not wait for objects that no operator has ever handled. A failed read only leaves them unconfirmed.
 *
 * @param list Reads the objects again, and possibly others of their kind.
 */
export async function awaitConfirmation<T extends Pausable>(
  suspended: readonly T[],
  list: () => Promise<readonly T[]>,
  clock: Clock,
): Promise<readonly T[]> {
  const isAwaited = (object: T) =>
    object.status?.conditions !== undefined && confirmationOf(object) === 'Unconfirmed';
  const endsAt = clock.monotonic() + TIMEOUT_MS;
  let objects = suspended;
  while (objects.some(isAwaited) && clock.monotonic() < endsAt) {
    await clock.sleep(POLL_MS);
    const listed = await list().catch((error: unknown) => {
      if (!isOperatorError(error)) throw error;
      return [];
    });
    const latest = new Map(listed.map((object) => [objectKey(object), object]));
    objects = objects.map((object) => latest.get(objectKey(object)) ?? object);
  }
  return objects;
}
