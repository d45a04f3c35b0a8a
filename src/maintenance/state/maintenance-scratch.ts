import type { GracePeriod } from '../../migrations/grace-period.ts';
import type { MigrationRestrictions } from '../../migrations/record/migration-record.ts';
import type { NodeKernels } from '../../proxmox/nodes/reboot.ts';
import type { LeavingGuest } from './stuck-guests.ts';

/** The nodes that a backup job has delayed in the current or last window. */
export interface BackupDelay {
  readonly nodes: readonly string[];
  /** When the cluster was read for that list, by the Proxmox clock. One read serves all waiting nodes. */
  readonly readTime?: number;
  readonly hasWindowEnded?: true;
}

/** The timers of the return that is under way. */
interface ReturnTimers {
  /** How much of `timeouts.drain` the return had used when it began to wait for a backup job. */
  usedMs?: number;
  /** Set while the return finds that no further guest can return. `uid` is the maintenance's. */
  giveUp?: { readonly uid: string; readonly period: GracePeriod } | undefined;
  /** Whether the return has done all that it may do outside a window. */
  isOverUntilWindow?: boolean;
  /** When the return last took a step, and the ID of the newest successful migration at that time. */
  lastStep?: { readonly steppedAt: number; readonly arrivalId: string | undefined };
}

/** A maintenance's in-memory state between reconciles. It is lost when the operator restarts. */
export interface MaintenanceScratch {
  /** Whether the Proxmox credentials may take the cluster-wide reboot lock. Undefined until checked. */
  mayLock?: boolean;
  /**
   * The `intentTime` of the last reboot that was cancelled before its request was sent. The reboot lock may
   * still record that reboot.
   */
  unsentIntentTime?: string;
  /**
   * When ownership of the lock was last confirmed. Like all numeric times here, it uses the monotonic clock.
   */
  lockCheckedAt?: number;
  /** The reboot being tracked, identified by its `intentTime`, and when this process started tracking it. */
  following?: { readonly intentTime: string; readonly since: number };
  /** The guests that the watch has been given since the last boot, each with the start for which it was. */
  handovers?: readonly string[];
  /** When a changed spec was seen, while the maintenance waits for policies of the same commit. */
  specChangedAt?: number | undefined;
  /** When releasing the lock or a cordon first failed. */
  releasingSince?: number | undefined;
  /** What the maintenance waits for, if anything. */
  wait?: {
    readonly reason: string | undefined;
    readonly reportedAt: number;
    /** The time spent waiting for each reason since the last progress. */
    readonly waitedMs: ReadonlyMap<string | undefined, number>;
    /** The time spent waiting for each reason in earlier windows, since a node last finished. */
    readonly earlierMs: ReadonlyMap<string | undefined, number>;
  };
  /** When the present stall began. `key` changes with its reason, the spec and each request. */
  stall?: { readonly key: string; readonly since: number } | undefined;
  /** The time spent waiting for each reason of `Ready`, since `key` last changed with progress or a request. */
  pace?: {
    readonly key: string;
    readonly reason: string | undefined;
    readonly checkedAt: number;
    readonly waitedMs: ReadonlyMap<string | undefined, number>;
  };
  /** When the reported wait ends by itself, on the wall clock. */
  waitEndTime?: number | undefined;
  /** How much of a window must be left for the node whose turn was last estimated. */
  requiredWindowMs?: number | undefined;
  /** How many nodes the cluster had when it was last read. */
  nodeCount?: number;
  /** When `status.preview` was made, and a digest of the settings that it was made with. */
  preview?: { readonly digest: string; readonly madeAt: number } | undefined;
  /** The node whose Kubernetes drain has timed out, until a node reboots. */
  timedOutNode?: string | undefined;
  /** The guests that have yet to leave the node that is being drained. The status lists only a few. */
  leaving?: readonly LeavingGuest[];
  /** The notes about the node that is being drained, which its entry shows unless it waits. */
  drainNotes?: readonly string[];
  readonly returnTimers: ReturnTimers;
  /** Whether none of the latest plan's migrations could be requested. */
  hasStartedNothing?: boolean;
  /** The failures that were known at the last retry. `ids` are those of the maintenance's own history. */
  retried?: Pick<MigrationRestrictions, 'failingTargets'> & { readonly ids: readonly string[] };
  /** The recent migrations off the node that is being drained. */
  departures: readonly { readonly vmid: number; readonly at: number }[];
  /** The names that the bridges of the drained node may have, until a node boots. */
  bridgeNames?: { readonly node: string; readonly names: readonly string[] } | undefined;
  /** Undefined until this process has decided a node's step. */
  backupDelay?: BackupDelay;
  /** The cached kernel versions by node. Reading them is slow, because Proxmox scans all packages. */
  readonly kernels: Map<string, { readonly kernels: NodeKernels; readonly readAt: number }>;
}

export function createMaintenanceScratch(): MaintenanceScratch {
  return { departures: [], returnTimers: {}, kernels: new Map() };
}
