// Generated from crds/ by `npm run generate`. Do not edit.
import type { Condition } from './condition.ts';

/**
 * A PveCluster specifies the endpoints and credentials of a Proxmox VE cluster. BalancePolicies and NodeMaintenances in the same namespace refer to it by name.
 */
export interface PveCluster {
  /**
   * The version of this schema, `pve-cslb.io/v1alpha1`.
   */
  readonly apiVersion: 'pve-cslb.io/v1alpha1';
  /**
   * The kind of this object, `PveCluster`.
   */
  readonly kind: 'PveCluster';
  readonly spec: PveClusterSpec;
  readonly status?: PveClusterStatus;
}
/**
 * How to connect to the cluster.
 */
export interface PveClusterSpec {
  /**
   * The API endpoints in order of preference, as HTTPS URLs without a path, such as `https://pve1.example:8006`. The operator fails over and back automatically.
   *
   * Items: An HTTPS URL with only a host and an optional port.
   */
  readonly endpoints: readonly string[];
  /**
   * A Secret of type `pve-cslb.io/credentials` in the same namespace, with `tokenId` and `tokenSecret`, or `username` and `password`. Its optional keys `endpoints`, `ca.crt` and `fingerprints` restrict where the credentials are sent, and take precedence over this object.
   */
  readonly credentialsSecretRef: {
    /**
     * The name of the Secret.
     */
    readonly name: string;
  };
  /**
   * How to verify the endpoints' certificates. Defaults to public CAs. If both `caRef` and `fingerprints` are set, both must match.
   */
  readonly tls?: {
    readonly caRef?: CertificateAuthorityRef;
    /**
     * The accepted SHA-256 fingerprints, as `pvenode cert info` prints them. Without `caRef`, issuer, name and dates are ignored. Renewal (every two years, or every few months with ACME) changes a fingerprint, so list both for a while.
     *
     * Items: A digest of 32 colon-separated bytes in upper-case hex.
     */
    readonly fingerprints?: readonly string[];
    /**
     * Accepts any certificate, which exposes the credentials to anyone on the network path. Prefer `fingerprints`. Defaults to `false`.
     */
    readonly insecureSkipVerify: boolean;
  };
  /**
   * Other Kubernetes clusters whose nodes are guests of this cluster. The operator's own cluster needs no entry.
   *
   * Items: A Kubernetes cluster.
   */
  readonly kubernetesClusters?: {
    /**
     * The cluster's name in messages.
     */
    readonly name: string;
    /**
     * A Secret of type `pve-cslb.io/kubernetes` in the same namespace, with `server`, `ca.crt`, and either `token` or `tls.crt` and `tls.key`.
     */
    readonly secretRef: {
      /**
       * The name of the Secret.
       */
      readonly name: string;
    };
  }[];
  /**
   * The request timeout, from 1s to 5m. Proxmox reports an unreachable node after 30 seconds and wrong credentials after 3, so shorter timeouts hide those errors. Defaults to `35s`.
   */
  readonly requestTimeout: string;
  /**
   * How often the operator checks connectivity, version and privileges, from 10s to 1h. Defaults to `60s`.
   */
  readonly probeInterval: string;
}
/**
 * A ConfigMap or Secret in the same namespace with the CA certificate as PEM, usually `/etc/pve/pve-root-ca.pem`.
 */
export interface CertificateAuthorityRef {
  /**
   * The object's kind.
   */
  readonly kind: 'ConfigMap' | 'Secret';
  /**
   * The object's name.
   */
  readonly name: string;
  /**
   * The key that holds the certificate. Defaults to `ca.crt`.
   */
  readonly key: string;
}
/**
 * What the operator knows of the cluster. Read `conditions` first, then `missingPrivileges` and `harmedGuests`. Fields that are described as the operator's bookkeeping may change in any version.
 */
