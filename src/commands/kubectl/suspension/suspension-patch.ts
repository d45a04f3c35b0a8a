import { RESUMED, STOPPED, STOPPED_BY } from '../../../api/resource.ts';
import {
  hasEmergencyStop,
  hasInheritedStop,
  isStopped,
  type StoppedBy,
  stoppedBy,
} from '../../../api/suspension.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { isManagedByTool, isSuspendedByTool } from '../../../resources/deployment-tools.ts';
import type { StoredMaintenance, StoredPolicy } from '../../../resources/kinds.ts';

/** Decides what a stop, a suspension and their ends write (docs/development/decisions/emergency-stop.md). */

export type Pausable = StoredPolicy | StoredMaintenance;

/** `EndStop` leaves the object as it would be without the stop. `Resume` ends its suspension too. */
export type Change = 'Stop' | 'Suspend' | 'EndStop' | 'Resume';

/** Whether the object would be suspended without its emergency stop. */
export function hasOwnSuspension(object: Pausable): boolean {
  return stoppedBy(object) !== undefined || object.spec.suspend;
}

/** Returns the merge patch that makes the change. */
export function suspensionPatch(object: Pausable, change: Change, now: number): object {
  const hasSuspensionMark = stoppedBy(object) !== undefined;
  switch (change) {
    case 'Stop':
      return stopPatch(object, hasSuspensionMark ? 'suspend,stop' : undefined, now);
    case 'Suspend':
      // A tool would revert `spec.suspend`, so its objects get the annotation instead.
      if (isManagedByTool(object))
        return stopPatch(object, hasEmergencyStop(object) ? 'suspend,stop' : 'suspend', now);
      return { spec: { suspend: true } };
    case 'EndStop':
      return hasSuspensionMark ? stopPatch(object, 'suspend', now) : resumePatch(object, false, now);
    case 'Resume':
      // Work that a commit has paused would otherwise start, and run until the next sync.
      return resumePatch(object, object.spec.suspend && !isSuspendedByTool(object), now);
  }
}

/** A repeated stop keeps its time. The time is sent again, because another client may have removed it since. */
function stopPatch(object: Pausable, by: StoppedBy | undefined, now: number): object {
  const since = object.metadata.annotations?.[STOPPED] ?? formatTime(now);
  return { metadata: { annotations: { [STOPPED]: since, ...(by && { [STOPPED_BY]: by }) } } };
}

/** A `spec.suspend` that is already false is not sent, because a sync may have set it since the object was read. */
function resumePatch(object: Pausable, clearsSuspend: boolean, now: number): object {
  const annotations = {
    [STOPPED]: null,
    [STOPPED_BY]: null,
    ...(hasInheritedStop(object) && { [RESUMED]: formatTime(now) }),
  };
  return {
    ...(isStopped(object) && { metadata: { annotations } }),
    ...(clearsSuspend && { spec: { suspend: false } }),
  };
}
