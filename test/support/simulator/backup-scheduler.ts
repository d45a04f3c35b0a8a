import { startBackup } from '../../../simulator/guests/backup.ts';
import { parseCalendarEvent } from '../../../simulator/scenario/calendar-event.ts';
import type { Cluster } from '../../../simulator/world/cluster.ts';
import { clockOf, type Node } from '../../../simulator/world/node.ts';

/** Proxmox's scheduler notices a job some time within its minute. */
const START_DELAY_MS = 40_000;

/**
 * Runs a schedule's backup of all guests on every node that is up, at `durationMs` for each guest. Returns a function that lists
 * the guests that a run has failed to save.
 *
 * @param onlyNode The node that the job is limited to, if any.
 */
export function runBackupsOn(
  cluster: Cluster,
  schedule: string,
  durationMs: number,
  onlyNode?: string,
): () => readonly string[] {
  const next = parseCalendarEvent(schedule);
  if (next === undefined) throw new Error(`${schedule} is no schedule`);
  // Each node starts the job by its own clock.
  const awaitRun = (node: Node) => {
    const now = clockOf(node, cluster.now());
    cluster.timeline.after(next(now) + START_DELAY_MS - now, () => {
      if (node.online)
        startBackup(
          cluster,
          { node, guests: [...cluster.guestsOn(node.name)], mode: 'snapshot', durationMs },
          '',
        );
      awaitRun(node);
    });
  };
  for (const node of cluster.nodes.values()) if ((onlyNode ?? node.name) === node.name) awaitRun(node);
  return () =>
    cluster.tasks.all().flatMap(({ log }) => log.filter((line) => line.startsWith('ERROR: Backup')));
}