export interface PveClusterStatus {
  /**
   * The generation that this status describes, or -1 before the first reconcile.
   */
  readonly observedGeneration?: number;
  /**
   * The last handled value of the `pve-cslb.io/requested-at` annotation, cut to 256 characters.
   */
  readonly lastHandledReconcileAt?: string;
  /**
   * The conditions Ready, Reconciling, Stalled, Reachable, Authorized, Quorate and IdentityProven.
   */
  readonly conditions?: readonly Condition[];
  /**
   * The cluster's name and a digest of its root CA's key. Of two PveClusters with one identity, the older is used.
   */
  readonly identity?: string;
  /**
   * The endpoint's Proxmox VE version.
   */
  readonly version?: string;
  /**
   * The version of the operator that has written this status.
   */
  readonly operatorVersion?: string;
  /**
   * When the token or its user expires. Absent if that is never, or unreadable.
   */
  readonly tokenExpirationTime?: string;
  /**
   * The endpoint in use. Absent if none responds.
   */
  readonly activeEndpoint?: string;
  /**
   * The nodes of the cluster.
   */
  readonly nodes?: {
    /**
     * The number of nodes.
     */
    readonly total: number;
    /**
     * The number of online nodes.
     */
    readonly online: number;
    /**
     * The names of the other nodes.
     *
     * Items: A node's name.
     */
    readonly offline?: readonly string[];
  };
  /**
   * How many of the nodes are online, such as `2/3`.
   */
  readonly nodesOnline?: string;
  /**
   * The guests that the credentials can see.
   */
  readonly guests?: {
    /**
     * The number of guests, without templates.
     */
    readonly total: number;
    /**
     * The number of running guests.
     */
    readonly running: number;
  };
  /**
   * Required privileges that the credentials lack, such as `VM.Migrate on /vms`.
   *
   * Items: A privilege and the path it is missing on.
   */
  readonly missingPrivileges?: readonly string[];
  /**
   * The guests that are Kubernetes nodes, matched by system UUID. Absent if there are none.
   */
  readonly kubernetes?: {
    /**
     * The matched and the ambiguous Nodes.
     *
     * Items: A node.
     */
    readonly nodes?: {
      /**
       * The name of the Node.
       */
      readonly name: string;
      /**
       * The Node's Kubernetes cluster. Absent for the operator's own.
       */
      readonly cluster?: string;
      /**
       * The guest's VMID. Absent if ambiguous.
       */
      readonly vmid?: number;
      /**
       * Why the operator does not manage this Node.
       */
      readonly problem?: string;
    }[];
    /**
     * Why the operator cannot manage the Nodes.
     */
    readonly problem?: string;
  };
  /**
   * The finished migrations of all policies and maintenances of this PveCluster, newest first. They outlive their owners. The oldest are dropped if the status exceeds 610 KiB.
   */
  readonly history?: readonly ClusterHistoryEntry[];
  /**
   * The latest reboots by maintenances, newest first.
   */
  readonly reboots?: readonly PastReboot[];
  /**
   * Operator's bookkeeping. The migrations that a policy or maintenance is about to make, until they are in `history`. If it is deleted, the operator looks for their tasks.
   */
  readonly runs?: readonly ListedRun[];
  /**
   * Guests that ran before a migration or a reboot, and were found down or frozen afterwards. No migration or reboot starts in the cluster, unless each is accepted, or has only failed to start and runs on another node.
   */
  readonly harmedGuests?: readonly HarmedGuest[];
  /**
   * Guests that ran after a policy had migrated them, and then stopped, restarted or froze. They may have done that themselves, so they stall nothing. A guest that stays down is listed for a week.
   */
  readonly possiblyHarmedGuests?: readonly PossiblyHarmedGuest[];
  /**
   * The guests that came to harm after they arrived on a node. An incident is kept for a day, or longer if it is `stranded`. A node with one incident receives one guest at a time, until such a guest has run for ten minutes. A node with two, or one that went down, receives none.
   */
  readonly incidents?: readonly Incident[];
  /**
   * Operator's bookkeeping. Guests that have been migrated, or started after a reboot, within the last ten minutes.
   */
  readonly watchedGuests?: readonly WatchedGuest[];
  /**
   * Operator's bookkeeping. Nodes on which a migrated guest has run for 90 seconds. An entry counts for ten minutes, and for guests of that type. Any other node receives one guest at a time.
   *
   * Items: A node.
   */
  readonly provenNodes?: {
    /**
     * The node's name.
     */
    readonly name: string;
    /**
     * The guest's type. An entry without it proves nothing.
     */
    readonly type?: 'qemu' | 'lxc';
    /**
     * When the guest had run for that long, by Proxmox's clock.
     */
    readonly time: string;
  }[];
  /**
   * Operator's bookkeeping. The stopped policies and maintenances that a GitOps tool manages. If the tool creates one of them again, the new object inherits the stop.
   *
   * Items: A stop.
   */
  readonly stops?: {
    /**
     * The object's kind.
     */
    readonly kind: 'BalancePolicy' | 'NodeMaintenance';
    /**
     * The object's name.
     */
    readonly name: string;
    /**
     * The UID of the object that a person has stopped.
     */
    readonly uid: string;
    /**
     * Set if `kubectl cslb suspend` has suspended the object: `suspend,stop` during a stop, and otherwise `suspend`.
     */
    readonly stoppedBy?: 'suspend' | 'suspend,stop';
    /**
     * When the object was stopped.
     */
    readonly since: string;
  }[];
  /**
   * When a probe last changed this status. A probe that finds nothing new does not update it, so an old time does not mean that the probes have stopped.
   */
  readonly lastProbeTime?: string;
}
/**
 * A finished migration.
 */
