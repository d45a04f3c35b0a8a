import type { ClusterServices } from '../outage/assess-outage.ts';
import type { Commitments } from './commitments.ts';
import type { CpuHistory } from './cpu-history.ts';
import type { ExaminedGuest, GuestExamination } from './guest-examination.ts';
import type { GuestVisibility } from './guest-visibility.ts';
import type { HiddenMemory } from './hidden-memory.ts';
import type { ClusterHa, HaService, MaintenanceMode } from './high-availability.ts';

/**
 * The model of a Proxmox cluster that all planning uses. It is plain data. Its producers
 * (`proxmox/inventory`, snapshots, tests) validate their input, so every number is finite and non-negative.
 */

export type GuestType = 'qemu' | 'lxc';

interface NodeBase extends MaintenanceMode {
  readonly name: string;
  readonly uptimeSeconds: number;
  /** Why the node is temporarily not a migration target, as a phrase that follows the node's name. */
  readonly noGuestsReason?: string;
  /** The precedence of that reason, where 0 is the highest. Only `withNoGuestsReason` sets the two. */
  readonly noGuestsRank?: number;
}

/** An online node with current stats. */
export interface OnlineNode extends NodeBase {
  readonly availability: 'Online';
  readonly stats: NodeStats;
  /** The average load, which the Optimize strategy balances. If it is absent, the current stats are used. */
  readonly average?: Load;
  /**
   * The average load as of a few minutes ago. It is computed as if the node had hosted its current guests at
   * that time.
   */
  readonly earlier?: Load;
  /** How the node's load changes once the running migrations have ended. It is negative for a source. */
  readonly loadShift?: Load;
  /** The memory that `accountMemory` counts as freed, so that a plan shows whether freeing it would help. */
  readonly assumedFreedBytes?: number;
  /** What VMs that migrate to the node may bring, where the cluster's guests do not show it. */
  readonly hiddenArrivals?: readonly HiddenMemory[];
  /**
   * The pressure samples of the last hour, oldest first. The list is empty if the node reports none, and
   * undefined if they were not read.
   */
  readonly pressures?: readonly PressureMinute[];
  /** When a guest last migrated off the node, if that was recently, in epoch milliseconds on the Proxmox clock. */
  readonly lastLeftTime?: number;
}

/** The fraction of time, 0 to 1, in which some task on the node waited for each resource (Linux PSI). */
export interface Pressure {
  readonly cpu: number;
  readonly memory: number;
}

export interface PressureMinute extends Pressure {
  /** The sample's time, in epoch milliseconds on the Proxmox clock. */
  readonly time: number;
}

/** The resource usage of a node or a guest. */
export interface Load {
  readonly busyCpus: number;
  readonly memoryBytes: number;
}

/** A node that takes no part in balancing. */
export interface UnavailableNode extends NodeBase {
  /**
   * `Unknown` means that the node is online, but its stats are missing or stale. No guest moves from or to
   * such a node.
   */
  readonly availability: 'Maintenance' | 'Offline' | 'Unknown';
  /** Why the node is unavailable, for condition messages. */
  readonly detail: string;
  /** Whether the stats of an `Unknown` node are unreadable or stale. */
  readonly statsProblem?: 'Unread' | 'Stale';
  /** Set for a node that has guests and is in an admin's maintenance mode, because a drain may empty it. */
  readonly stats?: NodeStats;
}

export type ClusterNode = OnlineNode | UnavailableNode;

/** Whether an admin has put the node into HA's maintenance mode. That mode lasts until an admin ends it. */
export function isInRequestedMaintenance(node: ClusterNode | undefined): boolean {
  return node?.byRequest === true;
}

