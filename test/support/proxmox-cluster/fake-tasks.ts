import type { MigrationRequest } from '../../../src/proxmox/guests/migration.ts';
import type { RunningMigration } from '../../../src/proxmox/inventory/running-migration.ts';
import { formatUpid } from '../../../src/proxmox/responses/upid.ts';
import type { FakeGuest } from './fake-guest.ts';
import type { FakeTask, HaScript, TaskScript } from './fake-task.ts';

/** The migrate tasks of a fake cluster, which run in its time and move its guests. */
export interface FakeTasks {
  /** All tasks, ordered by start time. */
  readonly all: readonly FakeTask[];
  /** Tasks whose logs are gone, and that no list shows any more. */
  readonly pruned: Set<string>;
  /** Running tasks whose target cannot be read. */
  readonly withoutLog: Set<string>;
  /** Tasks that the cluster's list still shows as running after they have ended. */
  readonly lingering: Set<string>;
  /** The script for a guest's later tasks, by VMID. */
  readonly courses: Map<number, TaskScript>;
  /** Nodes on which no container starts after its migration. */
  readonly badNodes: Set<string>;
  /** The script for a guest's later HA requests, by VMID. */
  readonly haCourses: Map<number, HaScript>;
  start(
    request: MigrationRequest,
    user: string,
    course: TaskScript,
    lateMs?: number,
    traits?: Partial<Pick<FakeTask, 'taskType' | 'request'>>,
  ): FakeTask;
  isRunning(task: FakeTask): boolean;
  /** Returns the tasks that have started and are not pruned. */
  visible(): readonly FakeTask[];
  targetOf(task: FakeTask): string | undefined;
  /** Returns the running migrations according to the cluster's task list. */
  running(): readonly RunningMigration[];
  /** Applies the tasks' effects up to the current time. */
  elapse(): void;
}

/** The interval of PVE's statistics updates. */
const STATISTICS_MS = 10_000;

export function createFakeTasks(now: () => number, guests: ReadonlyMap<number, FakeGuest>): FakeTasks {
  const all: FakeTask[] = [];
  const pruned = new Set<string>();
  const withoutLog = new Set<string>();
  const lingering = new Set<string>();
  const courses = new Map<number, TaskScript>();
  const haCourses = new Map<number, HaScript>();
  const badNodes = new Set<string>();
  const settled = new Set<FakeTask>();
  let processes = 100;

  const isRunning = (task: FakeTask) => task.startTime <= now() && task.endTime > now();

  const isDownThere = ({ type, target }: Pick<MigrationRequest, 'type' | 'target'>) =>
    type === 'lxc' && badNodes.has(target);

  function elapse(): void {
    for (const task of all) {
      const guest = guests.get(task.vmid);
      if (settled.has(task) || !guest || task.startTime > now() || task.taskType === 'hamigrate') continue;
      if (isRunning(task)) {
        guest.lock = 'migrate';
        continue;
      }
      settled.add(task);
      guest.lock = undefined;
      if (task.moves) {
        guest.node = task.target;
        guest.startTime = task.endTime;
        guest.late = { status: guest.status, until: task.endTime + STATISTICS_MS };
        if (isDownThere(task)) guest.status = 'stopped';
      }
      if (task.request && haCourses.get(task.vmid) === 'Errs') guest.haState = 'error';
    }
  }

  function start(
    request: MigrationRequest,
    user: string,
    course: TaskScript,
    lateMs = 0,
    traits: Partial<Pick<FakeTask, 'taskType' | 'request'>> = {},
  ): FakeTask {
    const usual: TaskScript = isDownThere(request) ? { exitStatus: 'migration problems', moves: true } : {};
    const { milliseconds = 20_000, exitStatus = 'OK', errorText, moves } = { ...usual, ...course };
    const startTime = Math.floor((now() + lateMs) / 1_000) * 1_000;
    const { taskType = request.type === 'qemu' ? 'qmigrate' : 'vzmigrate' } = traits;
    processes += 1;
    const task: FakeTask = {
      upid: formatUpid({
        node: request.node,
        pid: processes,
        processStart: processes,
        startTime,
        type: taskType,
        id: String(request.vmid),
        user,
      }),
      taskType,
      request: traits.request,
      vmid: request.vmid,
      type: request.type,
      source: request.node,
      target: request.target,
      user,
      startTime,
      endTime: startTime + milliseconds,
      exitStatus,
      errorText,
      moves: moves ?? (exitStatus === 'OK' || exitStatus.startsWith('WARNINGS')),
    };
    all.push(task);
    elapse();
    return task;
  }

  function visible(): readonly FakeTask[] {
    return all.filter((task) => task.startTime <= now() && !pruned.has(task.upid));
  }

  function targetOf(task: FakeTask): string | undefined {
    return withoutLog.has(task.upid) ? undefined : task.target;
  }

  function running(): readonly RunningMigration[] {
    return visible()
      .filter((task) => isRunning(task) || lingering.has(task.upid))
      .map((task) => ({
        upid: task.upid,
        vmid: task.vmid,
        node: task.source,
        type: task.type,
        user: task.user,
        startTime: task.startTime,
        target: targetOf(task),
      }));
  }

  return {
    all,
    pruned,
    withoutLog,
    lingering,
    courses,
    badNodes,
    haCourses,
    start,
    isRunning,
    visible,
    targetOf,
    running,
    elapse,
  };
}