export interface ClusterHistoryEntry {
  /**
   * The policy or maintenance that requested the migration. It may have been deleted since.
   */
  readonly owner: {
    /**
     * The object's kind.
     */
    readonly kind: 'BalancePolicy' | 'NodeMaintenance';
    /**
     * The object's name.
     */
    readonly name: string;
  };
  /**
   * The migration's ID.
   */
  readonly id: string;
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The guest's type.
   */
  readonly type: 'qemu' | 'lxc';
  /**
   * The guest's name, cut to 64 characters.
   */
  readonly name: string;
  /**
   * The source node.
   */
  readonly source: string;
  /**
   * The target node.
   */
  readonly target: string;
  /**
   * What the migration is for, without the numbers of `reason`.
   */
  readonly purpose?: string;
  /**
   * Why the migration was planned, cut to 160 characters. Absent if the record was lost.
   */
  readonly reason?: string;
  /**
   * The used memory of the guest and its `companions`, such as `8Gi`.
   */
  readonly memory?: string;
  /**
   * Guests that an HA affinity rule moves with this guest.
   *
   * Items: A guest that HA moves along.
   */
  readonly companions?: {
    /**
     * The guest's VMID.
     */
    readonly vmid: number;
    /**
     * The guest's type.
     */
    readonly type: 'qemu' | 'lxc';
    /**
     * The guest's name, cut to 20 characters.
     */
    readonly name: string;
  }[];
  /**
   * Succeeded: the guest is on the target. Failed: the task failed or left the guest down. Refused: Proxmox rejected the request. NotStarted: no task appeared, or a lost quorum ended it before it locked the guest. Superseded: another client migrated the guest. Unknown: the outcome cannot be determined.
   */
  readonly outcome: 'Succeeded' | 'Failed' | 'Refused' | 'NotStarted' | 'Superseded' | 'Unknown';
  /**
   * Details of the outcome, cut to 160 characters.
   */
  readonly message?: string;
  /**
   * The Proxmox task, once known. For an HA guest, it is the request to HA.
   */
  readonly upid?: string;
  /**
   * When the task started, by Proxmox's clock.
   */
  readonly startTime?: string;
  /**
   * When the operator saw that the migration had ended, by Proxmox's clock. After an outage, that is later than the task's end.
   */
  readonly endTime: string;
  /**
   * How long the guest was paused or stopped, such as `45ms`, if the task log says. With `companions`, the longest pause. A container has it only if its task ended without problems.
   */
  readonly downtime?: string;
}
/**
 * A finished reboot.
 */
