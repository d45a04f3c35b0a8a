// Generated from crds/ by `npm run generate`. Do not edit.
import type { Condition } from './condition.ts';
import type { CooldownEntry, FailingTarget, HistoryEntry, MigrationEntry, MigrationWindow } from './balance-policy.ts';

/**
 * A NodeMaintenance drains and reboots the nodes of a Proxmox VE cluster one at a time, or drains one node and keeps it empty until you ask for its guests to return.
 */
export interface NodeMaintenance {
  /**
   * The version of this schema, `pve-cslb.io/v1alpha1`.
   */
  readonly apiVersion: 'pve-cslb.io/v1alpha1';
  /**
   * The kind of this object, `NodeMaintenance`.
   */
  readonly kind: 'NodeMaintenance';
  readonly spec: NodeMaintenanceSpec;
  readonly status?: NodeMaintenanceStatus;
}
/**
 * Which nodes to drain or reboot, and when.
 */
export interface NodeMaintenanceSpec {
  /**
   * The PveCluster that the nodes belong to, in the same namespace. Immutable.
   */
  readonly clusterRef: {
    /**
     * The name of the PveCluster.
     */
    readonly name: string;
  };
  /**
   * Node names or patterns; `*` matches all. Removing a node does not interrupt its reboot.
   *
   * Items: A node name or pattern.
   */
  readonly nodes: readonly string[];
  /**
   * Reboot drains and reboots each node. Drain keeps one node empty until this object is deleted. Return ends that drain, and moves its guests back. It can change from Drain to Return and back, but not to or from Reboot.
   */
  readonly action: 'Reboot' | 'Drain' | 'Return';
  /**
   * Which nodes reboot. KernelOutdated (the default): nodes with a newer kernel installed. BootedBefore: nodes that last booted before `bootedBefore`. EachWindow: every node once per window. Always: every node once, and again if this object is recreated without its status.
   */
  readonly onlyIf?: 'KernelOutdated' | 'Always' | 'EachWindow' | 'BootedBefore';
  /**
   * The cutoff for `onlyIf: BootedBefore`. A future time takes effect once it has passed.
   */
  readonly bootedBefore?: string;
  /**
   * Nodes with a longer uptime reboot regardless of `onlyIf`. From 1d to 3650d. Defaults to no limit.
   */
  readonly maxUptime?: string;
  /**
   * How to handle guests without HA that are bound to their node. Wait (the default) blocks the reboot. With Shutdown, the reboot stops them and the operator starts them again.
   */
  readonly guestsThatCannotMove?: 'Wait' | 'Shutdown';
  /**
   * The same for guests that Proxmox HA manages. Shutdown needs the HA shutdown policy `conditional` or `freeze`, with which HA starts them again on their node. Defaults to `Wait`.
   */
  readonly haGuestsThatCannotMove?: 'Wait' | 'Shutdown';
  /**
   * The VMIDs of guests that may go down with their node if they cannot leave it, even if only because the other nodes lack room. A VM that could migrate goes down only if it is named here. An HA guest also needs the HA shutdown policy `conditional` or `freeze`.
   *
   * Items: A VMID.
   */
  readonly guestsThatMayShutDown?: readonly number[];
  /**
   * A running container goes down with its node instead of moving, if copying its local disks would take longer than this and `guestsThatCannotMove` or `haGuestsThatCannotMove` allows the shutdown. The estimate assumes 100 MiB/s, or a lower `migration.bandwidthLimit` or datacenter `bwlimit`. Both copies count, except with `afterwards: Stay`. By default, there is no limit.
   */
  readonly maxContainerCopyTime?: string;
  /**
   * Overrides fields of the policy's `migration`, for this maintenance's migrations only.
   */
  readonly migration?: {
    /**
     * As in a BalancePolicy.
     */
    readonly concurrency?: {
      /**
       * The limit for the cluster.
       */
      readonly total?: number;
      /**
       * The limit for each node, as source or target.
       */
      readonly perNode?: number;
    };
    /**
     * As in a BalancePolicy.
     */
    readonly containers?: 'Never' | 'Restart';
    /**
     * As in a BalancePolicy.
     */
    readonly localDisks?: boolean;
    /**
     * As in a BalancePolicy.
     */
    readonly replicatedDisks?: boolean;
    /**
     * As in a BalancePolicy.
     *
     * Items: A kind of tie.
     */
    readonly ignoreTies?: readonly (
      | 'BackupJob'
      | 'Snippet'
      | 'LocalNetwork'
      | 'HostResource'
      | 'OlderRelease'
      | 'CpuVendor'
      | 'OtherTool'
      | 'NodeBoundTool'
    )[];
    /**
     * As in a BalancePolicy.
     */
    readonly bandwidthLimit?: string;
    /**
     * As in a BalancePolicy.
     */
    readonly timeout?: string;
  };
  /**
   * How to handle stopped guests that the reboot would start. Start (the default) names them in `status.nodes` and continues. Wait blocks the reboot until `onboot` is cleared.
   */
  readonly stoppedGuestsWithOnboot?: 'Start' | 'Wait';
  /**
   * How to handle a guest whose Cluster API Machine the operator cannot reach, so that a MachineHealthCheck may delete the VM while it is down. Wait (the default) blocks the reboot. Shutdown accepts the risk.
   */
  readonly unreachableMachines?: 'Wait' | 'Shutdown';
  /**
   * None states that the cluster has no QDevice. Set it if reboots wait because the nodes' system reports time out. A QDevice that the operator can detect still counts.
   */
  readonly qdevice?: 'None';
  /**
   * Return (the default) moves every guest back, so a container restarts twice and a local disk is copied twice. Stay moves back only tied guests and control-plane VMs. Guests return before the next node starts, if rules and capacity allow.
   */
  readonly afterwards?: 'Stay' | 'Return';
  /**
   * Where each node waits for a step of your own, until the `pve-cslb.io/pass-gate` annotation names `status.gate.id`. BeforeReboot: once it is drained and may reboot. AfterReboot: once it is back, before guests return and the next node starts.
   *
   * Items: A gate.
   */
  readonly gates?: readonly ('BeforeReboot' | 'AfterReboot')[];
  /**
   * Names or patterns of nodes that may be offline or in maintenance mode while others reboot. Quorum must still hold. These nodes get their turn when they return.
   *
   * Items: A node name or pattern.
   */
  readonly nodesThatMayBeOff?: readonly string[];
  /**
   * Names or patterns of nodes that may be worse after their reboot than before. The maintenance goes on although such a node lacks a storage, a network or a Ceph daemon, resets itself, or fails to start guests.
   *
   * Items: A node name or pattern.
   */
  readonly nodesThatMayBeDegraded?: readonly string[];
  /**
   * Names or patterns of storages that may go down with the node that serves them. Guests that use such a storage hang or fail during that node's reboot.
   *
   * Items: A storage name or pattern.
   */
  readonly storagesThatMayBeOff?: readonly string[];
  /**
   * Ceph health checks that do not block reboots, such as `SLOW_OPS`. Missing replicas always block them.
   *
   * Items: The name of a health check.
   */
  readonly ignoredCephWarnings?: readonly string[];
  /**
   * When nodes may be drained and rebooted. Defaults to any time. When a window closes, work in flight finishes and a half-drained node is released. A reboot's tied guests and VMs still return.
   */
  readonly windows: readonly MigrationWindow[];
  /**
   * The timeouts per node. A node that exceeds one fails, which blocks the others.
   */
  readonly timeouts: {
    /**
     * The drain timeout, from 10m to 168h. Time outside windows does not count. Defaults to `2h`.
     */
    readonly drain: string;
    /**
     * The time from the reboot until the node is usable, from 5m to 24h. The time in which HA evacuates the node does not count. Guests that were shut down get the same time again to start. Defaults to `20m`.
     */
    readonly reboot: string;
    /**
     * How long a node waits at each of `gates`, from 1m to 168h. Defaults to 2h.
     */
    readonly gate?: string;
  };
  /**
   * If true, no migration or reboot starts. Those in flight finish. Defaults to `false`.
   */
  readonly suspend: boolean;
}
/**
 * How far the maintenance has come. Read `conditions` first, then `progress`, `nodes` and `preview`. Fields that are described as the operator's bookkeeping may change in any version.
 */
