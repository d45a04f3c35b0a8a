import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { parseBytes } from '../../lib/bytes.ts';
import { sumBy } from '../../lib/collections.ts';
import type { CopyReading } from '../../proxmox/tasks/migration-log.ts';
import type { EntryScratch } from '../migration-scratch.ts';

/** Progress is rounded down to this step, so that a long migration costs ten writes instead of one per poll. */
const STEP_PERCENT = 10;

/** A change of the stored progress. Without the field it stays, and `undefined` removes it. */
export interface CopyProgress {
  readonly progress?: string | undefined;
}

/**
 * Estimates a live migration's progress over all disks and the memory, which Proxmox copies one after another. The
 * result is never below the stored one, although a disk's job may grow. It is empty until the log shows a copy.
 * Only the end of the log is read, so each job's size is noted in `diskJobBytes`.
 */
export function trackProgress(
  entry: MigrationEntry,
  { diskJobs = [], memoryPercent }: CopyReading,
  { diskJobBytes, diskBytesToCopy }: EntryScratch,
): CopyProgress {
  // Only the process that has started the migration knows its disks.
  if (diskBytesToCopy === undefined) return { progress: undefined };
  for (const { id, totalBytes } of diskJobs) diskJobBytes.set(id, totalBytes);
  const jobBytes = sumBy([...diskJobBytes.values()], (bytes) => bytes);
  // The log names the size of a disk only once its job has begun.
  const diskBytes = Math.max(jobBytes, diskBytesToCopy);
  const diskShare = diskBytes === 0 ? 0 : diskBytes / (diskBytes + (parseBytes(entry.memory ?? '') ?? 0));
  const job = diskJobs.at(-1);
  let percent: number;
  if (memoryPercent !== undefined) percent = memoryPercent + (100 - memoryPercent) * diskShare;
  else if (job) percent = (100 * diskShare * (jobBytes - job.totalBytes + job.sentBytes)) / diskBytes;
  else return {};
  const cappedPercent = Math.min(percent, memoryPercent === 100 ? 100 : 99);
  const roundedPercent = Math.floor(cappedPercent / STEP_PERCENT) * STEP_PERCENT;
  return { progress: `${Math.max(roundedPercent, Number.parseInt(entry.progress ?? '0', 10))}%` };
}
