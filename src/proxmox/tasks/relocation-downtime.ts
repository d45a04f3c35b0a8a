import { maxBy } from '../../lib/collections.ts';
import type { TaskEntry } from '../responses/cluster.ts';
import type { Downtime } from './migration-log.ts';

/**
 * Proxmox HA moves a container in three tasks: it shuts the container down, migrates it, and starts it on the target.
 * No single log therefore shows the downtime (docs/development/proxmox-api.md §6.4).
 */

/** HA migrates as soon as its shutdown has ended. An earlier shutdown had another reason. */
const MAX_GAP_SECONDS = 10;

/**
 * Returns the time from the shutdown's start to the end of the start on the target. Undefined if the container did not
 * run before, or has not started yet.
 *
 * @param migratedAt When the migrate task started, in seconds since the epoch.
 * @param onSource The container's tasks on the source node, without those that failed.
 * @param onTarget The same for the target node.
 */
export function relocationDowntime(
  migratedAt: number,
  onSource: readonly TaskEntry[],
  onTarget: readonly TaskEntry[],
): Downtime | undefined {
  const shutdowns = onSource.filter(
    ({ type, starttime, endtime = 0 }) =>
      type === 'vzshutdown' && starttime <= migratedAt && endtime >= migratedAt - MAX_GAP_SECONDS,
  );
  const starts = onTarget.filter(({ type, starttime }) => type === 'vzstart' && starttime >= migratedAt);
  const downAt = maxBy(shutdowns, ({ starttime }) => starttime)?.starttime;
  const upAt = maxBy(starts, ({ starttime }) => -starttime)?.endtime;
  if (downAt === undefined || upAt === undefined) return undefined;
  return { type: 'lxc', milliseconds: 1_000 * (upAt - downAt) };
}