export interface NodeMaintenanceStatus {
  /**
   * The generation that this status describes, or -1 before the first reconcile.
   */
  readonly observedGeneration?: number;
  /**
   * Set once the operator starts nothing more because of a stop or `spec.suspend`.
   */
  readonly suspension?: {
    /**
     * It is `Stop` for the annotation `pve-cslb.io/stopped`, which no sync undoes, and for an inherited stop. Otherwise it is `Spec`.
     */
    readonly cause: 'Stop' | 'Spec';
    /**
     * The time in the annotation, or else when the operator first saw the cause.
     */
    readonly since: string;
    /**
     * During a stop, when the operator first saw `spec.suspend`, if that is set too.
     */
    readonly specSince?: string;
    /**
     * The same for people, with the way to resume.
     */
    readonly message: string;
    /**
     * Set if `kubectl cslb suspend` has suspended the object: `suspend,stop` during a stop, and otherwise `suspend`.
     */
    readonly stoppedBy?: 'suspend' | 'suspend,stop';
    /**
     * The UID of the deleted object of the same name whose stop this object has inherited. The annotation `pve-cslb.io/resumed` ends that stop.
     */
    readonly inheritedFrom?: string;
  };
  /**
   * The last handled value of the `pve-cslb.io/requested-at` annotation, cut to 256 characters. The conditions are younger than that request.
   */
  readonly lastHandledReconcileAt?: string;
  /**
   * Operator's bookkeeping. The last handled value of the `pve-cslb.io/retry-nodes` annotation, cut to 256 characters.
   */
  readonly lastHandledRetry?: string;
  /**
   * The node in progress, or next in line once policies finish their migrations. While it is set, no policy migrates in the cluster.
   */
  readonly node?: string;
  /**
   * The node that is in progress, drained, stalled or awaited.
   */
  readonly currentNode?: string;
  /**
   * How many of the nodes are done, such as `2/5`. The last one counts once the maintenance is complete.
   */
  readonly progress?: string;
  /**
   * The conditions Ready, Reconciling, Stalled, Complete, GuestsDisplaced, AtGate and GuestsInterrupted.
   */
  readonly conditions?: readonly Condition[];
  /**
   * The nodes that are selected, in progress or failed, sorted by name.
   */
  readonly nodes?: readonly MaintainedNode[];
  readonly preview?: PreviewStatus;
  readonly gate?: GateStatus;
  /**
   * Operator's bookkeeping. Present from the start of a node's drain until the cluster's lock and all cordoned Kubernetes nodes are released.
   */
  readonly hold?: {
    /**
     * The node's name.
     */
    readonly node: string;
    /**
     * The ID in the lock's comment, by which a restored object recognizes its lock.
     */
    readonly lockId: string;
    /**
     * The Nodes of `kubernetesClusters` that the maintenance has yet to release.
     *
     * Items: A Kubernetes node.
     */
    readonly cordoned?: {
      /**
       * The cluster's name in `kubernetesClusters`.
       */
      readonly cluster: string;
      /**
       * The Node's name.
       */
      readonly name: string;
      /**
       * False if a user had already cordoned the Node.
       */
      readonly uncordon: boolean;
    }[];
  };
  /**
   * Operator's bookkeeping. The nodes on which guests were before the maintenance moved them.
   *
   * Items: A node and its guests.
   */
  readonly homes?: {
    /**
     * The node's name.
     */
    readonly node: string;
    /**
     * The VMIDs of the guests that belong there.
     *
     * Items: A VMID.
     */
    readonly guests: readonly number[];
  }[];
  /**
   * The VMIDs of guests that went down with a node that booted outside its turn, until they run again.
   *
   * Items: A VMID.
   */
  readonly interrupted?: readonly number[];
  /**
   * Operator's bookkeeping. The VMIDs of guests that return in this turn, even with `afterwards: Stay`.
   *
   * Items: A VMID.
   */
  readonly away?: readonly number[];
  /**
   * Guests that move despite a tie, until they are home.
   *
   * Items: A guest.
   */
  readonly displaced?: {
    /**
     * The guest's VMID.
     */
    readonly vmid: number;
    /**
     * The node that it is tied to.
     */
    readonly home: string;
    /**
     * The kinds of the broken ties.
     *
     * Items: A kind of tie.
     */
    readonly ties: readonly (
      | 'BackupJob'
      | 'Snippet'
      | 'LocalNetwork'
      | 'HostResource'
      | 'OlderRelease'
      | 'CpuVendor'
      | 'OtherTool'
      | 'NodeBoundTool'
    )[];
  }[];
  /**
   * Present while the maintenance waits until a known time, and is not stalled.
   */
  readonly wait?: {
    /**
     * The wait's reason. The wait applies only while the condition Ready has it.
     */
    readonly reason: string;
    /**
     * When the wait ends.
     */
    readonly until: string;
  };
  /**
   * Operator's bookkeeping. Where the guests of `history` and `homes` were when the cluster was last read.
   */
  readonly places?: {
    /**
     * The ID of the newest entry of `history` at that time.
     */
    readonly afterMigration: string;
    /**
     * The guests that still exist.
     *
     * Items: A guest.
     */
    readonly guests: {
      /**
       * The guest's VMID.
       */
      readonly vmid: number;
      /**
       * The guest's node.
       */
      readonly node: string;
    }[];
  };
  /**
   * Operator's bookkeeping. The home of the guests in `away`, as earlier versions stored it.
   */
  readonly awayFrom?: string;
  /**
   * Operator's bookkeeping. The `rebootTime` of the last node whose containers HA has restarted on other nodes.
   */
  readonly haRestartTime?: string;
  readonly turn?: TurnRecord;
  readonly reboot?: RebootIntent;
  /**
   * Operator's bookkeeping. The `status.identity` of the cluster that this status is about.
   */
  readonly identity?: string;
  /**
   * Operator's bookkeeping. A copy of the PveCluster's harmed guests. The operator lists them again if the PveCluster is deleted and created again.
   */
  readonly harmCopy?: string;
  /**
   * Operator's bookkeeping. The node that the maintenance has last found in HA's maintenance mode.
   */
  readonly nodeInHaMode?: string;
  /**
   * Operator's bookkeeping. When nodes last needed a reboot again, after all had been done.
   */
  readonly roundTime?: string;
  /**
   * When migrations were last planned.
   */
  readonly lastEvaluationTime?: string;
  /**
   * The migrations in flight.
   */
  readonly migrations?: readonly MigrationEntry[];
  /**
   * Finished migrations, newest first.
   */
  readonly history?: readonly HistoryEntry[];
  /**
   * Guests that do not move for balance because a migration did not converge, paused them for over a second, or may have harmed them. The newest are kept, and come first.
   *
   * Items: A guest that is hard to migrate.
   */
  readonly hardToMigrate?: {
    /**
     * The guest's VMID.
     */
    readonly vmid: number;
    /**
     * When the entry expires, 30 days after the migration.
     */
    readonly until: string;
  }[];
  /**
   * Guests in cooldown after a failed migration.
   */
  readonly cooldowns?: readonly CooldownEntry[];
  /**
   * Nodes to which migrations failed. A node receives no guests during a backoff. The `pve-cslb.io/retry-nodes` annotation clears the list.
   */
  readonly failingTargets?: readonly FailingTarget[];
}
/**
 * A node.
 */
