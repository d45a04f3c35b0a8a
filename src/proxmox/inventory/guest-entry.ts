import type { Cluster, ClusterNode, Guest, UnreadableGuest } from '../../balancing/model/cluster.ts';
import { isUptimeSinceMigration } from '../../balancing/model/guest-activity.ts';
import { ascending, indexBy } from '../../lib/collections.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../responses/clock-skew.ts';
import type { TaskEntry } from '../responses/cluster.ts';
import {
  type GuestResource,
  guestBootDisk,
  guestIdentity,
  guestResource,
  isGuest,
  type ResourceEntry,
} from '../responses/cluster-resources.ts';
import { isSet } from '../responses/lenient.ts';
import { describeMismatch, matches } from '../responses/schema.ts';
import { isMigrateTask, parseVmid } from '../responses/upid.ts';
import { backupStateOf, mayBackUp } from '../tasks/backups.ts';
import { succeeded } from '../tasks/tasks.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { activeTasks, lockingTask } from './running-migration.ts';

/**
 * How long a change takes to show in PVE's statistics. This covers two reporting intervals of pvestatd, PVE's
 * statistics daemon, plus the broadcast to the other nodes (docs/development/proxmox-api.md §4.3, Staleness).
 */
export const SETTLE_SECONDS = 25;

/**
 * Reads the guests from their entries in /cluster/resources. Never throws, so that one bad entry does not
 * hide the other guests.
 */
export function readGuests(
  reads: ClusterReads,
  nodes: readonly ClusterNode[],
  running: readonly TaskEntry[],
): Pick<Cluster, 'guests' | 'unreadable'> {
  const context = contextOf(reads, nodes, running);
  const guests = reads.resources.filter(isGuest).map((entry) => readGuestEntry(entry, context));
  return {
    guests: guests.flatMap((guest) => ('detail' in guest ? [] : [guest])),
    unreadable: guests.filter((guest) => 'detail' in guest),
  };
}

type GuestContext = ReturnType<typeof contextOf>;

/** Indexes the cluster-wide data that is needed to interpret a guest's entry. */
function contextOf(reads: ClusterReads, nodes: readonly ClusterNode[], running: readonly TaskEntry[]) {
  return {
    nodes: indexBy(nodes, ({ name }) => name),
    ha: reads.ha,
    entries: Map.groupBy(reads.resources.filter(isGuest), ({ vmid }) => vmid),
    replications: Map.groupBy(reads.replication, ({ guest }) => guest),
    activeTasks: activeTasks(running),
    running,
    recentBackups: reads.tasks.filter(
      ({ type, endtime }) =>
        type === 'vzdump' && (endtime === undefined || hasJustEnded(endtime, reads.resourcesTime)),
    ),
    timeSeconds: reads.resourcesTime / 1_000,
    justMigrated: justMigrated(reads.tasks, reads.resourcesTime),
    justStarted: justStarted(reads.tasks, reads.resourcesTime),
    secondsSinceMigration: secondsSinceMigration(reads.tasks, reads.resourcesTime),
  };
}

function readGuestEntry(entry: ResourceEntry, context: GuestContext): Guest | UnreadableGuest {
  if (!matches(guestIdentity, entry)) return unreadable(entry, describeMismatch(guestIdentity, entry));
  const node = context.nodes.get(entry.node);
  if (!node) return unreadable(entry, `its node ${entry.node} is not in the cluster`);
  if (!matches(guestResource, entry)) {
    return unreadable(entry, `its entry is malformed: ${describeMismatch(guestResource, entry)}`);
  }
  // Mark the guests of an offline node as unknown, because PVE keeps reporting their last state for minutes.
  if (node.availability === 'Offline') return guestOf({ ...entry, status: 'unknown' }, context);
  if (entry.status === 'unknown') return unreadable(entry, 'Proxmox reports no statistics for it');
  const status = isHandedOver(entry, context) ? 'running' : entry.status;
  if (status === 'running') {
    const missing = missingStat(entry);
    if (missing) return unreadable(entry, `it is running, but its \`${missing}\` is missing or 0`);
  }
  return guestOf({ ...entry, status }, context);
}

