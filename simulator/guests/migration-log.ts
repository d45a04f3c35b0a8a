import type { Cluster } from '../world/cluster.ts';
import type { Node } from '../world/node.ts';
import { clockOf } from '../world/node.ts';
import { type Task, TaskFailure } from '../world/tasks/task.ts';

/**
 * Writes a migration task's log in PVE's format, with a timestamp at the start of each line
 * (docs/development/proxmox-api.md §6.6).
 */
export interface MigrationLog {
  line(text: string): void;
  /** Logs that a check rejected the migration before it started. */
  aborted(reason: string): TaskFailure;
  /** Logs a failure before the guest has moved. `cleanup` lists the log lines of PVE's cleanup. */
  phaseOneFailure(reason: string, cleanup?: readonly string[]): TaskFailure;
  /** Logs a failure in the live phase. The VM keeps running on the source. */
  liveFailure(reason: string): TaskFailure;
  /** Logs a failure after the guest has moved. */
  problems(reason: string, leavesLock?: boolean): TaskFailure;
  warn(text: string): void;
  finished(): void;
}

export function createMigrationLog(cluster: Cluster, task: Task): MigrationLog {
  function line(text: string): void {
    // Each line of an error is marked as one.
    const [first, ...rest] = text.split('\n');
    const lines = [first, ...rest.map((each) => (text.startsWith('ERROR: ') ? `ERROR: ${each}` : each))];
    task.log.push(
      ...lines.map((each) => `${timestamp(clockOf(cluster.node(task.node), cluster.now()))} ${each}`),
    );
  }
  const duration = () => formatDuration(cluster.now() - task.startedAt);
  const log: MigrationLog = {
    line,
    aborted(reason) {
      line(`ERROR: migration aborted (duration ${duration()}): ${reason}`);
      return new TaskFailure('migration aborted');
    },
    phaseOneFailure(reason, cleanup = []) {
      line(`ERROR: ${reason}`);
      line('aborting phase 1 - cleanup resources');
      for (const step of cleanup) line(step);
      return log.aborted(reason);
    },
    liveFailure(reason) {
      line(`ERROR: online migrate failure - ${reason}`);
      line('aborting phase 2 - cleanup resources');
      line('migrate_cancel');
      return withProblems(false);
    },
    problems(reason, leavesLock = false) {
      line(`ERROR: ${reason}`);
      return withProblems(leavesLock);
    },
    warn: (text) => line(`WARN: ${text}`),
    finished: () => line(`migration finished successfully (duration ${duration()})`),
  };

  function withProblems(leavesLock: boolean): TaskFailure {
    line(`ERROR: migration finished with problems (duration ${duration()})`);
    return new TaskFailure('migration problems', false, leavesLock);
  }

  return log;
}

/** Returns the command line with which PVE runs a command on another node. */
export function sshCommand({ name, ip }: Node, command: string): string {
  return `/usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=${name}' root@${ip} ${command}`;
}

/** Returns what ssh prints if the node is off. */
export function noRouteTo({ ip }: Node): string {
  return `ssh: connect to host ${ip} port 22: No route to host`;
}

/** Formats a time like `2025-11-22 11:59:18`. Simulated nodes use UTC. */
function timestamp(time: number): string {
  return new Date(time).toISOString().slice(0, 19).replace('T', ' ');
}

function formatDuration(milliseconds: number): string {
  const seconds = Math.round(milliseconds / 1000);
  return [seconds / 3600, (seconds / 60) % 60, seconds % 60]
    .map((part) => String(Math.floor(part)).padStart(2, '0'))
    .join(':');
}

/** Formats a size as in QEMU's progress lines, such as `16.0 GiB`. */
export function formatSize(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit += 1;
  }
  return `${value.toFixed(1)} ${units[unit]}`;
}