export interface MaintainedNode {
  /**
   * The node's name.
   */
  readonly name: string;
  /**
   * The node's state. Settling means booted but not usable yet. Returning means that guests are moving back. Failed blocks other nodes until this one recovers.
   */
  readonly state: 'Waiting' | 'Draining' | 'Drained' | 'Rebooting' | 'Settling' | 'Returning' | 'Done' | 'Failed';
  /**
   * When the node entered this state, or passed a gate in it.
   */
  readonly since: string;
  /**
   * A machine-readable reason for waiting or failing. With Done, why a return is still to come.
   */
  readonly reason?: string;
  /**
   * An explanation of the reason, or a notice.
   */
  readonly message?: string;
  /**
   * How many guests still have to leave, or could not return with the action Return. Absent if none or unknown.
   */
  readonly guestsLeft?: number;
  /**
   * The first of these guests, sorted by VMID.
   */
  readonly guests?: readonly GuestLeft[];
  /**
   * When the drain started or resumed.
   */
  readonly drainTime?: string;
  /**
   * The time from which a return counts `timeouts.drain`, if that is later than `since`.
   */
  readonly returnTime?: string;
  /**
   * When the reboot was requested.
   */
  readonly rebootTime?: string;
  /**
   * When the node was usable again.
   */
  readonly doneTime?: string;
  /**
   * The longest time from the reboot's request to the start of a guest that it shut down, such as `6m10s`.
   */
  readonly downtime?: string;
  /**
   * The kernel before the reboot.
   */
  readonly kernelBefore?: string;
  /**
   * The kernel after the reboot.
   */
  readonly kernelAfter?: string;
  /**
   * The newest installed kernel at the reboot. The node does not reboot for it again.
   */
  readonly kernelInstalled?: string;
  /**
   * Operator's bookkeeping. From when on a reset or a failed migration counts as a new defect, by Proxmox's clock. Present from the node's boot until the maintenance is complete.
   */
  readonly watchTime?: string;
  /**
   * What has gone wrong on the node since its reboot. No other node starts until the `pve-cslb.io/retry-nodes` annotation clears it, or `spec.nodesThatMayBeDegraded` accepts it.
   */
  readonly defect?: {
    /**
     * Reset means that the node booted without shutting down. StartsFail means that a migrating guest did not start there, and MigrationsFail that several migrations to it failed. GuestHarmed means that a user has accepted a guest's harm there. These three also end once a guest starts on the node.
     */
    readonly kind: 'Reset' | 'StartsFail' | 'MigrationsFail' | 'GuestHarmed';
    /**
     * When the defect showed, by Proxmox's clock.
     */
    readonly time: string;
    /**
     * The guest that did not start.
     */
    readonly vmid?: number;
  };
  /**
   * True if the node booted in its turn before it had passed the gate BeforeReboot.
   */
  readonly missedGate?: boolean;
  /**
   * True if the node returned with fewer CPU flags, or with a loss that `spec.nodesThatMayBeDegraded` accepted. If that leaves a guest without a target, the maintenance does not shut the guest down, and asks for this node's repair.
   */
  readonly isDegraded?: boolean;
}
/**
 * A guest that has to move.
 */
