import { longestMigrationMs } from '../balancing/constraints/copy-time.ts';
import { companionsOf } from '../balancing/constraints/guest-block.ts';
import { needsMemoryRelief, remainingMemoryShare } from '../balancing/constraints/headroom.ts';
import { type Guest, onlineNodes } from '../balancing/model/cluster.ts';
import { relieves } from '../balancing/model/goals.ts';
import type { PlannedMigration } from '../balancing/model/plan.ts';
import { CRITICAL_MEMORY_SHARE } from '../balancing/model/thresholds.ts';
import { isInterdependent } from '../balancing/review/end-of-plan.ts';
import type { ClusterIndex } from '../balancing/rules/cluster-index.ts';
import { ascending, minBy, partition } from '../lib/collections.ts';
import { DAY_MS } from '../lib/duration.ts';
import {
  type BackupSchedule,
  MAX_START_DELAY_MS,
  PENDING_MS,
  type ScheduledBackup,
} from '../proxmox/guests/backup-schedule.ts';
import { worksOn } from '../proxmox/guests/ties/backup-jobs.ts';

/**
 * Decides which guests wait for a backup job that is about to start, for plans and the preflight check alike
 * (docs/development/decisions/other-actors.md#backup-jobs). Times use the Proxmox clock.
 */

/** A pause between two runs has to be this much longer than a migration, or few evaluations would fall into it. */
const SLACK_MS = 180_000;
/** A pause in which the guest can migrate has to begin within this time, or the guest does not wait for it. */
const MAX_WAIT_FOR_PAUSE_MS = 3_600_000;

export interface DueBackup extends NonNullable<Guest['dueBackup']> {
  /** When the job will have ended, if it takes as long as the node's last backup. */
  readonly endTime: number;
  /** When the job starts again, or Infinity if that is not known. */
  readonly nextStartTime: number;
}

/** Returns how long the guest's migration may take, with the guests that HA moves along. */
export function neededMsOf(guest: Guest, index: ClusterIndex): number {
  return longestMigrationMs([guest, ...companionsOf(guest, index)], index);
}

/** Returns the guest's jobs that start within `neededMs`, including those that run too often to wait for. */
export function jobsMetBy(guest: Guest, neededMs: number, facts: BackupSchedule): readonly ScheduledBackup[] {
  return facts.jobs.filter((job) => job.includes(guest) && startOf(job) <= facts.proxmoxTime + neededMs);
}

/** Returns the job's next start, or Infinity if none is known. */
export function startOf({ startTimes: [firstStart = Number.POSITIVE_INFINITY] }: ScheduledBackup): number {
  return firstStart;
}

/**
 * Returns the first job of the guest that starts within `neededMs`, unless waiting would not give the guest that time.
 *
 * @param group The guests that need the same pause, because they go down together.
 */
export function findDueBackup(
  guest: Guest,
  neededMs: number,
  facts: BackupSchedule,
  group: readonly Guest[] = [guest],
): DueBackup | undefined {
  const { jobs, proxmoxTime, lastBackupMs } = facts;
  // Even a short run blocks its guests for `PENDING_MS`, because its start counts as yet to come for that long.
  const runMs = Math.max(PENDING_MS, MAX_START_DELAY_MS + (lastBackupMs.get(guest.node) ?? 0));
  /** Whether one of the jobs' next runs is followed by a pause that is long enough for the migration. */
  function leavesPause(someJobs: readonly ScheduledBackup[]): boolean {
    const knownUntil = Math.min(...someJobs.map((job) => job.knownUntil));
    const times = someJobs.flatMap(({ startTimes }) => startTimes).sort(ascending((time) => time));
    return times.some(
      (time, at) =>
        time <= proxmoxTime + neededMs + MAX_WAIT_FOR_PAUSE_MS &&
        Math.min(knownUntil, times[at + 1] ?? knownUntil) - time >= runMs + neededMs + SLACK_MS,
    );
  }
  const metJobs = jobsMetBy(guest, neededMs, facts);
  if (metJobs.length === 0) return undefined;
  // A job that runs too often is left out, so that it does not cost the guest its other backups.
  const awaitedJobs = jobs.filter((job) => group.some(job.includes) && leavesPause([job]));
  const dueJob = minBy(
    awaitedJobs.filter((job) => metJobs.includes(job)),
    startOf,
  );
  if (dueJob === undefined || !leavesPause(awaitedJobs)) return undefined;
  const nextStartTime = dueJob.startTimes[1] ?? Number.POSITIVE_INFINITY;
  return { job: dueJob.id, startTime: startOf(dueJob), endTime: startOf(dueJob) + runMs, nextStartTime };
}

