import { readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100;
/** The position of `cutime`, which `cstime` follows, among the fields after the program's name (proc_pid_stat(5)). */
const CHILD_TIMES = 13;

let countedSeconds = 0;

/** Only Linux tells a Node process the CPU time of its children. */
export const KNOWS_CPU_TIME = process.platform === 'linux';

/**
 * Returns the CPU seconds of the child processes that have ended since the last call, with their descendants. Call it
 * whenever a child ends, to get that child's time.
 */
export function takeChildCpuSeconds(): number {
  if (!KNOWS_CPU_TIME) return 0;
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [user = 0, system = 0] = fields.slice(CHILD_TIMES).map(Number);
  const seconds = (user + system) / TICKS_PER_SECOND - countedSeconds;
  countedSeconds += seconds;
  return seconds;
}