export interface GuestLeft {
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The guest's name, cut to 32 characters.
   */
  readonly name: string;
  /**
   * Why the guest cannot move. Absent if it can.
   */
  readonly reason?: string;
}
/**
 * What the maintenance will do to the nodes that wait, even while it is suspended.
 */
export interface PreviewStatus {
  /**
   * The generation that was previewed.
   */
  readonly observedGeneration: number;
  /**
   * When the cluster was read.
   */
  readonly time: string;
  /**
   * The gates at which each node will wait.
   *
   * Items: A gate.
   */
  readonly gates?: readonly ('BeforeReboot' | 'AfterReboot')[];
  /**
   * The nodes, in the expected order.
   *
   * Items: A node.
   */
  readonly nodes: {
    /**
     * The node's name.
     */
    readonly name: string;
    /**
     * How many of its guests `guests` omits.
     */
    readonly omitted?: number;
  }[];
  /**
   * The guests of each node at its turn. Those with downtime are omitted last.
   */
  readonly guests: readonly PreviewedGuest[];
  /**
   * The nodes that receive guests at each node's turn, the fullest first.
   *
   * Items: A target.
   */
  readonly targets?: {
    /**
     * The node that the guests leave.
     */
    readonly node: string;
    /**
     * The target's name.
     */
    readonly name: string;
    /**
     * How full the target's memory gets, such as `85.0%`.
     */
    readonly memory: string;
  }[];
  /**
   * What keeps the maintenance from finishing.
   *
   * Items: A blocker.
   */
  readonly blockers: {
    /**
     * What removes it, such as `RestartContainers`. `Wait` and `ExtendWindow` need nobody.
     */
    readonly remedy: string;
    /**
     * The guests or nodes, and the cause.
     */
    readonly message: string;
    /**
     * The guests to add to `spec.guestsThatMayShutDown`, if that removes it.
     *
     * Items: A VMID.
     */
    readonly vmids?: readonly number[];
  }[];
  /**
   * The kinds of ties that the maintenance ignores, by its own list or by an inherited one.
   *
   * Items: A kind of tie.
   */
  readonly ignoredTies?: readonly (
    | 'BackupJob'
    | 'Snippet'
    | 'LocalNetwork'
    | 'HostResource'
    | 'OlderRelease'
    | 'CpuVendor'
    | 'OtherTool'
    | 'NodeBoundTool'
  )[];
  /**
   * The further kinds that `spec.migration.ignoreTies` has to list so that the blocked guests can migrate.
   *
   * Items: A kind of tie.
   */
  readonly blockingTies?: readonly (
    | 'BackupJob'
    | 'Snippet'
    | 'LocalNetwork'
    | 'HostResource'
    | 'OlderRelease'
    | 'CpuVendor'
    | 'OtherTool'
    | 'NodeBoundTool'
  )[];
  /**
   * The ways out that would work on this cluster, if guests that only HA can move are in the way.
   */
  readonly advice?: {
    /**
     * The `remedy` of the blockers that the advice is for.
     */
    readonly remedy: string;
    /**
     * The advice, with its commands.
     */
    readonly message: string;
  };
  /**
   * Ties that break, and other effects that block nothing.
   *
   * Items: A note.
   */
  readonly notes: {
    /**
     * The node.
     */
    readonly node: string;
    /**
     * The effect.
     */
    readonly message: string;
  }[];
}
/**
 * A guest.
 */