export interface PastReboot {
  /**
   * The node's name.
   */
  readonly node: string;
  /**
   * The name of the NodeMaintenance. It may have been deleted since.
   */
  readonly maintenance: string;
  /**
   * Failed means that the node did not become usable. If it recovers, it gets a second entry.
   */
  readonly outcome: 'Succeeded' | 'Failed';
  /**
   * When the reboot was requested, or when a failed node began to recover.
   */
  readonly startTime: string;
  /**
   * When the node was usable again, or had failed.
   */
  readonly endTime: string;
  /**
   * The kernel after a successful reboot.
   */
  readonly kernel?: string;
  /**
   * The newest installed kernel then. `reboot --only-if` does not reboot for it again.
   */
  readonly kernelInstalled?: string;
}
/**
 * A plan that is being executed.
 */
export interface ListedRun {
  /**
   * The policy or maintenance.
   */
  readonly owner: {
    /**
     * The object's kind.
     */
    readonly kind: 'BalancePolicy' | 'NodeMaintenance';
    /**
     * The object's name.
     */
    readonly name: string;
  };
  /**
   * The owner's UID.
   */
  readonly ownerUid: string;
  /**
   * When the first migration was about to start, by Proxmox's clock.
   */
  readonly startTime: string;
  /**
   * The migrations in flight, and the next ones of the plan.
   *
   * Items: A migration.
   */
  readonly moves: {
    /**
     * The guest's VMID.
     */
    readonly vmid: number;
    /**
     * The source node.
     */
    readonly source: string;
    /**
     * The target node.
     */
    readonly target: string;
  }[];
}
/**
 * A harmed guest.
 */
export interface HarmedGuest {
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The guest's type.
   */
  readonly type: 'qemu' | 'lxc';
  /**
   * The guest's name, cut to 32 characters.
   */
  readonly name: string;
  /**
   * The node on which the guest was last seen.
   */
  readonly node: string;
  /**
   * The migration's source node. Absent after a reboot.
   */
  readonly source?: string;
  /**
   * The migration's target node, or the node that has rebooted.
   */
  readonly target: string;
  /**
   * The migration's ID. Absent after a reboot.
   */
  readonly migration?: string;
  /**
   * Operator's bookkeeping. The guest's tasks count from this time on, by Proxmox's clock.
   */
  readonly startTime: string;
  /**
   * Operator's bookkeeping. Whether the VM's balloon driver has been seen to report.
   */
  readonly heartbeat?: boolean;
  /**
   * When the watch began, by Proxmox's clock.
   */
  readonly since: string;
  /**
   * What is wrong. Halted means that QEMU reports an error, and Locked that the guest runs. Restarted means that it was started again without a stop.
   */
  readonly state: 'Stopped' | 'Paused' | 'IoError' | 'Halted' | 'Frozen' | 'Locked' | 'Restarted' | 'HaError';
  /**
   * Whether the guest still has the lock `migrate`.
   */
  readonly locked?: boolean;
  /**
   * Why the guest's start failed, if its task says so.
   */
  readonly detail?: string;
  /**
   * Whether the target node went down with the guest, without a shutdown.
   */
  readonly nodeWentDown?: boolean;
  /**
   * Whether the target went down during the migration, before the guest arrived. The state Restarted then refers to that node, and not to the guest.
   */
  readonly lostTarget?: boolean;
  /**
   * Operator's bookkeeping. Whether the guest was stopped before its migration.
   */
  readonly wasStopped?: boolean;
  /**
   * How far a container that did not start on its target has got on its way back to its source. Blocked means that the source is offline, lacks room or is refused, and Forbidden that the credentials lack VM.PowerMgmt.
   */
  readonly retreat?: 'Due' | 'Blocked' | 'Forbidden' | 'Arrived' | 'Starting' | 'Ended';
  /**
   * Why Proxmox does not let the container go back to its source.
   */
  readonly refusal?: string;
  /**
   * The VMID of the guest that came to harm before this one. Set if that makes this guest count as harmed.
   */
  readonly follows?: number;
  /**
   * When the guest was listed, by Proxmox's clock.
   */
  readonly harmTime: string;
  /**
   * When a user accepted the harm, by Proxmox's clock.
   */
  readonly acceptedTime?: string;
}
/**
 * A guest that may have been harmed.
 */
