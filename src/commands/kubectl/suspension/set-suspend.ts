import { findCondition } from '../../../api/condition-updates.ts';
import { STOPPED } from '../../../api/resource.ts';
import { isStopped, isSuspended } from '../../../api/suspension.ts';
import { disownSpec } from '../../../kubernetes/client/field-owners.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import type { Clock } from '../../../lib/clock.ts';
import { indexBy } from '../../../lib/collections.ts';
import { isOperatorError } from '../../../lib/errors.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { isManagedByTool, isSuspendedByTool } from '../../../resources/deployment-tools.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../../resources/kinds.ts';
import { clearSuspendPatch, mayClearSuspend, suspensionCause } from '../../../resources/suspension-status.ts';
import type { KubernetesSession } from '../shared/kubernetes-options.ts';

/** Suspends or resumes an object, and checks the result (docs/development/decisions/emergency-stop.md). */

export type Pausable = StoredPolicy | StoredMaintenance;

/**
 * What the status says about a suspension:
 * - `Obeyed`: the operator starts nothing more until a person resumes the object.
 * - `SpecOnly`: it obeys `spec.suspend`, but it or its CRDs are too old to confirm the stop annotation.
 * - `Unconfirmed`: it has not answered.
 */
export type Confirmation = 'Obeyed' | 'SpecOnly' | 'Unconfirmed';

const TIMEOUT_MS = 10_000;
const POLL_MS = 250;
/** A patch conflicts if the operator writes the status at the same time. */
const MAX_ATTEMPTS = 5;

/** Patches the object, and leaves `spec.suspend` without an owner, so that any tool can set it again. */
export function setSuspend(
  session: KubernetesSession,
  object: Pausable,
  suspend: boolean,
): Promise<Pausable> {
  const patch = suspend ? suspendPatch(object, session.io.clock.now()) : resumePatch(object);
  return patchAndDisown(session, object, patch);
}

function kindOf({ kind }: Pausable): ResourceKind {
  return kind === 'BalancePolicy' ? BALANCE_POLICIES : NODE_MAINTENANCES;
}

async function patchAndDisown(
  { client }: KubernetesSession,
  object: Pausable,
  patch: object,
): Promise<Pausable> {
  const kind = kindOf(object);
  const changed = await client.patch<Pausable>(kind, object.metadata, patch, NEVER_ABORTED);
  // If the command kept its ownership, a Helm 4 upgrade that sets the field would fail with a conflict. Errors
  // are ignored, because the patch has already succeeded.
  await client.changeOwnership(kind, changed.metadata, disownSpec, NEVER_ABORTED).catch(() => undefined);
  return changed;
}

/**
 * Sets `spec.suspend`, which operators of every version obey. A tool would revert that field, so its objects
 * also get the stop annotation. A repeated stop keeps its time.
 *
 * Values that the object already has are sent too, because another client may have changed them since.
 */
function suspendPatch(object: Pausable, now: number): object {
  const spec = { suspend: true };
  if (!isManagedByTool(object)) return { spec };
  const since = object.metadata.annotations?.[STOPPED] ?? formatTime(now);
  return { spec, metadata: { annotations: { [STOPPED]: since } } };
}

/**
 * Ends a stop and clears `spec.suspend`. An object that Git suspends keeps that field. Otherwise work that a commit
 * has paused would start, and run until the next sync. A field that is already false is not sent, because a sync may
 * have set it since the object was read.
 */
function resumePatch(object: Pausable): object {
  return {
    ...(isStopped(object) && { metadata: { annotations: { [STOPPED]: null } } }),
    ...(object.spec.suspend && !isSuspendedByTool(object) && { spec: { suspend: false } }),
  };
}

/**
 * Clears `spec.suspend` where a confirmed stop no longer needs it. A failure is ignored, because the object stays
 * stopped, and `resume` warns of the field.
 *
 * @param list Reads the objects again, and possibly others of their kind.
 */
export async function clearSuspend(
  session: KubernetesSession,
  suspended: readonly Pausable[],
  list: () => Promise<readonly Pausable[]>,
): Promise<void> {
  const isConfirmedStop = (object: Pausable) => isStopped(object) && confirmationOf(object) === 'Obeyed';
  const pending = new Set(suspended.filter(isConfirmedStop).map(objectKey));
  for (let attempt = 0; attempt < MAX_ATTEMPTS && pending.size > 0; attempt += 1) {
    for (const object of await listOrNothing(list)) {
      if (!pending.delete(objectKey(object)) || !mayClearSuspend(object)) continue;
      await patchAndDisown(session, object, clearSuspendPatch(object)).catch((error: unknown) => {
        if (!isOperatorError(error)) throw error;
        if (error.code === 'Conflict') pending.add(objectKey(object));
      });
    }
  }
}

function listOrNothing(list: () => Promise<readonly Pausable[]>): Promise<readonly Pausable[]> {
  return list().catch((error: unknown) => {
    if (!isOperatorError(error)) throw error;
    return [];
  });
}

/** Explains why an object is not as requested, although the API server has accepted the patch. */
export function whyNotAsRequested(object: Pausable, suspend: boolean): string | undefined {
  if (isSuspended(object) === suspend) return undefined;
  if (suspend) return 'another client has resumed it at once.';
  return isSuspendedByTool(object) ? 'Git suspends it.' : 'another client has suspended it at once.';
}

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
export async function awaitConfirmation(
  suspended: readonly Pausable[],
  list: () => Promise<readonly Pausable[]>,
  clock: Clock,
): Promise<readonly Pausable[]> {
  const isAwaited = (object: Pausable) =>
    object.status?.conditions !== undefined && confirmationOf(object) === 'Unconfirmed';
  const endsAt = clock.monotonic() + TIMEOUT_MS;
  let objects = suspended;
  while (objects.some(isAwaited) && clock.monotonic() < endsAt) {
    await clock.sleep(POLL_MS);
    const latest = indexBy(await listOrNothing(list), objectKey);
    objects = objects.map((object) => latest.get(objectKey(object)) ?? object);
  }
  return objects;
}
