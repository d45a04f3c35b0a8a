import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** Reads a running process's resource usage from /proc. */

const TICKS_PER_SECOND = 100;

/** User and system time of all threads, in steps of 10 ms. */
export function cpuSeconds(pid: number): number {
  const [, afterName = ''] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ');
  const fields = afterName.split(' ');
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** Returns the current and the peak resident memory. */
export function memoryMiB(pid: number): { readonly now: number; readonly peak: number } {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const read = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(status)?.[1]) / 1024;
  return { now: read('VmRSS'), peak: read('VmHWM') };
}

/**
 * Limits a process to a fraction of one core until the signal aborts, by sending SIGSTOP whenever it has used
 * more. This imitates a CPU quota without cgroup privileges.
 */
export async function limitCpu(pid: number, share: number, signal: AbortSignal): Promise<void> {
  const startedAt = performance.now();
  const usedBefore = cpuSeconds(pid);
  let stopped = false;
  while (!signal.aborted) {
    const allowed = ((performance.now() - startedAt) / 1000) * share;
    const exceeds = cpuSeconds(pid) - usedBefore > allowed;
    if (exceeds !== stopped) process.kill(pid, exceeds ? 'SIGSTOP' : 'SIGCONT');
    stopped = exceeds;
    await sleep(2);
  }
  process.kill(pid, 'SIGCONT');
}
