import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import { HA_USER, isRequestToHa } from '../../proxmox/responses/upid.ts';
import type { MigrateTask } from '../../proxmox/tasks/tasks.ts';
import type { Ended, Verdict } from './evaluate-guest.ts';

/**
 * Decides whether a migrate request reached Proxmox even though we got no response. The decision is based on
 * the guest's task list (docs/development/proxmox-api.md §1.13, §7.4). This file does no I/O, and all its
 * times are on the Proxmox clock.
 */

/**
 * If no task has appeared after this time, Proxmox is assumed not to have received the request. Proxmox
 * starts the task before it responds, so a lost response alone cannot explain a missing task.
 */
const NOT_STARTED_AFTER_MS = 120_000;
/**
 * A second condition for assuming that the request was never received: the guest must have been unlocked, or
 * gone from the source node, for this long.
 */
const MIN_QUIET_MS = 15_000;

export interface LostResponseFindings {
  /** The guest's migrate tasks that started on the source node after we recorded the request, oldest first. */
  readonly newerTasks: readonly MigrateTask[];
  /** The first of `newerTasks` that belongs to the requesting user. */
  readonly ownTask: MigrateTask | undefined;
  /** Whether the log of `ownTask` names the requested target node. Undefined if the log names no target. */
  readonly matchesTarget: boolean | undefined;
  /** The time since the request was recorded in the status, which happens just before it is sent. */
  readonly waitedMs: number;
  /** How long the guest has continuously been seen unlocked, or gone from the source node. */
  readonly quietMs: number;
}

export type LostResponseVerdict =
  | Verdict
  /** Our task was found. */
  | { readonly kind: 'Found'; readonly upid: string; readonly startTime: number }
  /** No task appeared in time, so the guest's location decides the outcome. */
  | { readonly kind: 'Silent' };

export function evaluateLostResponse(findings: LostResponseFindings): LostResponseVerdict {
  const { newerTasks, ownTask, matchesTarget, waitedMs, quietMs } = findings;
  const rival = newerTasks.find(
    (task) => task.user !== ownTask?.user && !isStartedByHa(task, ownTask, newerTasks),
  );
  // Also accept a finished task whose log names no target. Such a task either failed early or lost its log,
  // and its exit status is evaluated later.
  if (ownTask && (matchesTarget ?? !ownTask.running))
    return { kind: 'Found', upid: ownTask.upid, startTime: ownTask.startTime };
  if (rival)
    return superseded(withoutBackticks(`${rival.user} migrated the guest meanwhile (${rival.upid})`));
  if (ownTask && matchesTarget === false)
    return superseded(`another migration of the guest was started meanwhile (${ownTask.upid})`);
  // If our task has not logged its target yet, keep waiting until the target appears or the task ends.
  const isSilent = !ownTask && waitedMs >= NOT_STARTED_AFTER_MS && quietMs >= MIN_QUIET_MS;
  return { kind: isSilent ? 'Silent' : 'Undecided' };
}

/** Whether HA started this task for our request (docs/development/proxmox-api.md §6.4). */
function isStartedByHa(
  task: MigrateTask,
  ownTask: MigrateTask | undefined,
  oldestFirst: readonly MigrateTask[],
): boolean {
  if (!ownTask || !isRequestToHa(ownTask.upid) || task.user !== HA_USER) return false;
  return !isRequestToHa(task.upid) && oldestFirst.indexOf(task) > oldestFirst.indexOf(ownTask);
}

function superseded(reason: string): Ended {
  return { kind: 'Ended', outcome: 'Superseded', message: `Given up: ${reason}.` };
}
