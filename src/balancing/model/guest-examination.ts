import type { NetworkLack } from './network-defect.ts';

/**
 * The result of examining one guest: its configuration and PVE's migration precondition check. Each
 * examination costs requests, so the operator caches the results and the CLI examines only the guests it
 * needs.
 */
export type GuestExamination =
  | ExaminedGuest
  /** PVE would not migrate the guest to any node now. `detail` is PVE's message. */
  | { readonly kind: 'Refused'; readonly detail: string }
  /** The examination itself failed. */
  | { readonly kind: 'Unread'; readonly detail: string };

export interface ExaminedGuest {
  readonly kind: 'Examined';
  /**
   * The target nodes that PVE allows, or undefined if PVE does not report them. They are reported for running
   * VMs since PVE 8.4, and for containers since PVE 9.
   */
  readonly allowedNodes: readonly string[] | undefined;
  readonly refusals: readonly NodeRejection[];
  /**
   * The HA resources (`vm:101`) that HA would move along. Undefined before PVE 9 and for guests without HA.
   */
  readonly dependents: readonly string[] | undefined;
  /** The configuration keys of passed-through devices that prevent live migration. */
  readonly devices: readonly string[];
  /** The devices that come from resource mappings. Absent if there are none. */
  readonly mappedDevices?: {
    readonly devices: readonly { readonly key: string; readonly mapping: string }[];
    /** The nodes that have all of these mappings. Undefined if PVE does not report them. */
    readonly nodes: readonly string[] | undefined;
  };
  /** The nodes on which the guest's networks could not be verified. */
  readonly unverifiedNodes?: readonly string[];
  readonly volumes: readonly GuestVolume[];
  /** Absent if there are none. */
  readonly storageFaults?: readonly StorageFault[];
  /** The VM's CPU type. Undefined for a container. */
  readonly cpu: GuestCpu | undefined;
  /** The VM's hardware requirements. Undefined for a container. */
  readonly needs: HardwareRequirements | undefined;
  /** The memory that a VM's balloon has given back to its node. Absent unless the balloon is inflated. */
  readonly balloonedBytes?: number;
  /** Absent unless a container has an option that older releases do not know. */
  readonly neededRelease?: NeededRelease;
  /** What individual nodes lack in order to start the guest, such as a network bridge. */
  readonly lacks: readonly UnmetRequirement[];
  /** The guest's dependencies on its node. Absent if there are none. */
  readonly ties?: readonly NodeTie[];
  /** The guest's replication jobs that are not known to work. Absent if there are none. */
  readonly replicaDoubts?: readonly ReplicaDoubt[];
  /**
   * The key of a container's first bind mount with `shared=1`. Such a mount migrates, but cannot be cloned.
   */
  readonly sharedMount?: string;
}

/** A storage that has volumes of a guest, and that the guest's node is known not to have enabled. */
export interface StorageFault {
  readonly storage: string;
  readonly state: 'Disabled' | 'Deleted' | 'DisabledOrDeleted' | 'NotOnNode';
  /** The configuration keys of the volumes. Empty if only a snapshot or a pending change names the storage. */
  readonly keys: readonly string[];
}

/** A replication job that is not known to work. */
export type ReplicaDoubt = { readonly target: string } & (
  | {
      readonly kind: 'Failing';
      /** The last run's error. Empty in an anonymised snapshot. */
      readonly error: string;
      /** When the job last succeeded, on the Proxmox clock. Undefined if it never has. */
      readonly syncTime: number | undefined;
    }
  | { readonly kind: 'NeverSynced' }
  | { readonly kind: 'Unread' }
);

/** The first release of Proxmox VE, such as `9.1`, that knows an option of a container. */
export interface NeededRelease {
  readonly release: string;
  readonly option: string;
}

export const TIE_KINDS = [
  'BackupJob',
  'Snippet',
  'LocalNetwork',
  'HostResource',
  'OlderRelease',
  'CpuVendor',
  'OtherTool',
  'NodeBoundTool',
] as const;

export type TieKind = (typeof TIE_KINDS)[number];

/** Returns the kinds of ties that a user has named, in any case. */
export function tieKindsNamed(names: readonly string[]): readonly TieKind[] {
  return TIE_KINDS.filter((kind) => names.some((name) => name.toLowerCase() === kind.toLowerCase()));
}

