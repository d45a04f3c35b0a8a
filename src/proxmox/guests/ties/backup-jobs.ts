import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import { isSet } from '../../responses/lenient.ts';
import {
  ANYTHING,
  anyOf,
  INTEGER,
  type Infer,
  list,
  matches,
  partial,
  text,
} from '../../responses/schema.ts';
import { type TieContext, tiesByTarget } from './tie-context.ts';

const VMIDS = anyOf(text(), INTEGER);
const backupJobs = list(
  partial({
    id: text({ maxLength: 128 }),
    enabled: ANYTHING,
    node: text(),
    storage: text(),
    pool: text(),
    vmid: VMIDS,
    all: ANYTHING,
    exclude: VMIDS,
  }),
);

type BackupJob = Infer<typeof backupJobs>[number];

/** Returns the targets on which a guest would no longer be covered by any backup job. */
export async function backupTies({ guest, targets, storages, get }: TieContext): Promise<readonly NodeTie[]> {
  const response = await get('/cluster/backup');
  if (response.kind === 'Unavailable') return [];
  if (response.kind !== 'Data' || !matches(backupJobs, response.data)) {
    return [
      { kind: 'BackupJob', harm: 'Unread', detail: 'the backup jobs could not be read', nodes: targets },
    ];
  }
  const jobs = response.data.filter((job) => isSet(job.enabled ?? 1) && selects(job, guest));

  function worksOn(job: BackupJob, node: string): boolean {
    if (job.node !== undefined) return job.node === node;
    const reachedFrom = storages.find(({ name }) => name === job.storage)?.nodes ?? [];
    // If no node can reach the job's storage, assume that the job works on every node. The backup server may
    // just be switched off between jobs.
    return reachedFrom.length === 0 || reachedFrom.includes(node);
  }

  const coveringJob = jobs.find((job) => worksOn(job, guest.node));
  if (coveringJob === undefined) return [];
  const limit =
    coveringJob.node === undefined ? `nodes with storage ${coveringJob.storage}` : coveringJob.node;
  const detail = `its backups would stop, because job '${coveringJob.id ?? ''}' is limited to ${limit}`;
  return await tiesByTarget('BackupJob', targets, (target) =>
    jobs.some((job) => worksOn(job, target)) ? undefined : { harm: 'Later', detail },
  );
}

/**
 * Whether a job includes the guest. `pool` takes precedence over `vmid`, and `vmid` over `all`. Nested pools
 * are not included.
 */
function selects(job: BackupJob, { vmid, pool }: TieContext['guest']): boolean {
  const isIn = (vmids: string | number = '') =>
    String(vmids)
      .split(/[,;\s]+/)
      .includes(String(vmid));
  if (job.pool) return job.pool === pool;
  return job.vmid ? isIn(job.vmid) : isSet(job.all) && !isIn(job.exclude);
}
