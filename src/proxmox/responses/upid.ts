import type { GuestType } from '../../balancing/model/cluster.ts';

export type Upid = NonNullable<ReturnType<typeof parseUpid>>;

const UPID =
  /^UPID:([A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?):([0-9A-Fa-f]{8}):([0-9A-Fa-f]{8,9}):([0-9A-Fa-f]{8}):([^:\s/]+):([^:\s/]*):([^:\s/]+):$/;

/**
 * The parts of a task's identifier (docs/development/proxmox-api.md §7.1). Undefined if the text is not a
 * UPID.
 */
export function parseUpid(text: string) {
  const match = UPID.exec(text);
  if (!match) return undefined;
  const [, node = '', pid = '', processStart = '', startTime = '', type = '', id = '', user = ''] = match;
  return {
    /** The node where the task runs. No other node knows the task. */
    node,
    pid: Number.parseInt(pid, 16),
    processStart: Number.parseInt(processStart, 16),
    /**
     * The start time on the node's clock, in milliseconds since the epoch, with a resolution of one second.
     */
    startTime: Number.parseInt(startTime, 16) * 1_000,
    type,
    /** The VMID if the task is about a guest. May be empty. */
    id,
    /** The user or token ID: `user@realm` or `user@realm!token`. */
    user,
  };
}

export function formatUpid(upid: Upid): string {
  const hex = (value: number) => value.toString(16).toUpperCase().padStart(8, '0');
  const start = hex(Math.round(upid.startTime / 1_000));
  return `UPID:${upid.node}:${hex(upid.pid)}:${hex(upid.processStart)}:${start}:${upid.type}:${upid.id}:${upid.user}:`;
}

const MIGRATE_TASK_TYPES = ['qmigrate', 'vzmigrate', 'hamigrate'];

export function isMigrateTask(type: string): boolean {
  return MIGRATE_TASK_TYPES.includes(type);
}

/** The user that runs Proxmox HA's migrate tasks, regardless of who requested the migration. */
export const HA_USER = 'root@pam';
/**
 * The longest time that HA takes to pick up a migrate request, which is two HA manager cycles. Until then the
 * guest's state does not show the request.
 */
export const HA_PICKUP_TIMEOUT_MS = 60_000;

/** Whether the task hands the migration of a guest over to Proxmox HA. */
export function isRequestToHa(upid: string): boolean {
  return parseUpid(upid)?.type === 'hamigrate';
}

/** Returns the guest type that a task type implies, if any. */
export function guestTypeOfTask(type: string): GuestType | undefined {
  if (type.startsWith('qm')) return 'qemu';
  return type.startsWith('vz') && type !== 'vzdump' ? 'lxc' : undefined;
}

/** Parses a VMID. Undefined for any other text. */
export function parseVmid(text: string): number | undefined {
  return /^[1-9]\d{2,8}$/.test(text) ? Number(text) : undefined;
}

/**
 * Returns the tasks that started after the task `afterUpid`, oldest first. All tasks must be from the same
 * node. If `afterUpid` is undefined, returns every task.
 */
export function tasksNewerThan<T extends { readonly upid: string }>(
  afterUpid: string | undefined,
  tasks: readonly T[],
): readonly T[] {
  return tasks
    .filter(({ upid }) => afterUpid === undefined || compareStarts(upid, afterUpid) > 0)
    .sort((left, right) => compareStarts(left.upid, right.upid));
}

/** Returns the UPID of the task that started last. */
export function newestUpid(tasks: readonly { readonly upid: string }[]): string | undefined {
  return tasksNewerThan(undefined, tasks).at(-1)?.upid;
}

/**
 * Orders UPIDs by start time. Tasks that started in the same second are ordered by `processStart`, which
 * counts clock ticks since the node booted.
 */
function compareStarts(left: string, right: string): number {
  const [one, other] = [parseUpid(left), parseUpid(right)];
  const differenceMs = (one?.startTime ?? 0) - (other?.startTime ?? 0);
  return differenceMs || (one?.processStart ?? 0) - (other?.processStart ?? 0);
}