export interface PreviewedGuest {
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The guest's name, cut to 32 characters.
   */
  readonly name: string;
  /**
   * The node whose turn it is.
   */
  readonly node: string;
  /**
   * What happens to it. Offline is the move of a stopped guest.
   */
  readonly outcome: 'Live' | 'Offline' | 'Restart' | 'Shutdown' | 'Blocked';
  /**
   * Whether it takes a copy of disks, their replicas, or Proxmox HA.
   */
  readonly via?: 'Copy' | 'Replica' | 'HA';
  /**
   * The configured size of the local disks that its migration copies, as far as they have one.
   */
  readonly copiedBytes?: number;
  /**
   * Roughly how long that copy takes. A running container is down meanwhile. Absent if a disk has no size, or if the guest's replication fails or has never run.
   */
  readonly copySeconds?: number;
  /**
   * Why the guest is shut down, or why it moves from another node.
   */
  readonly reason?: string;
}
/**
 * The last of `spec.gates` that the node in progress has reached.
 */
export interface GateStatus {
  /**
   * Which gate it is.
   */
  readonly name: 'BeforeReboot' | 'AfterReboot';
  /**
   * The node's name.
   */
  readonly node: string;
  /**
   * The node's IP address in the cluster. Absent if Proxmox reports no valid one.
   */
  readonly address?: string;
  /**
   * The value for the `pve-cslb.io/pass-gate` or `pve-cslb.io/fail-gate` annotation. Each wait has a new one.
   */
  readonly id: string;
  /**
   * With Failed and TimedOut, the node has failed until a user retries it.
   */
  readonly state: 'Waiting' | 'Passed' | 'Failed' | 'TimedOut';
  /**
   * When the node reached the gate.
   */
  readonly since: string;
}
/**
 * Operator's bookkeeping. The node whose turn it is, as it was last seen, so that a boot is followed whoever causes it. While a reboot is followed, `reboot` takes its place.
 */
