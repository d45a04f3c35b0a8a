import { STOPPED } from '../../../api/resource.ts';
import { isStopped } from '../../../api/suspension.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { isManagedByTool, isSuspendedByTool } from '../../../resources/deployment-tools.ts';
import type { StoredMaintenance, StoredPolicy } from '../../../resources/kinds.ts';

/** The merge patches that suspend and resume an object (docs/development/decisions/emergency-stop.md). */

export type Pausable = StoredPolicy | StoredMaintenance;

/**
 * Sets `spec.suspend`, which operators of every version obey. A tool would revert that field, so its objects
 * also get the stop annotation. A repeated stop keeps its time.
 *
 * Values that the object already has are sent too, because another client may have changed them since.
 */
export function suspendPatch(object: Pausable, now: number): object {
  const spec = { suspend: true };
  if (!isManagedByTool(object)) return { spec };
  const since = object.metadata.annotations?.[STOPPED] ?? formatTime(now);
  return { spec, metadata: { annotations: { [STOPPED]: since } } };
}

/**
 * Ends a stop and clears `spec.suspend`. A stopped object that Git suspends too keeps that field. Otherwise
 * ending an emergency would start work that was paused before it, until the next sync.
 */
export function resumePatch(object: Pausable): object {
  const spec = { suspend: false };
  if (!isStopped(object)) return { spec };
  const metadata = { annotations: { [STOPPED]: null } };
  return isSuspendedByTool(object) ? { metadata } : { metadata, spec };
}