/** A dependency of a guest on its node that Proxmox does not check before a migration. */
export interface NodeTie {
  readonly kind: TieKind;
  /**
   * The consequence of migrating despite the tie:
   *
   * - `Outage`: a running guest would certainly be down or cut off on the target;
   * - `Later`: the guest keeps running, but its next start or backup fails, or its tool mistreats it;
   * - `Possible`: the API cannot show whether the target suits the guest;
   * - `Slowdown`: the guest starts and runs on the target, but may have to share its pinned CPUs;
   * - `Unread`: the request that checks the target has failed, or SDN is in the middle of being applied.
   */
  readonly harm: 'Outage' | 'Later' | 'Possible' | 'Slowdown' | 'Unread';
  /** Set by `tiesAtRestart` if the outage is possible but not certain. */
  readonly isUncertain?: boolean;
  /** What would happen to the guest and why, as part of a sentence. */
  readonly detail: string;
  /** Set if the guest's network is neither a bridge nor a VNet that the Proxmox user can see. */
  readonly isUnseen?: true;
  /** Set if a guest that no tool manages may have the same mark. */
  readonly isAmbiguousMark?: true;
  /** What ends the tie, in sentences, if the usual remedy of its kind does not. */
  readonly remedy?: string;
  /** The guest's bridge or VNet, if it reaches only the guests on the same node. */
  readonly privateNetwork?: string;
  /** The target nodes on which the dependency would not, or might not, be met. */
  readonly nodes: readonly string[];
}

/** The hardware that a VM needs on its node, as configured. */
export interface HardwareRequirements {
  /** The maximum number of vCPUs, including hot-pluggable ones. */
  readonly vcpus: number;
  /** How many logical CPUs the node needs for the VM's CPU affinity, or 0 if no affinity is configured. */
  readonly cpus: number;
  /** How many NUMA nodes the node must have; 0 when it does not matter. */
  readonly numaNodes: number;
  /**
   * The VM's hugepage size. `Gigabyte` means 1 GiB. A VM with hugepages allocates all its memory at start.
   */
  readonly hugepages: 'Any' | 'Gigabyte' | undefined;
  /** Whether the VM falls back to smaller pages on a CPU without support for 1 GiB pages. */
  readonly acceptsSmallPages?: boolean;
}

/** Something that a node lacks in order to start the guest. */
export type UnmetRequirement = { readonly node: string } & (
  | ({ readonly kind: 'Network' } & NetworkLack)
  /** The VM's machine version, such as `10.1` or `9.2+pve1`, is newer than the node's QEMU supports. */
  | { readonly kind: 'Machine'; readonly machine: string; readonly newest: string }
);

/** Whether the guest also needs this to start, rather than only to arrive by live migration. */
export function isNeededToStart(lack: UnmetRequirement): boolean {
  return lack.kind !== 'Network' || lack.defect?.effect !== 'FailsLiveMigration';
}

/** A node that PVE rejects as a target, with a phrase for each reason. */
export interface NodeRejection {
  readonly node: string;
  readonly reasons: readonly string[];
  /** Set if HA rules are the only reason. That depends on where guests are, and on which nodes are up. */
  readonly isOnlyByHa?: true;
}

export interface GuestVolume {
  /**
   * The configuration key, such as `scsi0`, `rootfs` or `mp1`. It equals `volume` if the volume has no key.
   */
  readonly key: string;
  /** The volume ID, such as `ceph-vm:vm-100-disk-0`, or a host path. */
  readonly volume: string;
  /** The name of the storage. Undefined for a host path without `shared=1`. */
  readonly storage: string | undefined;
  /** The configured size. Proxmox has none for an unused disk, or for a container's volume without a limit. */
  readonly bytes: number | 'Unknown';
  /**
   * - `CloudInit`: a cloud-init drive, which PVE copies automatically;
   * - `Image`: a CD image;
   * - `NodePath`: a directory or device of the node;
   * - `SharedMount`: a container's bind mount with `shared=1` that lies on a storage, which the target needs too;
   * - `Disk`: anything else, including TPM state and unused disks.
   */
  readonly kind: 'Disk' | 'CloudInit' | 'Image' | 'NodePath' | 'SharedMount';
  /** Whether PVE reports the volume as local. PVE does not report every local volume: see `isLocal`. */
  readonly local: boolean;
  /** Whether a snapshot refers to the volume or stores its memory state in it. */
  readonly inSnapshot: boolean;
  /** Whether the guest's replication jobs, if any, include the volume. */
  readonly replicated: boolean;
  /** Why the volume must not be copied to another node, or undefined if it may. Proxmox would copy a `Borrowed` one. */
  readonly fixed: 'OtherOwner' | 'LinkedClone' | 'Borrowed' | undefined;
  /** The VMID of the first other guest that uses a `Borrowed` volume. */
  readonly usedBy?: number;
}

/**
 * A VM's CPU configuration. The kinds are:
 *
 * - `Default`: no CPU type is configured. On ARM, the VM then has the host CPU's features;
 * - `Named`: the VM has the same features on every node that can run it;
 * - `Host`: the VM has the host CPU's features;
 * - `Unknown`: the features depend on custom arguments, or on a custom model that Proxmox does not expose.
 */
export interface GuestCpu {
  readonly kind: 'Default' | 'Named' | 'Host' | 'Unknown';
  /** The configured CPU type, for messages. */
  readonly type: string;
  /** The base model of a custom CPU type. */
  readonly model?: string;
  /** The features that the configuration adds or removes: `+aes`, `-pcid`. */
  readonly flags?: readonly string[];
}