export interface NodeStats {
  /** The physical cores of all sockets (`cpuinfo.cores`). PVE always reports 1 on ARM. */
  readonly cpuCores: number;
  readonly cpuSockets: number;
  /** The number of logical CPUs. */
  readonly cpuThreads: number;
  /** The CPU model, or '' if unknown. */
  readonly cpuModel: string;
  /** The CPU features (`cpuinfo.flags`). The list is empty if they are unknown, as on ARM. */
  readonly cpuFlags: readonly string[];
  /** The CPU's maker, such as `Intel` or `AMD`. Absent if unknown. */
  readonly cpuVendor?: string;
  /** The kernel's architecture, such as `x86_64` or `aarch64`, or '' if unknown. */
  readonly architecture: string;
  /** The Proxmox VE version, such as `9.1.2`, or '' if unknown. */
  readonly pveVersion: string;
  /** The load averages over 1, 5 and 15 minutes. */
  readonly loadAverage: readonly [number, number, number];
  /** The utilisation of all logical CPUs, 0 to 1. Proxmox measures it over 10 s, and `withAverageCpu` over minutes. */
  readonly cpuUsedShare: number;
  /** The utilisation over the last 10 s, which an average has replaced in `cpuUsedShare` (see `hasAverageCpu`). */
  readonly presentCpuShare?: number;
  readonly memoryTotalBytes: number;
  /** The used memory, without the page cache. PVE's `memory.free` leaves that out too, so it is not read. */
  readonly memoryUsedBytes: number;
  /**
   * Memory that counts as ZFS cache, but that the VMs or the host may hold instead. It is no load, but no guest may
   * count on it. The cache's size is then stated or guessed, or a one-off reading has found it grown.
   */
  readonly memoryDoubtfulBytes?: number;
  /** What KSM saves. It is not part of `memoryUsedBytes`. */
  readonly ksmSharedBytes: number;
  /** The size of the ZFS ARC, which PVE counts as used memory. Undefined if the node does not report it. */
  readonly zfsCacheBytes?: number;
  /** The swap in use, if there is any. */
  readonly swapUsedBytes?: number;
  /** The swap in use. It is set only if the node is actively swapping, since most nodes always use a little. */
  readonly swappedBytes?: number;
  /** The swap in use. It is set only if the swap is nearly full. */
  readonly fullSwapBytes?: number;
}

export interface Guest {
  readonly vmid: number;
  readonly type: GuestType;
  readonly name: string;
  /** Whether `name` is a placeholder. Proxmox stops reporting a name five minutes after the guest's node goes offline. */
  readonly isNameUnknown?: boolean;
  readonly node: string;
  /** The status as PVE reports it: `running`, `stopped`, `paused`, `unknown`, ... A stopped VM stays `stopped` during its backup. */
  readonly status: string;
  readonly template: boolean;
  readonly lock: string | undefined;
  readonly tags: readonly string[];
  readonly pool: string | undefined;
  /** The guest's HA state, or undefined if HA does not manage the guest. */
  readonly ha: HaService | undefined;
  /** The target nodes of the guest's replication jobs, or undefined if it has no such jobs. */
  readonly replicationTargets: readonly string[] | undefined;
  /** Those of `replicationTargets` whose job is disabled. A migration still runs such a job. */
  readonly disabledReplicationTargets?: readonly string[];
  /** The type of the Proxmox task that is running on the guest, such as a backup or a migration. */
  readonly activeTask: string | undefined;
  /** The node on which Optimize counts the guest's load, because a running migration takes it there. */
  readonly migratingTo?: string;
  /** The state of the guest's own backup, or of a job on its node that may have yet to save the guest. */
  readonly backup?: 'Running' | 'Hung';
  /** The job that a migration would make it miss, on the Proxmox clock. `isInRound` is set if a target's job runs before it. */
  readonly dueBackup?:
    | { readonly job: string; readonly startTime: number; readonly isInRound?: true }
    | undefined;
  /** The nodes that this guest may not go to at present, although others may. `why` follows the node's name. */
  readonly unavailableTargets?: readonly { readonly node: string; readonly why: string }[];
  /** The utilisation of the guest's own CPUs. It may slightly exceed 1. */
  readonly cpuUsedShare: number;
  /** The number of configured CPUs. A container's CPU limit may be fractional. */
  readonly cpuCount: number;
  /** The used memory as the guest sees it. A VM without a balloon driver has the host's view here. */
  readonly memoryBytes: number;
  /** The host memory that a running VM uses once KSM shares none of its pages, or 0 if unknown. */
  readonly memoryHostBytes: number;
  /**
   * The part of `memoryHostBytes` that the VM's node may not get back if the VM leaves, such as pages that other
   * VMs share. It is set only if `memoryHostBytes` is an estimate: with KSM, and before PVE 9.
   */
  readonly memoryRetainedBytes?: number;
  /** The most that the VM can need on a target, if it is unknown how many of the merged pages are its own. */
  readonly memoryCeilingBytes?: number;
  readonly memoryMaxBytes: number;
  /** The size of the boot disk, on whatever storage. Only an examination shows the other disks. */
  readonly bootDiskBytes?: number;
  /** How much more memory the guest has used at some time in the last hour. It is set only with `average`. */
  readonly memoryBelowPeakBytes?: number;
  /** The average load, which Optimize balances. Capacity checks use the current stats instead. */
  readonly average?: Load;
  readonly uptimeSeconds: number;
  /** Set if a VM's uptime counts from a recent live migration, not from its boot. */
  readonly arrivedLive?: true;
  /** Set if a container's uptime counts from the restart that a recent migration needed. */
  readonly arrivedByRestart?: true;
  /**
   * Whether the guest migrated or started so recently that its statistics are stale
   * (docs/development/proxmox-api.md §4.3, Staleness).
   */
  readonly settling: boolean;
  /** The end of the guest's cooldown after a successful or failed migration, in RFC 3339 format. */
  readonly cooldownUntil?: string;
  /** Until this time, in RFC 3339 format, a guest that has started recently migrates only as a last resort. */
  readonly startCooldownUntil?: string;
  /** The nodes that the guest has left within a day. */
  readonly leftNodes?: readonly string[];
  /**
   * The nodes among those that have not booted since. Until each one's time, in RFC 3339 format, the guest moves back
   * only to satisfy a rule, drain a node or relieve a full node.
   */
  readonly returnBans?: readonly { readonly node: string; readonly until: string }[];
  /**
   * Until this time, the VM migrates only as a last resort (see `last-resort.ts`). The time is formatted for
   * use in messages.
   */
  readonly hardToMigrateUntil?: string;
  /** Set if another user keeps undoing the guest's migrations. Until then, it moves only for a drain. */
  readonly movedBack?: { readonly user: string; readonly until: string };
  /** The node that a maintenance has taken the guest from despite a tie, while the guest is elsewhere. */
  readonly homeNode?: string | undefined;
  /** The kinds of ties that bind the guest to `homeNode`. */
  readonly homeTies?: readonly string[];
  /** The only nodes to which this plan may take a tied guest (see `keep-ties.ts`). */
  readonly onlyTargets?: readonly string[];
  /** Set if the guest would start anew on its target after its node has failed, instead of migrating. */
  readonly isRecovered?: true;
  /** Set for the container in which the planning command runs. Its migration would end that command. */
  readonly runsCommand?: boolean;
  /** The Kubernetes node that runs in this guest, if the operator knows of one. */
  readonly kubernetesNode?: KubernetesNodeRole;
  /** Set if the guest does not exist yet. It then has no node whose CPU architecture would be its own. */
  readonly hypothetical?: { readonly architecture: string };
  /**
   * The guest's examination: its configuration and Proxmox's migration precondition check. If it is
   * undefined, planning assumes that the configuration does not prevent a migration.
   */
  readonly examination: GuestExamination | undefined;
}

