import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import { isSet } from '../../responses/lenient.ts';
import { ANYTHING, anyOf, INTEGER, type Infer, list, partial, text } from '../../responses/schema.ts';
import { parsedOnce } from '../response-cache.ts';
import { type TieContext, tiesByTarget } from './tie-context.ts';

const VMIDS = anyOf(text(), INTEGER);
/** GET /cluster/backup. Proxmox reports `next-run`, in epoch seconds, for a disabled job too. */
export const backupJobs = list(
  partial({
    id: text({ maxLength: 128 }),
    enabled: ANYTHING,
    node: text(),
    storage: text(),
    pool: text(),
    vmid: VMIDS,
    all: ANYTHING,
    exclude: VMIDS,
    schedule: text({ maxLength: 128 }),
    'next-run': INTEGER,
  }),
);

export type BackupJob = Infer<typeof backupJobs>[number];

export function isEnabled({ enabled }: BackupJob): boolean {
  return isSet(enabled ?? 1);
}

const enabledJobsIn = parsedOnce(backupJobs, (jobs) =>
  jobs.filter(isEnabled).map((job) => ({ ...job, selects: selectorOf(job) })),
);

/** Returns the targets on which a guest would no longer be covered by any backup job. */
export async function backupTies(context: TieContext): Promise<readonly NodeTie[]> {
  const { guest, targets, storages, cached } = context;
  const response = await cached.ofCluster('/cluster/backup');
  if (response.kind === 'Unavailable') return [];
  const enabledJobs = enabledJobsIn(response);
  if (enabledJobs === undefined) {
    return [
      { kind: 'BackupJob', harm: 'Unread', detail: 'the backup jobs could not be read', nodes: targets },
    ];
  }
  const jobs = enabledJobs.filter((job) => job.selects(guest));

  function worksOn(job: BackupJob, node: string): boolean {
    if (job.node !== undefined) return job.node === node;
    const reachedFrom = storages.get(job.storage ?? '')?.nodes;
    // If no node can reach the job's storage, assume that the job works on every node. The backup server may
    // just be switched off between jobs.
    return !reachedFrom?.size || reachedFrom.has(node);
  }

  const coveringJob = jobs.find((job) => worksOn(job, guest.node));
  if (coveringJob === undefined) return [];
  const limit =
    coveringJob.node === undefined ? `nodes with storage ${coveringJob.storage}` : coveringJob.node;
  const detail = `its backups would stop, because job '${coveringJob.id ?? ''}' is limited to ${limit}`;
  return tiesByTarget('BackupJob', targets, (target) =>
    jobs.some((job) => worksOn(job, target)) ? undefined : { harm: 'Later', detail },
  );
}

/**
 * Returns a function that tells whether the job includes a guest. `pool` takes precedence over `vmid`, and
 * `vmid` over `all`. Nested pools are not included.
 */
export function selectorOf(job: BackupJob): (guest: Pick<TieContext['guest'], 'vmid' | 'pool'>) => boolean {
  if (job.pool) return ({ pool }) => pool === job.pool;
  const listed = new Set(String(job.vmid || (job.exclude ?? '')).split(/[,;\s]+/));
  if (job.vmid) return ({ vmid }) => listed.has(String(vmid));
  return ({ vmid }) => isSet(job.all) && !listed.has(String(vmid));
}
