import type { TaskEntry } from '../responses/cluster.ts';
import { parseUpid } from '../responses/upid.ts';
import { DELETE_TASK_TYPES } from './deletions.ts';

/** The tasks that start a guest's process. */
export const POWER_ON_TASK_TYPES: readonly string[] = ['qmstart', 'vzstart'];

/** The tasks that do nothing but end a guest's process. A node's shutdown runs them too. */
export const POWER_OFF_TASK_TYPES: readonly string[] = ['qmshutdown', 'qmstop', 'vzshutdown', 'vzstop'];

/** The tasks that take a guest down on purpose, and so explain why it is stopped or paused. */
export const DOWN_TASK_TYPES: readonly string[] = [
  ...POWER_OFF_TASK_TYPES,
  ...['qmpause', 'qmsuspend', 'vzsuspend', 'hastop'],
  ...['qmrollback', 'vzrollback', 'qmrestore', 'vzrestore'],
  ...DELETE_TASK_TYPES,
];

/** Whether a task is a node's shutdown, which runs `stopall` as root even without guests. A bulk stop by root looks the same. */
export function isShutdownTask({ type, upid }: TaskEntry): boolean {
  return type === 'stopall' && parseUpid(upid)?.user === 'root@pam';
}