/**
 * Whether a VM's listed status is that of the process which a live migration has left behind. The VM runs on its
 * target, which has not reported it yet (docs/development/proxmox-api.md §4.3).
 */
function isHandedOver({ vmid, status }: GuestResource, { activeTasks, justMigrated }: GuestContext): boolean {
  return status === 'postmigrate' && (justMigrated.has(vmid) || isMigrateTask(activeTasks.get(vmid) ?? ''));
}

/**
 * Returns the name of the first required statistic that the entry lacks. A running guest with missing
 * statistics would seem to fit on every node. A `cpu` of 0 is valid and means idle.
 */
function missingStat(entry: GuestResource): string | undefined {
  if (entry.cpu === undefined) return 'cpu';
  if (!Number(entry.maxcpu ?? 0)) return 'maxcpu';
  if (!entry.mem) return 'mem';
  return entry.maxmem ? undefined : 'maxmem';
}

/**
 * Whether a VM's process exists only for a backup, which starts a stopped VM paused (docs/development/proxmox-api.md
 * §4.9). The listed status outlasts the backup's lock by some seconds.
 */
function isStartedForBackup(entry: GuestResource, { recentBackups, timeSeconds }: GuestContext): boolean {
  const { status, lock, node, vmid, uptime = 0 } = entry;
  if (status !== 'prelaunch') return false;
  if (lock) return lock === 'backup';
  return recentBackups.some(
    (task) =>
      task.node === node && mayBackUp(task, vmid) && uptime <= timeSeconds - task.starttime + SETTLE_SECONDS,
  );
}

function statsOf(entry: GuestResource) {
  return {
    cpuUsedShare: entry.cpu ?? 0,
    cpuCount: Number(entry.maxcpu ?? 0),
    memoryBytes: entry.mem ?? 0,
    memoryHostBytes: entry.memhost ?? 0,
    memoryMaxBytes: entry.maxmem ?? 0,
    uptimeSeconds: entry.uptime ?? 0,
    ...(matches(guestBootDisk, entry) && { bootDiskBytes: entry.maxdisk }),
  } satisfies Partial<Guest>;
}

function guestOf(entry: GuestResource, context: GuestContext): Guest | UnreadableGuest {
  const { vmid } = entry;
  // If a guest is listed twice, we cannot know which node it is on.
  if (context.entries.get(vmid)?.length !== 1) {
    return unreadable(entry, 'the cluster lists its VMID more than once');
  }
  const isFresh = (entry.uptime ?? 0) < SETTLE_SECONDS || context.justMigrated.has(vmid);
  // A container's migration starts it again without a task of its own, also on the source after a failure.
  const mayHaveStarted = context.justStarted.has(vmid) || context.justMigrated.has(vmid);
  const hasArrived =
    entry.status === 'running' &&
    isUptimeSinceMigration(
      { type: entry.type, uptimeSeconds: entry.uptime ?? 0 },
      context.secondsSinceMigration.get(vmid) ?? Infinity,
    );
  // Omit the target of a replication job that is being removed, because Proxmox rejects migrations to that
  // node. The job still limits the guest to replication targets, so this list may be empty.
  const jobs = context.replications
    .get(vmid)
    ?.flatMap(({ target, remove_job, disable }) =>
      typeof target === 'string' && !remove_job ? [{ target, isDisabled: isSet(disable) }] : [],
    );
  const disabled = jobs?.filter(({ isDisabled }) => isDisabled).map(({ target }) => target) ?? [];
  const backups = context.running.filter((task) => task.node === entry.node && mayBackUp(task, vmid));
  const backup = backupStateOf(backups, context.timeSeconds * 1_000);
  return {
    vmid,
    type: entry.type,
    name: entry.name || String(vmid),
    ...(!entry.name && entry.status === 'unknown' && { isNameUnknown: true }),
    node: entry.node,
    status: entry.status,
    template: Boolean(entry.template),
    lock: entry.lock || undefined,
    tags: splitTags(entry.tags ?? ''),
    pool: entry.pool || undefined,
    ha: context.ha.serviceOf(vmid, entry.hastate),
    replicationTargets: jobs?.map(({ target }) => target),
    ...(disabled.length > 0 && { disabledReplicationTargets: disabled }),
    activeTask: context.activeTasks.get(vmid) ?? lockingTask(entry, context.running),
    ...(backup && { backup }),
    ...statsOf(entry),
    ...(hasArrived &&
      (entry.type === 'qemu' ? { arrivedLive: true as const } : { arrivedByRestart: true as const })),
    settling: entry.status === 'running' ? isFresh : entry.status === 'stopped' && mayHaveStarted,
    examination: undefined,
    ...(isStartedForBackup(entry, context) && { status: 'stopped', uptimeSeconds: 0, settling: !entry.lock }),
  };
}

