import type { ClusterServices } from '../../balancing/outage/assess-outage.ts';
import type { WriteResult } from '../client/client.ts';
import type { GuestOnNode } from '../responses/guest-responses.ts';

/**
 * The Proxmox requests that a node maintenance needs in addition to the inventory. `proxmoxTime` is the
 * response's `Date` header, as in `ProxmoxCluster`. Every method except `rebootNode` and `startGuests` may
 * throw an `OperatorError`.
 */
export interface NodePower {
  readKernels(node: string, signal: AbortSignal): Promise<NodeKernels>;
  /** Reads what a shutdown of the node would affect. */
  readShutdownImpact(node: string, signal: AbortSignal, options?: ImpactOptions): Promise<ShutdownImpact>;
  /** Reads the node's uptime. Throws `NodeUnreachable` while the node is down. */
  readUptime(
    node: string,
    signal: AbortSignal,
  ): Promise<{ readonly uptimeSeconds: number; readonly proxmoxTime: number }>;
  readInterfaces(node: string, signal: AbortSignal): Promise<NodeInterfaces>;
  /**
   * Whether the node has started a `stopall` task after `since` (Proxmox time). Throws `NodeUnreachable`
   * while the node is down.
   */
  isShuttingDown(node: string, since: number, signal: AbortSignal): Promise<boolean>;
  /**
   * Requests a reboot at most once, and only if `maySend` returns true just before sending. Never throws.
   * Proxmox creates no task for a reboot.
   */
  rebootNode(node: string, signal: AbortSignal, maySend: () => boolean): Promise<WriteResult>;
  /** Whether the credentials may create and read the Proxmox pool that serves as the reboot lock. */
  mayLockReboots(signal: AbortSignal): Promise<boolean>;
  /** Acquires the cluster-wide lock for drains and reboots, or updates it if `holder` already owns it. */
  takeRebootLock(holder: RebootHolder, signal: AbortSignal, maySend: () => boolean): Promise<LockResponse>;
  /** Returns the lock pool's `comment` field, which names the holder. Undefined if the lock is free. */
  readRebootLock(signal: AbortSignal): Promise<string | undefined>;
  /** Removes the lock if this holder has it. Returns whether the lock is free afterwards. */
  releaseRebootLock(id: string, signal: AbortSignal): Promise<boolean>;
  /** Returns the restart state of the guests that a reboot shut down, by VMID. */
  readRestarts(stopped: StoppedGuests, signal: AbortSignal): Promise<ReadonlyMap<number, Restart>>;
  /**
   * Starts guests in their startup order. Sends the request at most once, and only if `maySend` returns true.
   */
  startGuests(
    guests: { readonly node: string; readonly vmids: readonly number[] },
    signal: AbortSignal,
    maySend: () => boolean,
  ): Promise<WriteResult>;
  /** Returns the VMIDs of the given guests that have `onboot` set. */
  startingWithNode(guests: readonly GuestOnNode[], signal: AbortSignal): Promise<readonly number[]>;
  /** The SMBIOS UUID of a VM, in lower case. Undefined when its configuration has none. */
  readSystemUuid(vm: GuestOnNode, signal: AbortSignal): Promise<string | undefined>;
  /** Returns the missing privileges that only a maintenance needs, such as `Sys.PowerMgmt on /nodes`. */
  missingPowerPrivileges(signal: AbortSignal, startsGuests?: boolean): Promise<readonly string[]>;
}

/** A node's kernel releases, such as `6.14.8-2-pve`. */
export interface NodeKernels {
  readonly running: string;
  /** The newest installed kernel, or the running kernel if none is newer. */
  readonly newest: string;
}

/** The names of physical network interfaces. */
export interface NodeInterfaces {
  readonly present: readonly string[];
  /** The interfaces that are configured but do not exist. A new kernel may have renamed them. */
  readonly missing: readonly string[];
}

/** What a node's shutdown affects, apart from its guests. */
export interface ShutdownImpact extends ClusterServices {
  /** The running tasks that the shutdown would abort, formatted like `vzdump 101`. */
  readonly tasks: readonly string[];
  /** The tasks that have run for more than a day and may be hanging. */
  readonly oldTasks: readonly { readonly name: string; readonly upid: string }[];
  readonly haOnReboot: HaOnReboot;
}

/**
 * What HA does with the guests of a node that reboots, by the datacenter option `ha: shutdown_policy`:
 * - `Freeze` (`conditional`, `freeze`): it stops them, and starts them on the same node after the boot;
 * - `Failover`: it stops them, and recovers them elsewhere if the boot takes longer than about two minutes;
 * - `Migrate`: it moves them away. The node does not go down until the last one has left.
 */
export type HaOnReboot = 'Freeze' | 'Failover' | 'Migrate';

export interface StoppedGuests {
  readonly node: string;
  readonly guests: readonly GuestOnNode[];
  /** A time before the node started to shut down, by Proxmox's clock. */
  readonly since: number;
}

export type Restart =
  /** The guest has not been started since the shutdown. */
  | { readonly kind: 'Down' }
  | { readonly kind: 'Starting' }
  /**
   * The guest must not be started. Either it has already been started since the shutdown, or a user stopped
   * it before the shutdown.
   */
  | { readonly kind: 'LeftAlone' }
  /** The start failed. `message` is the task's exit status. */
  | { readonly kind: 'Failed'; readonly message: string };

/**
 * The data stored in the reboot lock. It shows users who holds the lock. After an operator restart, it also
 * lets the operator finish a node reboot whose NodeMaintenance has been deleted.
 */
export interface RebootHolder {
  /** The UID of the NodeMaintenance. */
  readonly id: string;
  /** `namespace/name` of the NodeMaintenance. */
  readonly name: string;
  /** The UID of the PveCluster. */
  readonly cluster: string;
  readonly node: string;
  /**
   * Set while the node is being drained and no reboot has been requested. In this phase, the lock acts as a
   * lease that the holder must renew.
   */
  readonly isLease?: true;
  /** When the reboot was requested or the lease was renewed. An RFC 3339 timestamp on Proxmox's clock. */
  readonly time: string;
  /** The VMIDs of the guests that the reboot shuts down. */
  readonly guests: readonly number[];
}

export type LockResponse =
  | { readonly kind: 'Taken' }
  | { readonly kind: 'Held'; readonly by: string }
  /** The credentials may not create pools, so there is no lock. */
  | { readonly kind: 'Forbidden' }
  | { readonly kind: 'Failed'; readonly message: string };

export interface ImpactOptions {
  /** Skips the quorum votes, which may take seconds to read. The result's `quorum` is then `Unreadable`. */
  readonly skipsVotes?: boolean;
  /** Whether the user has stated that the cluster has no QDevice. */
  readonly hasNoQDevice?: boolean;
}
