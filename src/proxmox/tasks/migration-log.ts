import type { GuestType } from '../../balancing/model/cluster.ts';
import { parseBytes } from '../../lib/bytes.ts';

/** The threshold above which a VM's downtime counts as long. Proxmox VE's default target is 100 ms. */
export const LONG_DOWNTIME_MS = 1_000;

/**
 * How long a guest was not running during its migration. A VM is paused briefly, whereas a container is shut
 * down and restarted.
 */
export interface Downtime {
  readonly type: GuestType;
  readonly milliseconds: number;
}

/** A migration's impact on its guest, according to the task log. Absent fields are unknown. */
export interface GuestImpact {
  readonly downtime?: Downtime;
  /** The VM changes its memory faster than the migration copies it. */
  readonly notConverging?: true;
  /** The longest pause that Proxmox VE currently accepts to finish the migration. */
  readonly allowedDowntimeMs?: number;
}

/** What the last lines of a running migration's log say about its copies. */
export interface CopyReading {
  /** The progress of the memory's copy, which follows the disks. */
  readonly memoryPercent?: number | undefined;
  /** Each line about a job that mirrors a disk, oldest first. */
  readonly diskJobs?: ReturnType<typeof diskJobsOf>;
}

const AMOUNTS = /transferred (\d+(?:\.\d+)?) ([KMGTP]i)?B of (\d+(?:\.\d+)?) ([KMGTP]i)?B/;
/** Matches `migration active, transferred 1.1 GiB of 16.0 GiB VM-state, 1.1 GiB/s`. */
const TRANSFERRED = new RegExp(`${AMOUNTS.source} VM-state`);
/** Matches `mirror-scsi0: transferred 16.0 MiB of 60.0 MiB (26.67%) in 1s`. Older machine types say `drive-scsi0`. */
const DISK_JOB = /^((?:mirror|drive)-\w+): transferred /;
const INITIAL_LIMIT = /migration downtime limit: (\d{1,9}(?:\.\d{1,20})?) ms/;
const RAISED_LIMIT = /auto-increased downtime to continue migration: (\d{1,9}(?:\.\d{1,20})?) ms/;
const PAUSE = /\/s - downtime (\d{1,9}) ms/;
const FINISHED = /migration finished successfully \(duration (\d{2,3}):(\d\d):(\d\d)\)/;

/**
 * How many times a VM's memory must have been sent before its migration counts as not converging. Healthy
 * migrations resend some memory too, and the log never says how much remains.
 */
const MAX_PASSES = { whileOutpaced: 1.1, otherwise: 3 } as const;

/** Returns the progress of a VM's memory copy, from 0 to 100. Undefined until it begins, and for containers. */
export function progressOf(lines: readonly string[]): number | undefined {
  const transfer = lastTransfer(lines);
  if (transfer === undefined) return undefined;
  const isCopied = lines.some((line) => line.includes('migration status: completed'));
  return Math.min(isCopied ? 100 : 99, Math.floor(100 * transfer.passes));
}

/** Returns what each line about a disk's mirror job says. A job's total may differ from its disk's size. */
export function diskJobsOf(lines: readonly string[]) {
  return lines.flatMap((line) => {
    const [, id] = DISK_JOB.exec(line) ?? [];
    const amounts = amountsOf(line);
    return id !== undefined && amounts ? [{ id, ...amounts }] : [];
  });
}

/** Whether a migration had shut its container down before it failed, and then started the container on its source. */
export function restartsOnSource(lines: readonly string[]): boolean {
  return lines.some((line) => line.endsWith(' start container on source node'));
}

/** Reads the impact on the guest from the last lines of a migration's log. */
export function impactOf(lines: readonly string[]): GuestImpact {
  const transfer = lastTransfer(lines);
  const [raisedMs] = lastNumbers(lines, RAISED_LIMIT);
  const allowedDowntimeMs = raisedMs ?? (transfer && lastNumbers(lines, INITIAL_LIMIT)[0]);
  const maxPasses = transfer?.isOutpaced ? MAX_PASSES.whileOutpaced : MAX_PASSES.otherwise;
  // A raised downtime limit indicates a problem only above `LONG_DOWNTIME_MS`. Proxmox VE also doubles the
  // limit in healthy migrations, when no memory remains to be copied.
  const notConverging = (raisedMs ?? 0) > LONG_DOWNTIME_MS || (transfer?.passes ?? 0) >= maxPasses;
  const downtime = downtimeOf(lines);
  return {
    ...(downtime && { downtime }),
    ...(notConverging && { notConverging }),
    ...(allowedDowntimeMs !== undefined && { allowedDowntimeMs }),
  };
}

function downtimeOf(lines: readonly string[]): Downtime | undefined {
  const [pauseMs] = lastNumbers(lines, PAUSE);
  if (pauseMs !== undefined) return { type: 'qemu', milliseconds: pauseMs };
  const duration = lastNumbers(lines, FINISHED);
  const isRestart = lines.some((line) => line.includes('start container on target node'));
  if (!isRestart || duration.length === 0) return undefined;
  // Use the task's whole duration as the downtime, because the task begins by shutting the container down and
  // ends by starting it.
  return { type: 'lxc', milliseconds: 1_000 * duration.reduce((total, part) => 60 * total + part) };
}

function lastTransfer(lines: readonly string[]) {
  const line = lines.findLast((each) => TRANSFERRED.test(each)) ?? '';
  const amounts = amountsOf(line);
  const isOutpaced = line.includes('VM dirties lots of memory');
  return amounts && { passes: amounts.sentBytes / amounts.totalBytes, isOutpaced };
}

function amountsOf(line: string) {
  const match = AMOUNTS.exec(line);
  if (!match) return undefined;
  const sentBytes = parseBytes(`${match[1]}${match[2] ?? ''}`);
  const totalBytes = parseBytes(`${match[3]}${match[4] ?? ''}`);
  return sentBytes === undefined || !totalBytes ? undefined : { sentBytes, totalBytes };
}

function lastNumbers(lines: readonly string[], pattern: RegExp): readonly number[] {
  const match = pattern.exec(lines.findLast((line) => pattern.test(line)) ?? '');
  return match?.slice(1).map(Number) ?? [];
}
