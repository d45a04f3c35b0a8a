import { visibleGuests } from '../common/guest-entry.ts';
import { AUDIT, type Call, get, type Route } from '../common/route.ts';

/** GET /cluster/backup: the scheduled jobs. The simulator does not run them. */
function jobs({ cluster }: Call) {
  return cluster.scenario.backupJobs.map(({ enabled, guests, exclude, ...job }) => ({
    ...job,
    type: 'vzdump',
    schedule: '21:00',
    enabled: enabled ? 1 : 0,
    vmid: guests?.join(','),
    all: guests === undefined && job.pool === undefined ? 1 : undefined,
    exclude: exclude?.join(','),
  }));
}

/**
 * Lists the guests that no backup job covers on their current node. As in PVE, a disabled job still covers
 * its guests.
 */
function notBackedUp(call: Call) {
  const uncovered = visibleGuests(call).filter(
    ({ vmid, node, pool }) =>
      !call.cluster.scenario.backupJobs.some((job) => {
        if (job.node !== undefined && job.node !== node) return false;
        if (job.pool !== undefined) return job.pool === pool;
        return job.guests?.includes(vmid) ?? !job.exclude?.includes(vmid);
      }),
  );
  return call.shuffle(uncovered.map(({ vmid, name, type }) => ({ vmid, name, type })));
}

export const backupRoutes: readonly Route[] = [
  get('/cluster/backup', jobs, { permission: AUDIT }),
  get('/cluster/backup-info/not-backed-up', notBackedUp, { permission: AUDIT }),
];
