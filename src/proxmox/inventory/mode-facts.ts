import type { Cluster, ClusterNode, Guest } from '../../balancing/model/cluster.ts';
import { IN_MAINTENANCE_MODE } from '../../balancing/model/maintenance-mode.ts';
import { ascending } from '../../lib/collections.ts';
import { isMigrateTask, parseVmid } from '../responses/upid.ts';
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

/** An older failure has nothing to do with the present move. */
const MAX_FAILURE_AGE_MS = 3_600_000;

/** Whether the guest's last two migrations have failed, and no user's request lies between or after them. */
function keepsFailing({ vmid }: Guest, { tasks, resourcesTime }: ClusterReads): boolean {
  const lastTasks = tasks
    .filter(({ type, id }) => isMigrateTask(type) && parseVmid(id) === vmid)
    .filter(({ endtime = 0 }) => resourcesTime - endtime * 1_000 < MAX_FAILURE_AGE_MS)
    .sort(ascending(({ starttime }) => starttime))
    .slice(-2);
  return lastTasks.filter(({ type, status }) => type !== 'hamigrate' && !succeeded(status)).length === 2;
}
