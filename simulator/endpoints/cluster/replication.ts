import type { Cluster } from '../../world/cluster.ts';
import type { Node } from '../../world/node.ts';
import type { ReplicationJob } from '../../world/replication.ts';
import { permissionError, serverError } from '../common/api-error.ts';
import { VMID } from '../common/parameters.ts';
import { type Call, get, type Route } from '../common/route.ts';

/** Replication jobs and their state (docs/development/proxmox-api.md §4.17). Every job is due every 15 minutes. */

const PERIOD_SECONDS = 900;
const RUN_SECONDS = 1.5;
const RETRY_SECONDS = 300;
/** How long ago a job with a lasting error last succeeded. */
const BROKEN_FOR_SECONDS = 86_400;

function configOf({ replication, guests }: Cluster, job: ReplicationJob) {
  return {
    id: `${job.guest}-${job.number}`,
    guest: job.guest,
    jobnum: job.number,
    type: 'local',
    source: replication.outdatedSourceOf(job.guest) ?? guests.get(job.guest)?.node,
    target: job.target,
    schedule: job.schedule,
    disable: job.disabled ? 1 : undefined,
    remove_job: job.removing ? 'full' : undefined,
  };
}

function stateOf(cluster: Cluster, { target, error, disabled }: ReplicationJob) {
  const now = cluster.now() / 1_000;
  const due = Math.floor(now / PERIOD_SECONDS) * PERIOD_SECONDS;
  const run = { last_try: due, duration: RUN_SECONDS };
  const failed = { ...run, fail_count: 1, next_sync: due + RETRY_SECONDS };
  if (error !== undefined) {
    const lastSync = Math.floor(now / BROKEN_FOR_SECONDS - 1) * BROKEN_FOR_SECONDS;
    return { ...failed, error, last_sync: lastSync };
  }
  const node = cluster.node(target);
  if (!disabled && hasMissedRun(node, due, now)) {
    const command = `/usr/bin/ssh -e none -o 'BatchMode=yes' root@${node.ip} -- pvesr prepare-local-job`;
    const lastSync = Math.floor(node.offlineSince / 1_000 / PERIOD_SECONDS) * PERIOD_SECONDS;
    return { ...failed, error: `command '${command}' failed: exit code 255`, last_sync: lastSync };
  }
  const pid = !disabled && now - due < RUN_SECONDS ? 1494 : undefined;
  return { ...run, fail_count: 0, last_sync: due, next_sync: due + PERIOD_SECONDS, pid };
}

/** Whether the target was down when the job was due, and no retry has made up for that yet. */
function hasMissedRun({ online, offlineSince, bootTime, boots }: Node, due: number, now: number): boolean {
  if (offlineSince / 1_000 > due) return false;
  return !online || (boots > 0 && bootTime / 1_000 > due && now < due + RETRY_SECONDS);
}

const isVisible = (call: Call, { guest }: { readonly guest: number }) =>
  call.hasPrivilege(`/vms/${guest}`, 'VM.Audit');

/** GET /cluster/replication: the jobs without their state, of the guests that the caller may see. */
function clusterJobs(call: Call) {
  const jobs = call.cluster.replication.jobs().filter((job) => isVisible(call, job));
  return call.shuffle(jobs.map((job) => configOf(call.cluster, job)));
}

/** GET /nodes/{node}/replication: the jobs of the node's guests, with their state. */
function nodeJobs(call: Call) {
  const guest = call.parameters.number('guest');
  return jobsOn(call).filter((job) => isVisible(call, job) && (guest === undefined || job.guest === guest));
}

function jobsOn({ cluster, node }: Call) {
  for (const { vmid } of cluster.guestsOn(node.name)) cluster.replication.catchUp(vmid, node.name);
  return cluster.replication.jobs().flatMap((job) => {
    const guest = cluster.guests.get(job.guest);
    if (guest?.node !== node.name) return [];
    return { ...configOf(cluster, job), vmtype: guest.type, ...stateOf(cluster, job) };
  });
}

function jobStatus(call: Call) {
  const id = call.parameters.text('id');
  const job = jobsOn(call).find((each) => each.id === id);
  if (!job) throw serverError(`no such replication job '${id}'`);
  if (!isVisible(call, job)) throw permissionError(`/vms/${job.guest}`, ['VM.Audit']);
  return job;
}

export const replicationRoutes: readonly Route[] = [
  get('/cluster/replication', clusterJobs),
  get('/nodes/{node}/replication', nodeJobs, { parameters: { guest: { ...VMID, optional: true } } }),
  get('/nodes/{node}/replication/{id}/status', jobStatus),
];
