// Node loads this file with `--import` before the measured program. At exit, it writes the program's
// `ProcessUsage` to the file that BENCH_USAGE_FILE names. It is JavaScript, because Node's TypeScript parser
// would add to the measured memory.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';

/**
 * @typedef {object} ProcessUsage
 * @property {number} cpuSeconds User and system time of all threads, without Node's own start.
 * @property {number} elapsedSeconds
 * @property {number} longestBlockSeconds The longest time for which the main thread ran no timer, on the wall clock.
 * @property {number} peakMemoryMiB
 */

const STATUS = '/proc/self/status';

/** On Linux, `maxRSS` is never less than what the process has inherited from the benchmark before its start. */
function peakMemoryKiB() {
  const [, peak] = /^VmHWM:\s*(\d+)/m.exec(existsSync(STATUS) ? readFileSync(STATUS, 'utf8') : '') ?? [];
  return peak === undefined ? process.resourceUsage().maxRSS : Number(peak);
}

const file = process.env.BENCH_USAGE_FILE;
if (isMainThread && file !== undefined) {
  const start = process.cpuUsage();
  const delays = monitorEventLoopDelay({ resolution: 50 });
  delays.enable();
  process.on('exit', () => {
    const { user, system } = process.cpuUsage(start);
    /** @type {ProcessUsage} */
    const usage = {
      elapsedSeconds: process.uptime(),
      cpuSeconds: (user + system) / 1e6,
      longestBlockSeconds: delays.max / 1e9,
      peakMemoryMiB: peakMemoryKiB() / 1024,
    };
    writeFileSync(file, JSON.stringify(usage));
  });
}
