import { isRequestToHa } from '../../proxmox/responses/upid.ts';
import type { MigrateTask } from '../../proxmox/tasks/tasks.ts';
import type { Ended, Verdict } from './evaluate-guest.ts';

/**
 * Decides from a guest's tasks whether a request without a response reached Proxmox
 * (docs/development/proxmox-api.md §1.13, §7.4). This file is pure, and uses Proxmox time.
 */

/**
 * The time after which a request without a task counts as never received. Proxmox starts the task before it
 * responds.
 */
const NOT_STARTED_AFTER_MS = 120_000;
/** How long the guest must also be seen unlocked or absent before the request counts as never received. */
const MIN_QUIET_MS = 15_000;

export interface LostResponseFindings {
  /** Migrate tasks of the guest on the source node newer than the intent, oldest first. */
  readonly newerTasks: readonly MigrateTask[];
  /** The first of `newerTasks` that belongs to the requesting user. */
  readonly ownTask: MigrateTask | undefined;
  /** Whether the log of `ownTask` names the requested target. Undefined if it names no target. */
  readonly matchesTarget: boolean | undefined;
  /** Time since the intent was stored. */
  readonly waitedMs: number;
  /** How long every poll of the source has found the guest unlocked or absent. */
  readonly quietMs: number;
}

export type LostResponseVerdict =
  | Verdict
  /** Our task was found. */
  | { readonly kind: 'Found'; readonly upid: string; readonly startTime: number }
  /** No task appeared in time, so the guest's location decides the outcome. */
  | { readonly kind: 'Silent' };

export function evaluateLostResponse({
  newerTasks,
  ownTask,
  matchesTarget,
  waitedMs,
  quietMs,
}: LostResponseFindings): LostResponseVerdict {
  const foreign = newerTasks.find(
    (task) => task.user !== ownTask?.user && !isStartedByHa(task, ownTask, newerTasks),
  );
  // A finished task without a logged target failed early or lost its log. Its exit status will show which.
  if (ownTask && (matchesTarget ?? !ownTask.running))
    return { kind: 'Found', upid: ownTask.upid, startTime: ownTask.startTime };
  if (foreign) return superseded(`${foreign.user} migrated the guest meanwhile (${foreign.upid})`);
  if (ownTask && matchesTarget === false)
    return superseded(`another migration of the guest was started meanwhile (${ownTask.upid})`);
  // If our task has not logged its target yet, wait until it does or ends.
  const isSilent = !ownTask && waitedMs >= NOT_STARTED_AFTER_MS && quietMs >= MIN_QUIET_MS;
  return { kind: isSilent ? 'Silent' : 'Undecided' };
}

/**
 * Whether HA started this task for our request. HA runs its tasks as root (docs/development/proxmox-api.md
 * §6.4).
 */
function isStartedByHa(
  task: MigrateTask,
  ownTask: MigrateTask | undefined,
  oldestFirst: readonly MigrateTask[],
): boolean {
  if (!ownTask || !isRequestToHa(ownTask.upid) || task.user !== 'root@pam') return false;
  return !isRequestToHa(task.upid) && oldestFirst.indexOf(task) > oldestFirst.indexOf(ownTask);
}

function superseded(reason: string): Ended {
  return { kind: 'Ended', outcome: 'Superseded', message: `Given up: ${reason}.` };
}