export interface TurnRecord {
  /**
   * The node's name.
   */
  readonly node: string;
  /**
   * When `guests` was recorded, by Proxmox's clock.
   */
  readonly time: string;
  /**
   * True once the node has booted in this turn.
   */
  readonly hasBooted?: boolean;
  /**
   * The kernel that ran when the turn began.
   */
  readonly kernel?: string;
  /**
   * The storages that must be active again after a boot.
   *
   * Items: The name of a storage.
   */
  readonly storages: readonly string[];
  /**
   * The physical network interfaces that must exist again after a boot.
   *
   * Items: The name of a network interface.
   */
  readonly interfaces?: readonly string[];
  /**
   * The bridges that must be active again after a boot.
   *
   * Items: The name of a bridge.
   */
  readonly bridges?: readonly string[];
  /**
   * The SDN zones that must be available again after a boot.
   *
   * Items: The name of a zone.
   */
  readonly zones?: readonly string[];
  /**
   * The node's CPU flags before a boot, separated by spaces.
   */
  readonly cpuFlags?: string;
  /**
   * The VMs whose balloon drivers reported, and must report again after a boot.
   *
   * Items: The VMID of a VM.
   */
  readonly heartbeats?: readonly number[];
  /**
   * The Ceph daemons that must run again after a boot.
   *
   * Items: The name of a daemon, such as `osd.3`.
   */
  readonly cephDaemons?: readonly string[];
  /**
   * The VMIDs of the guests that run on the node.
   *
   * Items: The VMID of a guest.
   */
  readonly guests?: readonly number[];
}
/**
 * Operator's bookkeeping. The current reboot, until the node is usable again.
 */
