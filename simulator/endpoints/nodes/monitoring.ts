import type { ReplicationJob } from '../../world/replication.ts';
import { permissionError, serverError } from '../common/api-error.ts';
import { VMID } from '../common/parameters.ts';
import { type Call, get, type Route } from '../common/route.ts';

const SYNC_PERIOD_S = 900;

function subscription(call: Call) {
  return {
    status: 'notfound',
    message: 'There is no subscription key',
    serverid: '0'.repeat(32),
    url: 'https://www.proxmox.com/en/proxmox-virtual-environment/pricing',
    checktime: call.hasPrivilege(`/nodes/${call.node.name}`, 'Sys.Modify') ? 0 : undefined,
  };
}

/**
 * GET /nodes/{node}/replication: the replication status of the node's guests. Every simulated sync succeeds
 * immediately.
 */
function replication(call: Call) {
  const guest = call.parameters.number('guest');
  return jobs(call).filter(
    (job) =>
      call.hasPrivilege(`/vms/${job.guest}`, 'VM.Audit') && (guest === undefined || job.guest === guest),
  );
}

function jobs(call: Call) {
  const { cluster } = call;
  const now = Math.floor(cluster.now() / 1000);
  const last = Math.floor(now / SYNC_PERIOD_S) * SYNC_PERIOD_S;
  return cluster.replication.jobs().flatMap((job: ReplicationJob) => {
    const guest = cluster.guests.get(job.guest);
    if (guest?.node !== call.node.name) return [];
    return {
      id: `${job.guest}-${job.number}`,
      guest: job.guest,
      jobnum: String(job.number),
      type: 'local',
      vmtype: guest.type,
      source: guest.node,
      target: job.target,
      schedule: job.schedule,
      last_sync: last,
      last_try: last,
      next_sync: last + SYNC_PERIOD_S,
      duration: 1.5,
      fail_count: 0,
    };
  });
}

function jobStatus(call: Call) {
  const id = call.parameters.text('id');
  const job = jobs(call).find((each) => each.id === id);
  if (!job) throw serverError(`no such replication job '${id}'`);
  const path = `/vms/${job.guest}`;
  if (!call.hasPrivilege(path, 'VM.Audit')) throw permissionError(path, ['VM.Audit']);
  return job;
}

/** Endpoints that monitoring tools read and a balancer does not need. */
export const monitoringRoutes: readonly Route[] = [
  get('/nodes/{node}/subscription', subscription),
  get('/nodes/{node}/replication', replication, { parameters: { guest: { ...VMID, optional: true } } }),
  get('/nodes/{node}/replication/{id}/status', jobStatus),
];
