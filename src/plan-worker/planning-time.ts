import type { TimeCheck } from '../balancing/optimize/state/deadlines.ts';

/** CPU time that one plan may take. 10,000 guests on 100 nodes need about a second. */
export const PLANNING_CPU_MS = 5_000;

/**
 * Returns a function that reports whether this thread has used `limit` milliseconds of CPU time. Its optional
 * `fraction` argument scales the limit: 0.5 checks for half of it. The limit is on CPU time rather than
 * elapsed time, so that a busy machine does not produce worse plans.
 */
export function cpuTimeLimit(limit: number): TimeCheck {
  const startedAt = performance.now();
  const before = process.threadCpuUsage();
  return (fraction = 1) => {
    const milliseconds = limit * fraction;
    // Check the elapsed time first: it is ten times cheaper to read, and CPU time cannot exceed it.
    if (performance.now() - startedAt < milliseconds) return false;
    const { user, system } = process.threadCpuUsage(before);
    return (user + system) / 1_000 >= milliseconds;
  };
}
