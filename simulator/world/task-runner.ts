import { delay, type Process, runProcess } from './engine/process.ts';
import type { Timeline } from './engine/timeline.ts';
import type { Node } from './node.ts';
import { clockOf } from './node.ts';
import { type GuestMove, isRunning, type Task, TaskFailure } from './tasks/task.ts';
import { formatUpid } from './tasks/upid.ts';

export interface TaskRequest {
  readonly node: Node;
  readonly type: string;
  readonly id: string;
  /** The user or token ID: `user@realm` or `user@realm!token`. */
  readonly user: string;
  readonly migration?: GuestMove;
}

/** The tasks of the cluster, in the order of their start. */
export interface Tasks {
  /** Starts a task. `body` runs synchronously until its first `yield`. */
  start(request: TaskRequest, body: (task: Task) => Process): Task;
  find(upid: string): Task | undefined;
  /** Calls the listener with every new task, before the task does anything. */
  onStart(listener: (task: Task) => void): void;
  all(): readonly Task[];
  running(): readonly Task[];
  /** Ends a running task immediately with the failure's exit status. */
  kill(task: Task, failure: TaskFailure): void;
  /**
   * Interrupts a running task, and kills it if it reacts too slowly. Returns the milliseconds until it ends.
   */
  interrupt(task: Task): number;
}

const KILL_AFTER_MS = 5_000;

export function createTasks(timeline: Timeline, retentionPerNode: number): Tasks {
  const tasks = new Map<string, Task>();
  const startListeners = new Set<(task: Task) => void>();

  function end(task: Task, exitStatus: string): void {
    task.exitStatus = exitStatus;
    task.endedAt = timeline.now();
    task.process = undefined;
    const finished = [...tasks.values()].filter((each) => each.node === task.node && !isRunning(each));
    for (const old of finished.slice(0, Math.max(0, finished.length - retentionPerNode)))
      tasks.delete(old.upid);
  }

  function finish(task: Task, error: unknown): void {
    if (error === undefined) {
      task.log.push('TASK OK');
      end(task, 'OK');
      return;
    }
    if (!(error instanceof TaskFailure)) throw error;
    if (!error.silent) task.log.push(lastLine(error.exitStatus));
    end(task, error.exitStatus);
  }

  const tasksOfCluster: Tasks = {
    start(request, body) {
      const task = createTask(request, timeline.now());
      tasks.set(task.upid, task);
      for (const listener of startListeners) listener(task);
      const process = runProcess(body(task), (error) => finish(task, error));
      if (isRunning(task)) task.process = process;
      return task;
    },
    onStart: (listener) => startListeners.add(listener),
    find: (upid) => tasks.get(upid),
    all: () => [...tasks.values()],
    running: () => [...tasks.values()].filter(isRunning),
    kill(task, failure) {
      task.process?.stop();
      if (isRunning(task)) finish(task, failure);
    },
    interrupt(task) {
      if (!isRunning(task)) return 0;
      if (task.slowToStop) {
        timeline.after(KILL_AFTER_MS, () => {
          if (isRunning(task)) tasksOfCluster.kill(task, new TaskFailure('unexpected status', true));
        });
        return KILL_AFTER_MS;
      }
      task.stopsGracefully = true;
      tasksOfCluster.kill(task, new TaskFailure('received interrupt'));
      return 0;
    },
  };
  return tasksOfCluster;
}

function createTask({ node, type, id, user, migration }: TaskRequest, now: number): Task {
  // A node never reuses a PID, so UPIDs are unique.
  node.lastPid += 1 + (node.lastPid % 7);
  const identity = {
    node: node.name,
    pid: node.lastPid,
    pstart: Math.floor((now - node.bootTime) / 10),
    startTime: Math.floor(clockOf(node, now) / 1000),
    type,
    id,
    user,
  };
  return {
    ...identity,
    upid: formatUpid(identity),
    startedAt: now,
    migration,
    log: [],
    endedAt: undefined,
    exitStatus: undefined,
    process: undefined,
    slowToStop: false,
    stopsGracefully: false,
  };
}

function lastLine(exitStatus: string): string {
  return exitStatus.startsWith('WARNINGS:') ? `TASK ${exitStatus}` : `TASK ERROR: ${exitStatus}`;
}

const POLL_MS = 1_000;

/** Waits until all of these tasks have ended. */
export function* waitForTasks(timeline: Timeline, tasks: readonly Task[]): Process {
  while (tasks.some(isRunning)) yield delay(timeline, POLL_MS);
}