export interface KubernetesNodeRole {
  /** The name of the Node. */
  readonly name: string;
  /** The name of the Kubernetes cluster, or '' for the cluster in which the operator runs. */
  readonly cluster: string;
  readonly isControlPlane: boolean;
  /**
   * The redundancy groups that the Kubernetes node belongs to, such as the API servers, etcd or a worker
   * pool. The members of a group must not fail together.
   */
  readonly groups: readonly string[];
  /** Why the Kubernetes node's VM must not migrate now, as a phrase that follows the Node's name. */
  readonly unfit?: string | undefined;
}

/** A storage that is visible to the operator's Proxmox user. */
export interface ClusterStorage {
  readonly name: string;
  /** Whether all nodes with this storage see the same content. */
  readonly shared: boolean;
  /** Set for RBD and CephFS, which have no single server. */
  readonly isCeph?: true;
  /** Set for a local ZFS pool, whose nodes hold a ZFS cache. */
  readonly isZfs?: true;
  /** The nodes on which the storage is enabled and available. */
  readonly nodes: readonly string[];
  /** The nodes on which a shared storage is enabled, but not available at the moment. */
  readonly inactiveNodes?: readonly string[];
  /** The usage of a local storage on each node for which Proxmox reports it. */
  readonly fills?: readonly StorageUsage[];
}

export interface StorageUsage {
  readonly node: string;
  readonly totalBytes: number;
  readonly usedBytes: number;
}

/** An SDN zone that is visible to the operator's Proxmox user. */
export interface SdnZone {
  readonly name: string;
  /** The zone's status on each node that reports one: `available`, `pending` or `error`. */
  readonly statuses: readonly { readonly node: string; readonly status: string }[];
}

export interface Cluster {
  readonly nodes: readonly ClusterNode[];
  /** Every guest that could be read, in no particular order. */
  readonly guests: readonly Guest[];
  /** Guests that exist but could not be read. They never move, and the condition `DataComplete` names them. */
  readonly unreadable: readonly UnreadableGuest[];
  /**
   * The memory of all in-flight migrations, including those that the operator did not start. This memory
   * counts as used on the target node.
   */
  readonly incoming: readonly IncomingMemory[];
  readonly ha: ClusterHa;
  readonly storages: readonly ClusterStorage[];
  /** Absent if there are none. */
  readonly zones?: readonly SdnZone[];
  /** The resource pools that hold neither a guest nor another pool. Absent if there are none. */
  readonly emptyPools?: readonly string[];
  /** Whether Proxmox treats tags as case-sensitive. By default it does not. */
  readonly caseSensitiveTags: boolean;
  /** The datacenter's `bwlimit` for each migration, in bytes per second. Absent if there is none. */
  readonly migrationLimitBytes?: number;
  /**
   * Why load balancing has to wait, as a message without a final period. Guests are still moved off full
   * nodes in the meantime.
   */
  readonly unsettledLoad?: string;
  /** Whether a node's CPU average has just started again, so that it may stand for a burst that ends by itself. */
  readonly hasRestartedCpuAverage?: boolean;
  /** The CPU usage of the last day. If it is absent, Optimize treats the given loads as steady. */
  readonly cpuHistory?: CpuHistory;
  /** The average loads by VMID or node name, for the relief that Cslb shares. Its own moves use the stats. */
  readonly reliefAverages?: ReadonlyMap<number | string, Load | undefined>;
  /** Set for the plans in which nodes commit memory for their own guests (see `committed-memory.ts`). */
  readonly commitments?: Commitments;
  /** The data that is read only for the failover check. The check cannot pass without it. */
  readonly failoverFacts?: FailoverFacts | undefined;
}

