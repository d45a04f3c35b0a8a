// Node loads this file with `--import` before the measured program. At exit, it writes the program's
// `ProcessUsage` to the file that BENCH_USAGE_FILE names.
import { writeFileSync } from 'node:fs';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';

export interface ProcessUsage {
  /** User and system time of all threads, without Node's own start. */
  readonly cpuSeconds: number;
  readonly elapsedSeconds: number;
  /** The longest time for which the main thread ran no timer, on the wall clock. */
  readonly longestBlockSeconds: number;
  readonly peakMemoryMiB: number;
}

const file = process.env.BENCH_USAGE_FILE;
if (isMainThread && file !== undefined) {
  const start = process.cpuUsage();
  const delays = monitorEventLoopDelay({ resolution: 50 });
  delays.enable();
  process.on('exit', () => {
    const { user, system } = process.cpuUsage(start);
    const usage: ProcessUsage = {
      elapsedSeconds: process.uptime(),
      cpuSeconds: (user + system) / 1e6,
      longestBlockSeconds: delays.max / 1e9,
      peakMemoryMiB: process.resourceUsage().maxRSS / 1024,
    };
    writeFileSync(file, JSON.stringify(usage));
  });
}