export interface PossiblyHarmedGuest {
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The guest's type.
   */
  readonly type: 'qemu' | 'lxc';
  /**
   * The guest's name, cut to 32 characters.
   */
  readonly name: string;
  /**
   * The node on which the guest was last seen.
   */
  readonly node: string;
  /**
   * The migration's source node. Absent after a reboot.
   */
  readonly source?: string;
  /**
   * The migration's target node, or the node that has rebooted.
   */
  readonly target: string;
  /**
   * The migration's ID. Absent after a reboot.
   */
  readonly migration?: string;
  /**
   * Operator's bookkeeping. The guest's tasks count from this time on, by Proxmox's clock.
   */
  readonly startTime: string;
  /**
   * Operator's bookkeeping. Whether the VM's balloon driver has been seen to report.
   */
  readonly heartbeat?: boolean;
  /**
   * When the watch began, by Proxmox's clock.
   */
  readonly since: string;
  /**
   * What is wrong. Halted means that QEMU reports an error, and Locked that the guest runs. Restarted means that it was started again without a stop.
   */
  readonly state: 'Stopped' | 'Paused' | 'IoError' | 'Halted' | 'Frozen' | 'Locked' | 'Restarted' | 'HaError';
  /**
   * Whether the guest still has the lock `migrate`.
   */
  readonly locked?: boolean;
  /**
   * Why the guest's start failed, if its task says so.
   */
  readonly detail?: string;
  /**
   * When the guest was listed, by Proxmox's clock.
   */
  readonly harmTime: string;
}
/**
 * An incident.
 */
export interface Incident {
  /**
   * The node that had received the guest.
   */
  readonly node: string;
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The guest's type.
   */
  readonly type: 'qemu' | 'lxc';
  /**
   * When the guest was listed, by Proxmox's clock.
   */
  readonly time: string;
  /**
   * Whether the node went down with the guest, without a shutdown.
   */
  readonly nodeWentDown?: boolean;
  /**
   * Whether the node went down before the guest arrived.
   */
  readonly lostTarget?: boolean;
  /**
   * Whether the guest is a container that did not start there, and has not run there since.
   */
  readonly failedStart?: boolean;
  /**
   * Whether the credentials could not move that container back. The incident then counts until the node boots, or a user retries it or accepts the harm.
   */
  readonly stranded?: boolean;
  /**
   * When a user accepted a stranded container's harm. The node's day then counts from this time.
   */
  readonly acceptedTime?: string;
  /**
   * Whether a later guest of the other type has run there for ten minutes. The incident then counts only for guests of its own type.
   */
  readonly otherTypePassed?: boolean;
}
/**
 * A watched guest.
 */
export interface WatchedGuest {
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The guest's type.
   */
  readonly type: 'qemu' | 'lxc';
  /**
   * The guest's name, cut to 32 characters.
   */
  readonly name: string;
  /**
   * The node on which the guest was last seen.
   */
  readonly node: string;
  /**
   * The migration's source node. Absent after a reboot.
   */
  readonly source?: string;
  /**
   * The migration's target node, or the node that has rebooted.
   */
  readonly target: string;
  /**
   * The migration's ID. Absent after a reboot.
   */
  readonly migration?: string;
  /**
   * The guest's tasks count from this time on, by Proxmox's clock.
   */
  readonly startTime: string;
  /**
   * Whether the VM's balloon driver has been seen to report.
   */
  readonly heartbeat?: boolean;
  /**
   * When the watch began, by Proxmox's clock.
   */
  readonly since: string;
  /**
   * Whether the guest has run for 90 seconds since.
   */
  readonly proven?: boolean;
  /**
   * Whether a policy or `cslb balance` has migrated the guest, and not a maintenance.
   */
  readonly balancing?: boolean;
  /**
   * Whether the guest was stopped before its failed migration. Only its target is checked.
   */
  readonly wasStopped?: boolean;
  /**
   * Whether the guest has been seen running after its migration.
   */
  readonly hasRun?: boolean;
  /**
   * Whether the guest has been started, reset or moved since it arrived. It then proves nothing about its node.
   */
  readonly disturbed?: boolean;
  /**
   * Set for a container whose migration failed. Allowed means that it is started on its source if it stays down, and Requested that this has been done.
   */
  readonly restart?: 'Allowed' | 'Requested';
}