export type FailoverFacts = ClusterServices & GuestVisibility;

/**
 * A guest without usable stats. Its optional fields are undefined if they are unknown. Proxmox reports tags
 * and pool even without stats, but not the name or the template flag.
 */
export interface UnreadableGuest extends Pick<Guest, 'kubernetesNode'> {
  readonly vmid: number;
  readonly node: string;
  readonly detail: string;
  readonly name?: string | undefined;
  readonly tags?: readonly string[] | undefined;
  /** The guest's pool, or '' if it is in none. */
  readonly pool?: string | undefined;
  readonly template?: boolean | undefined;
}

export interface IncomingMemory {
  readonly node: string;
  readonly vmid: number;
  readonly bytes: number;
}

export function onlineNodes({ nodes }: Pick<Cluster, 'nodes'>): readonly OnlineNode[] {
  return nodes.filter((node) => node.availability === 'Online');
}

/** Whether the node runs guests and HA may start more there, whether or not its stats are known. */
export function isUp(node: ClusterNode | undefined): boolean {
  return (node?.availability === 'Online' && !node.byRequest) || node?.availability === 'Unknown';
}

/** Whether Proxmox lists the guest, even if its entry cannot be read. */
export function isListed({ guests, unreadable }: Cluster, vmid: number): boolean {
  return [guests, unreadable].some((list) => list.some((guest) => guest.vmid === vmid));
}

/** Returns the guest's examination, or undefined if there was none or it did not succeed. */
export function examined({ examination }: Guest): ExaminedGuest | undefined {
  return examination?.kind === 'Examined' ? examination : undefined;
}

/** Returns how much memory must be free on a target before the guest may migrate there. */
export function requiredMemoryBytes(guest: Guest): number {
  const { memoryBytes, memoryHostBytes, memoryCeilingBytes = 0, memoryMaxBytes } = guest;
  return Math.max(memoryBytes, memoryHostBytes, memoryCeilingBytes, hasHugepages(guest) ? memoryMaxBytes : 0);
}

/** A VM probably has hugepages if its own view of its memory exceeds the host's view by this factor. */
export const HUGEPAGES_RATIO = 4;

/**
 * Whether a VM allocates all of its configured memory as hugepages. If the VM's configuration has not been
 * read, this is a guess. Proxmox omits hugepages from `memoryHostBytes`, so a much larger `memoryBytes`
 * indicates hugepages.
 */
export function hasHugepages(guest: Guest): boolean {
  const { type, memoryBytes, memoryHostBytes, memoryMaxBytes, examination } = guest;
  if (examination?.kind === 'Examined') return examination.needs?.hugepages !== undefined;
  const isHidden = memoryHostBytes > 0 && memoryBytes > HUGEPAGES_RATIO * memoryHostBytes;
  return type === 'qemu' && isHidden && memoryBytes <= memoryMaxBytes;
}

/** Returns the cluster with some stats of its online nodes overridden. */
export function withStats(cluster: Cluster, statsOf: (node: OnlineNode) => Partial<NodeStats>): Cluster {
  const nodes = cluster.nodes.map((node) =>
    node.availability === 'Online' ? { ...node, stats: { ...node.stats, ...statsOf(node) } } : node,
  );
  return { ...cluster, nodes };
}

export function withExaminations(cluster: Cluster, read: ReadonlyMap<number, GuestExamination>): Cluster {
  const guests = cluster.guests.map((guest) => {
    const examination = read.get(guest.vmid);
    return examination ? { ...guest, examination } : guest;
  });
  return { ...cluster, guests };
}

/** Whether `cpuUsedShare` is an average instead of the latest reading, for the node and for its guests. */
export function hasAverageCpu(stats: NodeStats): stats is NodeStats & { readonly presentCpuShare: number } {
  return stats.presentCpuShare !== undefined;
}