/** A migration that may cost its guest a backup. */
interface Move {
  readonly guest: Guest;
  /** Undefined if the guest may go to any node. */
  readonly target?: string | undefined;
  /** How long from now the migration may last. */
  readonly neededMs: number;
  /** Whether the move relieves a node's memory. It then waits only for a round, whose missed backup no job would report. */
  readonly isRelief?: boolean;
}

/** Returns the job that a guest waits for before it migrates: one that starts meanwhile, or its job in a round that has begun. */
export function findBackupBefore(
  move: Move,
  index: ClusterIndex,
  facts: BackupSchedule,
): DueBackup | undefined {
  const dueBackup = move.isRelief ? undefined : findDueBackup(move.guest, move.neededMs, facts);
  return dueBackup ?? findJobInRound(move, index, facts);
}

/**
 * Staggered jobs of single nodes form a round. A guest that leaves before its own node's job, for a node whose job has
 * begun, is saved by neither. So its own job counts as due from the start of the target's job.
 */
function findJobInRound(
  { guest, target, neededMs }: Move,
  index: ClusterIndex,
  facts: BackupSchedule,
): DueBackup | undefined {
  const targets = target === undefined ? onlineNodes(index.cluster).map(({ name }) => name) : [target];
  const affectedJobs = facts.jobs.flatMap((job) => {
    const storageNodes = new Set(index.storage(job.storage ?? '')?.nodes);
    const worksOnSource = worksOn(job, guest.node, storageNodes);
    const differsOnTarget = targets.some((node) => worksOn(job, node, storageNodes) !== worksOnSource);
    return differsOnTarget && job.selects(guest) ? [{ job, worksOnSource }] : [];
  });
  const [lostJobs, gainedJobs] = partition(affectedJobs, ({ worksOnSource }) => worksOnSource);
  const dueBackups = lostJobs.flatMap(({ job: ownJob }) => {
    const longestLeadMs = Math.max(0, ...gainedJobs.map(({ job }) => leadMs(job, ownJob)));
    if (longestLeadMs === 0) return [];
    const backup = findDueBackup(guest, neededMs + longestLeadMs, { ...facts, jobs: [ownJob] });
    return backup ? { ...backup, isInRound: true as const } : [];
  });
  return minBy(dueBackups, ({ startTime }) => startTime);
}

/**
 * Returns how long before the guest's own job another job runs in the same round, or 0. Only future starts are known,
 * so the next round stands for the present one. A start belongs to the round of the own job's nearest start.
 */
function leadMs(otherJob: ScheduledBackup, ownJob: ScheduledBackup): number {
  const firstStart = startOf(ownJob);
  const secondStart = ownJob.startTimes[1] ?? firstStart + DAY_MS;
  const lead = secondStart - (otherJob.startTimes.find((time) => time >= firstStart) ?? secondStart);
  return lead > 0 && lead < Math.min(DAY_MS, (secondStart - firstStart) / 2) ? lead : 0;
}

/** Whether a node is above `relieveAbove.memory`, and the policy relieves such nodes. Index the result of `accountMemory`. */
export function isShortOfMemory(name: string, index: ClusterIndex): boolean {
  return relieves(index.settings, 'memory') && needsMemoryRelief(name, index);
}

/** Whether a node is so short of memory that its relief waits for no backup job, not even in a round. */
export function isExhausted(name: string, index: ClusterIndex): boolean {
  const node = index.node(name);
  if (node?.availability !== 'Online' || !isShortOfMemory(name, index)) return false;
  return remainingMemoryShare(node, index) >= CRITICAL_MEMORY_SHARE;
}

/** Returns a test of whether a migration helps a full node. Its guest either leaves that node, or makes room for a guest that leaves. */
export function createReliefTest(
  plan: readonly PlannedMigration[],
  index: ClusterIndex,
  isFull: typeof isShortOfMemory,
): (guest: Guest) => boolean {
  const relievesFullNode = plan.some(({ source }) => isFull(source, index));
  const helpingSteps = plan.filter((step) => relievesFullNode && isInterdependent(step, plan));
  return ({ vmid, node }) => isFull(node, index) || helpingSteps.some((step) => step.vmid === vmid);
}