/** Whether the statistics may lag behind a task's end. A node whose clock is ahead dates that end in the future. */
function hasJustEnded(endSeconds: number, proxmoxTime: number): boolean {
  const ageMs = proxmoxTime - endSeconds * 1_000;
  return ageMs < SETTLE_SECONDS * 1_000 && ageMs >= -MAX_NODE_CLOCK_SKEW_MS;
}

/** Returns the guests whose migration has just ended. */
function justMigrated(tasks: readonly TaskEntry[], proxmoxTime: number): ReadonlySet<number> {
  const recent = tasks.filter(({ type, endtime }) => {
    if (endtime === undefined || !isMigrateTask(type)) return false;
    return hasJustEnded(endtime, proxmoxTime);
  });
  return new Set(recent.flatMap(({ id }) => parseVmid(id) ?? []));
}

/** The tasks after which a stopped guest may run. A backup in stop mode starts its guest again. */
const STARTING_TASKS: readonly string[] = ['qmstart', 'vzstart', 'vzreboot', 'vzdump'];

/** Returns the guests whose latest task may have started them so recently that their status does not show it. */
function justStarted(tasks: readonly TaskEntry[], proxmoxTime: number): ReadonlySet<number> {
  const recent = tasks
    .filter(({ endtime = 0 }) => hasJustEnded(endtime, proxmoxTime))
    .sort(ascending(({ endtime = 0 }) => endtime));
  const latest = [...indexBy(recent, ({ id }) => id).values()];
  return new Set(
    latest.flatMap(({ type, id, status }) =>
      STARTING_TASKS.includes(type) && succeeded(status) ? (parseVmid(id) ?? []) : [],
    ),
  );
}

/** Returns the seconds since each guest's last successful migration, by VMID. This includes migrations by HA. */
function secondsSinceMigration(
  tasks: readonly TaskEntry[],
  proxmoxTime: number,
): ReadonlyMap<number, number> {
  const ages = new Map<number, number>();
  for (const { type, id, status, endtime } of tasks) {
    const vmid = parseVmid(id);
    const movesGuest = type === 'qmigrate' || type === 'vzmigrate';
    if (!movesGuest || !succeeded(status) || vmid === undefined || endtime === undefined) continue;
    ages.set(vmid, Math.min(ages.get(vmid) ?? Infinity, proxmoxTime / 1_000 - endtime));
  }
  return ages;
}

/** Describes an unreadable guest. The VMID is 0 and the node is '' if the entry lacks them. */
function unreadable(entry: Partial<ResourceEntry>, detail: string): UnreadableGuest {
  const { vmid, node } = entry;
  const tags = readAttribute(entry.tags);
  return {
    vmid: typeof vmid === 'number' && Number.isInteger(vmid) && vmid > 0 ? vmid : 0,
    node: typeof node === 'string' ? node.slice(0, 63) : '',
    detail,
    name: readAttribute(entry.name) || undefined,
    tags: tags === undefined ? undefined : splitTags(tags),
    pool: readAttribute(entry.pool),
    ...(entry.template === 1 && { template: true }),
  };
}

const MAX_ATTRIBUTE_LENGTH = 65_536;

/**
 * Reads a text field of an unvalidated entry. Returns '' if it is absent, and undefined if it is malformed.
 */
function readAttribute(value: unknown): string | undefined {
  if (value === undefined || value === null) return '';
  return typeof value === 'string' && value.length <= MAX_ATTRIBUTE_LENGTH ? value : undefined;
}

function splitTags(tags: string): readonly string[] {
  return tags.split(/[;,\s]+/).filter((tag) => tag !== '');
}
