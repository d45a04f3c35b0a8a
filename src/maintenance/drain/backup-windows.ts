import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { DueBackup } from '../../migrations/due-backups.ts';
import { nextGap } from '../../policy/windows.ts';
import { type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';

/** Says when the wait for a backup job takes a maintenance's whole window. */

/** Schedules usually repeat every week, so the windows of a week stand for all. */
const LOOK_AHEAD_MS = 7 * DAY_MS;

/**
 * Adds that the window ends during the wait, if it does. The wait needs a person if every window does.
 *
 * @param dueAt Returns the jobs that the node would wait for at a time.
 */
export function withWindowOutlook(
  wait: Wait,
  { spec, time }: { readonly spec: NodeMaintenanceSpec; readonly time: number },
  dueAt: (time: number) => readonly DueBackup[],
): Wait {
  const neededMs = rebootsNodes(spec.action) ? timeoutOf(spec, 'reboot') : 0;
  for (let start = time; ; ) {
    const gap = nextGap(spec.windows, start);
    if (!gap || !dueAt(start).some(({ endTime }) => endTime + neededMs > gap.closes)) {
      const until = untilEvent(
        'This window leaves no time after the job, so the maintenance goes on in a later one.',
      );
      return start === time ? wait : { ...wait, until };
    }
    if (start - time >= LOOK_AHEAD_MS) break;
    start = gap.opens;
  }
  return {
    reason: wait.reason,
    cause: `${wait.cause} Every window meets a backup job, and leaves no time after it.`,
    advice: 'Move or extend the window, or move or disable the job.',
    stalled: true,
  };
}

/** Adds that the last window ended during a wait for a job. How long a job runs is not known beforehand. */
export function withLostWindow(
  { scratch, record }: MaintenanceContext,
  pause: Wait | undefined,
): Wait | undefined {
  const names = (record.status.nodes ?? [])
    .filter(({ name, state }) => state !== 'Done' && scratch.awaitsBackup.get(name))
    .map(({ name }) => name);
  if (pause?.reason !== 'OutsideWindow' || names.length === 0) return pause;
  const lost = `The window ran out while ${abbreviateList(names)} waited for a backup job. If every window meets that job, move the window or the job.`;
  return { ...pause, details: present([pause.details, lost]).join(' ') };
}
