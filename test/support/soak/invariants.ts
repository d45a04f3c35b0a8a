import type { TaskView } from '../../../simulator/cluster-view.ts';
import type { HistoryEntry } from '../../../src/api/generated/balance-policy.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';

export interface SoakRecord {
  readonly tasks: readonly TaskView[];
  /** Every entry that was ever in a history, by its id. */
  readonly history: ReadonlyMap<string, HistoryEntry>;
  /** When the status was wiped. */
  readonly wipes: readonly number[];
  readonly cooldownMs: number;
  /** Returns the VMIDs that HA moves along with a task's guest. */
  readonly movedWith: (task: TaskView) => readonly number[];
  /** The UPIDs of tasks that move a guest onward after a planned intermediate move. */
  readonly onward: ReadonlySet<string>;
}

/** The deadline for recording a finished task, despite operator crashes and quorum loss. */
const RECORDED_WITHIN_MS = 1_800_000;

/** Returns a message for each invariant that the run violated. */
export function invariantViolations(record: SoakRecord): readonly string[] {
  const ours = record.tasks.filter(({ user, type }) => user === OPERATOR_TOKEN.id && /migrate$/.test(type));
  return [...ours.flatMap((task) => brokenByTask(task, record)), ...brokenByOrder(ours, record)];
}

function brokenByTask(task: TaskView, { history, wipes }: SoakRecord): readonly string[] {
  const broken: string[] = [];
  if (task.endTime === undefined) return broken;
  const count = [...history.values()].filter(({ upid }) => upid === task.upid).length;
  if (count > 1) broken.push(`${task.upid} is ${count} times in the histories`);
  // The entry may be lost if the status was wiped in the meantime.
  const { startTime, endTime } = task;
  const wiped = wipes.some((time) => time >= startTime && time <= endTime + RECORDED_WITHIN_MS);
  if (count === 0 && !wiped) broken.push(`${task.upid} is in no history`);
  return broken;
}

/** Checks that a guest's migrations neither overlap nor start during its cooldown. */
function brokenByOrder(ours: readonly TaskView[], record: SoakRecord): readonly string[] {
  const last = new Map<number, TaskView>();
  const broken: string[] = [];
  for (const task of ours.toSorted((left, right) => left.startTime - right.startTime)) {
    for (const vmid of [task.vmid ?? 0, ...record.movedWith(task)]) {
      const before = last.get(vmid);
      last.set(vmid, task);
      const how = before && brokenByRepetition(before, task, record);
      if (how !== undefined) broken.push(`guest ${vmid} ${how}: ${before?.upid} and ${task.upid}`);
    }
  }
  return broken;
}

function brokenByRepetition(
  before: TaskView,
  { startTime, upid }: TaskView,
  { wipes, cooldownMs, onward }: SoakRecord,
): string | undefined {
  const { endTime, exitStatus } = before;
  if (endTime === undefined || endTime > startTime) return 'had two tasks at once';
  if (exitStatus !== 'OK' || onward.has(upid) || startTime - endTime >= cooldownMs - 1_000) return undefined;
  const wiped = wipes.some((time) => time >= before.startTime && time <= startTime);
  return wiped ? undefined : 'was moved again within its cooldown';
}
