import { startBackup } from '../../../simulator/guests/backup.ts';
import { parseCalendarEvent } from '../../../simulator/scenario/calendar-event.ts';
import type { Cluster } from '../../../simulator/world/cluster.ts';
import { isRunning, type Task } from '../../../simulator/world/tasks/task.ts';
import { SECOND_MS } from '../../../test/support/soak/sites/calendar.ts';
import { lotOf } from '../draw/lots.ts';
import { BACKUP_SCHEDULES, type DrawnSite } from '../draw/site.ts';

/** Proxmox's scheduler notices a job some time within its minute. */
const START_DELAY_MS = 10 * SECOND_MS;

/** Runs a site's backup of all guests on its schedule. As in Proxmox, a node that is down skips its run. */
export function runBackupJob(cluster: Cluster, { seed, backups }: Pick<DrawnSite, 'seed' | 'backups'>) {
  const schedule = BACKUP_SCHEDULES[backups];
  const nextStart = schedule === undefined ? undefined : parseCalendarEvent(schedule);
  const durationMs =
    lotOf(seed)('backup of a guest', backups === 'nightly' ? [60, 180, 300] : [20, 45]) * SECOND_MS;
  const runs: { readonly time: number; readonly tasks: readonly Task[] }[] = [];

  function awaitRun(): void {
    if (nextStart) cluster.timeline.at(nextStart(cluster.now()) + START_DELAY_MS, run);
  }

  function run(): void {
    const tasks = [...cluster.nodes.values()]
      .map((node) => ({ node, guests: [...cluster.guestsOn(node.name)] }))
      .filter(({ node, guests }) => node.online && guests.length > 0)
      .map(({ node, guests }) => startBackup(cluster, { node, guests, mode: 'snapshot', durationMs }, ''));
    runs.push({ time: cluster.now(), tasks });
    awaitRun();
  }

  awaitRun();
  return {
    isRunning: () => runs.some(({ tasks }) => tasks.some(isRunning)),
    /** Lists each guest that a run has not saved so far, with the run's start. */
    missed: () =>
      runs.flatMap(({ time, tasks }) =>
        [...cluster.guests.keys()]
          .filter((vmid) => !tasks.some(({ log }) => log.includes(`INFO: Finished Backup of VM ${vmid}`)))
          .map((vmid) => ({ time, vmid })),
      ),
  };
}
