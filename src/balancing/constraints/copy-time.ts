import { formatBytes } from '../../lib/bytes.ts';
import { sum, sumBy } from '../../lib/collections.ts';
import { formatDuration } from '../../lib/duration.ts';
import { type Cluster, examined, type Guest, requiredMemoryBytes } from '../model/cluster.ts';
import type { BalanceSettings, Plan, PlannedMigration } from '../model/plan.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import { withNotes } from './migration-notes.ts';
import { hasUnknownCopy, replicaFault } from './unknown-copies.ts';
import { copiedBytes, copiedDisks, knownCopiedBytes, likelyCopiedBytes, localDisks } from './volumes.ts';

/** Estimates what a migration of local disks costs (docs/development/decisions/guest-shutdown.md#long-copies). */

/** The speed of a 1 Gbit/s network. Proxmox does not report the speed of the migration network. */
export const ASSUMED_BYTES_PER_SECOND = 100 * 2 ** 20;
/** A disk copy counts as long above this. It then holds up the rest of a plan, and can cost its guest a backup. */
export const LONG_COPY_SECONDS = 1_800;
const STOP_AND_START_SECONDS = 20;
/** What a migration may take besides copying: HA has to pick it up, or a container has to shut down. */
const MAX_OVERHEAD_MS = 120_000;
/** How many times a live migration sends a VM's memory. Pages that change after their copy are sent again. */
const MEMORY_COPIES = 1.5;

/** The local disks that a migration copies. The size is the configured one, of which ZFS sends only the used part. */
export interface DiskCopy {
  readonly bytes: number;
  readonly seconds: number;
}

/** Returns the assumed speed of a migration, in bytes per second. The policy's limit and the datacenter's can only lower it. */
export function migrationSpeed({ cluster, settings }: ClusterIndex): number {
  const limits = [settings.bandwidthLimitBytes, cluster.migrationLimitBytes].filter(
    (limit) => limit !== undefined,
  );
  return Math.min(ASSUMED_BYTES_PER_SECOND, ...limits);
}

/** Returns the known part of a copy, or undefined if no disk of a known size is copied. */
export function diskCopyOf(guests: readonly Guest[], index: ClusterIndex): DiskCopy | undefined {
  const bytes = sum(knownCopiedBytes(guests, index).values());
  return bytes === 0 ? undefined : { bytes, seconds: Math.ceil(bytes / migrationSpeed(index)) };
}

/** Whether a migration copies a disk that has no size, so that `diskCopyOf` is only a lower bound. */
export function hasUnsizedCopy(guest: Guest, index: ClusterIndex): boolean {
  return copiedDisks(guest, index).some(({ bytes }) => bytes === 'Unknown');
}

/** Whether `diskCopyOf` covers all that a migration to the target copies. Only then may a message state a time. */
export function isCopyTimeKnown(guest: Guest, target: string, index: ClusterIndex): boolean {
  return !hasUnsizedCopy(guest, index) && replicaFault(guest, target) === undefined;
}

/**
 * Returns the seconds with which an unknown copy ranks, which is usually Infinity. A first replication sends at most the
 * guest's disks, so it is preferred to a copy that takes far longer than those.
 */
export function rankOfUnknownCopy(guest: Guest, target: string, index: ClusterIndex): number {
  const examination = examined(guest);
  if (!examination || replicaFault(guest, target) !== 'NeverSynced') return Number.POSITIVE_INFINITY;
  const mostBytes = sumBy(localDisks(examination, index), ({ bytes }) =>
    bytes === 'Unknown' ? Number.POSITIVE_INFINITY : bytes,
  );
  return LONG_COPY_SECONDS + mostBytes / migrationSpeed(index);
}

/** Returns the seconds with which the restart of a container ranks. They include guesses, so no message may state them. */
export function rankOfRestart(guest: Guest, target: string, index: ClusterIndex): number {
  const copySeconds = hasUnknownCopy(guest, target, index)
    ? rankOfUnknownCopy(guest, target, index)
    : sum(copiedBytes([guest], index).values()) / migrationSpeed(index);
  return STOP_AND_START_SECONDS + Math.ceil(copySeconds);
}

/** Returns what the migration of these guests probably copies: their disks, and `memoryOf` each running VM. */
export function migrationBytes(
  guests: readonly Guest[],
  index: ClusterIndex,
  memoryOf: (vm: Guest) => number,
): number {
  const vms = guests.filter(({ type, status }) => type === 'qemu' && status !== 'stopped');
  return sumBy(vms, memoryOf) + sum(likelyCopiedBytes(guests, index).values());
}

/** Returns the time of a migration. Each estimate chooses its speed, in bytes per second, and its margin. */
export function migrationMs(bytes: number, speed: number, overheadMs: number): number {
  return overheadMs + (1_000 * bytes) / speed;
}

/** Returns how long the migration of these guests may take, by a cautious estimate. */
export function longestMigrationMs(guests: readonly Guest[], index: ClusterIndex): number {
  const bytes = migrationBytes(guests, index, (vm) => MEMORY_COPIES * requiredMemoryBytes(vm));
  return migrationMs(bytes, migrationSpeed(index), MAX_OVERHEAD_MS);
}

/** Says how long a container is down in all, if its disks take this long to copy at each move, such as `about 26m`. */
export function describeContainerDowntime(copySeconds: number, moveCount = 1): string {
  const minutes = Math.max(1, Math.round((moveCount * (copySeconds + STOP_AND_START_SECONDS)) / 60));
  return `about ${formatDuration(minutes * 60_000)}`;
}

/** Adds to each migration's reason how much disk it copies, and how long that keeps a container down. */
export function withCopyCosts(plan: Plan, cluster: Cluster, settings: BalanceSettings): Plan {
  if (plan.migrations.length === 0 || !settings.localDisks) return plan;
  const index = indexCluster(cluster, settings);
  const migrations = plan.migrations.map((migration) => {
    const cost = describeCopy(migration, index);
    return cost === undefined ? migration : withNotes(migration, [cost]);
  });
  return { ...plan, migrations };
}

function describeCopy(migration: PlannedMigration, index: ClusterIndex): string | undefined {
  const guests = [migration, ...migration.companions].flatMap(({ vmid }) => index.guest(vmid) ?? []);
  const copy = diskCopyOf(guests, index);
  if (copy === undefined && !guests.some((guest) => hasUnsizedCopy(guest, index))) return undefined;
  const isKnown = (guest: Guest) => isCopyTimeKnown(guest, migration.target, index);
  const amounts = copy
    ? `${guests.every(isKnown) ? '' : 'at least '}${formatBytes(copy.bytes)} of disks`
    : 'an unknown amount of disk data';
  const containers = guests.filter(({ type, status }) => type === 'lxc' && status !== 'stopped');
  if (!containers.every(isKnown)) return `The migration copies ${amounts}, so its downtime is unknown.`;
  const lxcCopy = diskCopyOf(containers, index);
  const downtime = lxcCopy
    ? `, with an expected downtime of ${describeContainerDowntime(lxcCopy.seconds)}`
    : '';
  return `The migration copies ${amounts}${downtime}.`;
}
