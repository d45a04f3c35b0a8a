import type { Cluster, ClusterNode, Guest } from '../../balancing/model/cluster.ts';
import { IN_MAINTENANCE_MODE } from '../../balancing/model/maintenance-mode.ts';
import { ascending } from '../../lib/collections.ts';
import { isRunning } from '../responses/cluster.ts';
import { isMigrateTask, parseVmid } from '../responses/upid.ts';
import { mayBackUp } from '../tasks/backups.ts';
import { succeeded } from '../tasks/tasks.ts';
import type { ClusterReads } from './cluster-reads.ts';

/** Makes the nodes in an admin's maintenance mode unavailable, and notes how far HA has come with its guests. */
export function withModeFacts(
  { nodes, guests }: Pick<Cluster, 'nodes' | 'guests'>,
  reads: ClusterReads,
): Pick<Cluster, 'nodes' | 'guests'> {
  return {
    nodes: nodes.map((node): ClusterNode => {
      if (!node.byRequest || node.availability === 'Maintenance') return node;
      const isHaMoving = reads.ha.isEmptying(node.name) || guests.some((each) => isArriving(each, node.name));
      const detail = `${IN_MAINTENANCE_MODE}${node.availability === 'Online' ? '' : `, and ${node.detail}`}`;
      return { ...node, availability: 'Maintenance', detail, ...(isHaMoving && { isHaMoving }) };
    }),
    guests: guests.map((guest) =>
      guest.ha?.target && reads.ha.repeatsMove(guest.vmid) && keepsFailing(guest, reads)
        ? { ...guest, ha: { ...guest.ha, isMoveFailing: true } }
        : guest,
    ),
  };
}

/** Whether HA has taken the guest from this node, and the statistics of its target do not show its load yet. */
function isArriving({ ha, node, status, settling }: Guest, source: string): boolean {
  const hasLeft = ha?.maintenanceNode === source && ha.state === 'started' && node !== source;
  return hasLeft && (status === 'stopped' || settling);
}

/** HA tries again about every 20 seconds, and a brief fault of the target can fail a few attempts. */
const MIN_FAILURES = 4;
/** A further failure would have followed within this time, plus the duration of an attempt. */
const MAX_RETRY_DELAY_SECONDS = 60;

/**
 * Whether the guest's last migrations have all failed, and the present attempt has not outlasted them. Only the failures
 * after a user's request or a backup count, because a backup's lock fails every attempt until that backup ends.
 */
function keepsFailing({ vmid, node }: Guest, { tasks, resourcesTime }: ClusterReads): boolean {
  const lastTasks = tasks
    .filter((task) =>
      isMigrateTask(task.type)
        ? parseVmid(task.id) === vmid && !isRunning(task)
        : task.node === node && mayBackUp(task, vmid),
    )
    .sort(ascending((task) => (isRunning(task) ? Number.MAX_SAFE_INTEGER : (task.endtime ?? 0))))
    .slice(-MIN_FAILURES);
  const failures = lastTasks.filter(
    ({ type, status }) => isMigrateTask(type) && type !== 'hamigrate' && !succeeded(status),
  );
  const lastFailure = failures[MIN_FAILURES - 1];
  if (!lastFailure) return false;
  const { starttime, endtime = starttime } = lastFailure;
  return resourcesTime / 1_000 - endtime < endtime - starttime + MAX_RETRY_DELAY_SECONDS;
}