export interface RebootIntent {
  /**
   * The node's name.
   */
  readonly node: string;
  /**
   * The PveCluster's `status.identity`.
   */
  readonly identity: string;
  /**
   * When the reboot was requested, or when somebody else's reboot began, by Proxmox's clock.
   */
  readonly intentTime: string;
  /**
   * When a migration off the node last made progress, by Proxmox's clock. It is set only if the reboot is slow, and `spec.timeouts.reboot` then counts from it.
   */
  readonly evacuationTime?: string;
  /**
   * The number of requests. A request is repeated only if Proxmox certainly did not receive it.
   */
  readonly requests: number;
  /**
   * The storages that must be active again after a boot.
   *
   * Items: The name of a storage.
   */
  readonly storages: readonly string[];
  /**
   * The physical network interfaces that must exist again after a boot.
   *
   * Items: The name of a network interface.
   */
  readonly interfaces?: readonly string[];
  /**
   * The bridges that must be active again after a boot.
   *
   * Items: The name of a bridge.
   */
  readonly bridges?: readonly string[];
  /**
   * The SDN zones that must be available again after a boot.
   *
   * Items: The name of a zone.
   */
  readonly zones?: readonly string[];
  /**
   * The node's CPU flags before a boot, separated by spaces.
   */
  readonly cpuFlags?: string;
  /**
   * The VMs whose balloon drivers reported, and must report again after a boot.
   *
   * Items: The VMID of a VM.
   */
  readonly heartbeats?: readonly number[];
  /**
   * The Ceph daemons that must run again after a boot.
   *
   * Items: The name of a daemon, such as `osd.3`.
   */
  readonly cephDaemons?: readonly string[];
  /**
   * The VMIDs of guests that the reboot shuts down. The operator starts them afterwards, unless a user has stopped them.
   *
   * Items: The VMID of a guest.
   */
  readonly guests?: readonly number[];
  /**
   * Those of `guests` that have been seen to run again.
   *
   * Items: The VMID of a guest.
   */
  readonly running?: readonly number[];
  /**
   * When their start was last requested, by Proxmox's clock.
   */
  readonly startTime?: string;
}
