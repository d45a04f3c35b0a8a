import { readFileSync } from 'node:fs';

/** Whether a process's main thread is running or waiting for a CPU. Only Linux tells, so it is false elsewhere. */
export function isRunnable(pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') R ');
  } catch {
    return false;
  }
}
