import {
  type ClusterNode,
  type Guest,
  type GuestType,
  type IncomingMemory,
  requiredMemoryBytes,
} from '../../balancing/model/cluster.ts';
import { indexBy } from '../../lib/collections.ts';
import { type ClusterMember, isRunning, type TaskEntry } from '../responses/cluster.ts';
import { type GuestResource, isGuest, type ResourceEntry } from '../responses/cluster-resources.ts';
import { guestTypeOfTask, isMigrateTask, parseUpid, parseVmid } from '../responses/upid.ts';
import type { MigrateTask } from '../tasks/tasks.ts';

/** A running migrate task of any user. */
export interface RunningMigration extends Omit<MigrateTask, 'running'> {
  readonly type: GuestType;
  /** The target node, from the task's log. Undefined if the log is unreadable or names no target. */
  readonly target: string | undefined;
}

/** Returns the running tasks of online nodes. PVE lists an offline node's last tasks as running forever. */
export function runningTasks(tasks: readonly TaskEntry[], members: readonly ClusterMember[]) {
  const offlineNodes = new Set(members.filter(({ isOnline }) => !isOnline).map(({ name }) => name));
  return tasks.filter((task) => isRunning(task) && !offlineNodes.has(task.node));
}

/** Console tasks do not make a guest busy. They can stay open for days, and a migration just closes them. */
const CONSOLE_TASK_TYPES: readonly string[] = [
  'vncproxy',
  'vncshell',
  'termproxy',
  'spiceproxy',
  'spiceshell',
];

/** Returns the type of each busy guest's task, by VMID. A migration takes precedence over other tasks. */
export function activeTasks(running: readonly TaskEntry[]): ReadonlyMap<number, string> {
  const active = new Map<number, string>();
  for (const task of running) {
    const vmid = parseVmid(task.id);
    if (vmid === undefined || CONSOLE_TASK_TYPES.includes(task.type)) continue;
    if (!active.has(vmid) || isMigrateTask(task.type)) active.set(vmid, task.type);
  }
  return active;
}

/** The lock that each task sets on a guest that its ID does not name: a new clone, or the guests that trade a volume. */
const UNNAMED_GUEST_LOCKS: Readonly<Record<string, string>> = {
  qmclone: 'clone',
  vzclone: 'create',
  move_volume: 'disk',
};

/** Returns the type of a task on the guest's node that may hold its lock, although that task does not name the guest. */
export function lockingTask(
  { node, lock }: GuestResource,
  running: readonly TaskEntry[],
): string | undefined {
  if (!lock) return undefined;
  return running.find((task) => task.node === node && UNNAMED_GUEST_LOCKS[task.type] === lock)?.type;
}

/**
 * Returns the running migrations, without their targets. A `hamigrate` task does not indicate the guest type,
 * so the type comes from `resources`.
 */
export function runningMigrations(running: readonly TaskEntry[], resources: readonly ResourceEntry[]) {
  const guests = indexBy(resources.filter(isGuest), ({ vmid }) => vmid);
  return running.flatMap((task) => {
    const upid = parseUpid(task.upid);
    if (!upid || !isMigrateTask(upid.type)) return [];
    const vmid = parseVmid(upid.id);
    if (vmid === undefined) return [];
    const type = guestTypeOfTask(upid.type) ?? (guests.get(vmid)?.type === 'lxc' ? 'lxc' : 'qemu');
    const { node, user, startTime } = upid;
    return [{ upid: task.upid, vmid, node, type, user, startTime, target: undefined }];
  });
}

/**
 * The memory that running migrations will need on each node. A migration with an unknown target may go to any
 * node, so it counts on every node except its source.
 */
export function incomingMemory(
  migrations: readonly RunningMigration[],
  nodes: readonly ClusterNode[],
  guests: readonly Guest[],
): readonly IncomingMemory[] {
  const byVmid = indexBy(guests, ({ vmid }) => vmid);
  return migrations.flatMap(({ vmid, target, node: source }) => {
    const guest = byVmid.get(vmid);
    return nodes
      .filter(({ name }) => (target === undefined ? name !== source : name === target))
      .map((node) => {
        // The size of an unreadable guest is unknown, so assume that it fills the node.
        const wholeNode = node.availability === 'Online' ? node.stats.memoryTotalBytes : 0;
        return { node: node.name, vmid, bytes: guest ? requiredMemoryBytes(guest) : wholeNode };
      });
  });
}
