import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Kills child processes once this process exits, even by SIGKILL. A shell outside the process group waits for
 * EOF on a pipe that only this process holds open.
 */
export interface Reaper {
  watch(pid: number): void;
  /** Stops watching a process. Call this after it has exited, because its PID may be reused. */
  forget(pid: number): void;
  /** Kills everything still watched and removes the folder; resolves when that is done. */
  reap(): Promise<void>;
}

const SCRIPT = `
cat >/dev/null
for file in "$1"/*.pid; do
  [ -e "$file" ] && kill -KILL "$(cat "$file")" 2>/dev/null
done
rm -rf "$1"
`;

/** @param directory The processes' directory, which is removed when they are killed. */
export function createReaper(directory: string): Reaper {
  const shell = spawn('sh', ['-c', SCRIPT, 'reaper', directory], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  const gone = once(shell, 'exit');
  shell.unref();
  const pidFile = (pid: number): string => join(directory, `${pid}.pid`);
  return {
    watch(pid) {
      writeFileSync(pidFile(pid), String(pid));
    },
    forget(pid) {
      rmSync(pidFile(pid), { force: true });
    },
    async reap() {
      shell.ref();
      shell.stdin.end();
      await gone;
    },
  };
}
