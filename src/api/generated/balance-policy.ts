// Generated from crds/ by `npm run generate`. Do not edit.
import type { Condition } from './condition.ts';

/**
 * Pending: not confirmed yet. Running: the task is running. Queued: HA has the request. Overdue: `migration.timeout` has passed.
 */
export type MigrationState = 'Pending' | 'Running' | 'Queued' | 'Overdue';
/**
 * Succeeded: the guest is on the target. Failed: the task failed or left the guest down. Refused: Proxmox rejected the request. NotStarted: no task appeared, or a lost quorum ended it before it locked the guest. Superseded: another client migrated the guest. Unknown: the outcome cannot be determined.
 */
export type MigrationOutcome = 'Succeeded' | 'Failed' | 'Refused' | 'NotStarted' | 'Superseded' | 'Unknown';

/**
 * A BalancePolicy specifies how to balance one Proxmox VE cluster: how uneven the load may be, which guests may migrate, and when.
 */
export interface BalancePolicy {
  /**
   * The version of this schema, `pve-cslb.io/v1alpha1`.
   */
  readonly apiVersion: 'pve-cslb.io/v1alpha1';
  /**
   * The kind of this object, `BalancePolicy`.
   */
  readonly kind: 'BalancePolicy';
  readonly spec: BalancePolicySpec;
  readonly status?: BalancePolicyStatus;
}
/**
 * How to balance the cluster.
 */
export interface BalancePolicySpec {
  /**
   * The PveCluster to balance, in the same namespace. Immutable.
   */
  readonly clusterRef: {
    /**
     * The name of the PveCluster.
     */
    readonly name: string;
  };
  /**
   * DryRun only shows plans. Approve executes a plan once the `pve-cslb.io/approve` annotation has its ID. Automatic executes every plan. Defaults to `DryRun`.
   */
  readonly mode: 'Automatic' | 'Approve' | 'DryRun';
  /**
   * If true, the policy still plans but starts no migration. Migrations in flight finish. Defaults to `false`.
   */
  readonly suspend: boolean;
  /**
   * The time between evaluations, from 10s to 168h, with up to 10% jitter. Defaults to `5m`.
   */
  readonly interval: string;
  /**
   * Cslb is the default. It gives each node a load score, and moves single guests from busy nodes to quiet ones, as pve-cslb does. It also relieves a node above 90%, if necessary by exchanging guests. Choose Optimize to repair the rules in `placement`, to drain nodes, or to even out CPU and memory separately.
   */
  readonly strategy: 'Cslb' | 'Optimize';
  /**
   * The accepted imbalance, from 0% to 100%. For Cslb, the imbalance is the standard deviation of the nodes' load scores divided by their mean. For Optimize, it is the difference in usage between the fullest and the emptiest node. Defaults to `20%`.
   */
  readonly tolerance: string;
  /**
   * The thresholds above which guests leave a node. Optimize applies them even in a balanced cluster, ignores resources with weight 0, and with a tolerance of 100% applies only those that are set. Cslb accepts only `memory`, and in a balanced cluster relieves only a node above 90%.
   */
  readonly relieveAbove?: {
    /**
     * The memory usage threshold, from 0% to 100% (off). Defaults to 92%, which a node may exceed halfway through an exchange of Optimize. By default, Cslb fills a target only to 90% for balance. A value that you set replaces both figures. It is a hard limit for Optimize, whereas Cslb may exceed it if the source stays even fuller. It also limits how far a maintenance fills a node.
     */
    readonly memory?: string;
    /**
     * The CPU usage threshold, from 0% to 100% (off). Defaults to 95%. If this and `load.window` are unset, a node above 85% is also relieved if a migration pays off.
     */
    readonly cpu?: string;
    /**
     * The threshold for memory pressure (PSI), averaged over `load.window`, from 0% to 100% (off, the default). Requires Proxmox VE 9.
     */
    readonly memoryPressure?: string;
    /**
     * Like `memoryPressure`, for CPU. Off by default.
     */
    readonly cpuPressure?: string;
  };
  /**
   * Optimize does not balance while every node's CPU and memory usage is below this value, from 0% (the default) to 100%. A resource with a weight of 0 does not count. Rules and drains still apply.
   */
  readonly ignoreBelow?: string;
  /**
   * The relative importance of the resources. Defaults to {cpu: 40, memory: 60}. Cslb combines CPU and memory into one load, in their ratio. Optimize ignores a resource with weight 0, and otherwise holds both to the same tolerance. For Optimize, the ratio only nudges the search for a plan.
   */
  readonly weights?: {
    /**
     * The CPU weight.
     */
    readonly cpu: number;
    /**
     * The memory weight.
     */
    readonly memory: number;
  };
  /**
   * How load is measured.
   */
  readonly load?: {
    /**
     * The period over which Optimize averages load, CPU bursts included, from 0s (current load) to 1h. If unset, Optimize averages over 15m, and a CPU burst can move guests once it has lasted for about five minutes.
     */
    readonly window?: string;
    /**
     * The size of each node's ZFS cache (ARC), which counts as free memory, as a quantity from 1Mi to 9999Gi. Use the largest c_max in the nodes' /proc/spl/kstat/zfs/arcstats, with Ceph the smallest size there, or 1Mi without ZFS. Ignored on Proxmox VE 9, which reports the size.
     */
    readonly zfsCache?: string;
    /**
     * The relative CPU speeds of nodes, for Optimize. The first matching entry applies.
     *
     * Items: The speed of some nodes.
     */
    readonly cpuSpeeds?: {
      /**
       * Node names or patterns.
       *
       * Items: A node name or pattern.
       */
      readonly nodes: readonly string[];
      /**
       * The speed of one CPU, from 10% to 1000%. Other nodes have 100%.
       */
      readonly speed: string;
    }[];
  };
  readonly exclusions: PolicyExclusions;
  /**
   * The maximum number of migrations per run. Defaults to `5`.
   */
  readonly maxMigrations: number;
  /**
   * The maximum number of migrations for balance and optional relief in any 24 hours. Unlimited by default. Migrations for rules, drains and nodes above `relieveAbove` (with `Cslb`: also overloaded nodes) are exempt.
   */
  readonly maxMigrationsPerDay?: number;
  readonly migration: MigrationSettings;
  /**
   * How long a plan waits for approval before it is replaced, from 1m to 168h. Defaults to `24h`.
   */
  readonly approvalTimeout: string;
  readonly stabilization: Stabilization;
  /**
   * Where guests may run. Both strategies respect these constraints. Only Optimize repairs broken rules and drains nodes.
   */
  readonly placement: {
    /**
     * Failure domains, such as rooms or racks, for rules with `across: Domains`. Those rules send no guest to a node without a domain.
     *
     * Items: A domain.
     */
    readonly domains?: {
      /**
       * The domain's name.
       */
      readonly name: string;
      /**
       * Node names or patterns.
       *
       * Items: A node name or pattern.
       */
      readonly nodes: readonly string[];
    }[];
    /**
     * The placement rules.
     *
     * Items: A rule.
     */
    readonly rules: {
      /**
       * The rule's name.
       */
      readonly name: string;
      /**
       * Affinity keeps the guests on one node, AntiAffinity on different nodes, Spread evenly distributed, and Pin on `nodes`.
       */
      readonly type: 'Affinity' | 'AntiAffinity' | 'Spread' | 'Pin';
      /**
       * Selects the guests that match any of these fields, except templates.
       */
      readonly guests?: {
        /**
         * VMIDs.
         *
         * Items: A VMID.
         */
        readonly vmids?: readonly number[];
        /**
         * Guest names or patterns, case-insensitive.
         *
         * Items: A guest name or pattern.
         */
        readonly names?: readonly string[];
        /**
         * Tags or patterns.
         *
         * Items: A tag or pattern.
         */
        readonly tags?: readonly string[];
        /**
         * Resource pools or patterns.
         *
         * Items: A pool or pattern.
         */
        readonly pools?: readonly string[];
      };
      /**
       * A tag pattern, such as `app-*`. Each of up to 64 matching tags gets its own rule.
       */
      readonly perTag?: string;
      /**
       * Whether guests are counted per node (the default) or per domain.
       */
      readonly across?: 'Nodes' | 'Domains';
      /**
       * The maximum difference in guest count between two nodes or domains. Defaults to 1.
       */
      readonly maxSkew?: number;
      /**
       * The nodes that a Pin allows, as names or patterns.
       *
       * Items: A node name or pattern.
       */
      readonly nodes?: readonly string[];
      /**
       * Required (the default) rules are never broken. Optimize follows Preferred rules if the tolerance can still be met.
       */
      readonly enforcement?: 'Required' | 'Preferred';
    }[];
    /**
     * Whether ProxLB's `plb_*` tags act as exclusions and required rules. If unset, `Ready` warns about such tags.
     */
    readonly proxlbTags?: boolean;
    /**
     * Nodes to drain, as names or patterns. All guests leave, including stopped ones.
     *
     * Items: A node name or pattern.
     */
    readonly drainNodes: readonly string[];
    /**
     * Apart spreads the control-plane nodes of each Kubernetes cluster, and the workers of each MachineDeployment, like a preferred Spread rule. It uses `domains` if set. Explicit rules take precedence. Off by default.
     */
    readonly kubernetesNodes?: 'Apart';
    /**
     * Whether a drain may fill other nodes' memory above `relieveAbove`. Defaults to Allow for `drainNodes`, and to Never for a NodeMaintenance.
     */
    readonly overfill?: 'Allow' | 'Never';
    /**
     * Capacity that migrations leave free on each node.
     */
    readonly reserve: {
      /**
       * The reserved memory, from 0% to 90%. Defaults to `0%`.
       */
      readonly memory: string;
    };
    /**
     * Limits on the configured resources of a target's running guests, relative to its size. Only a drain, the repair of a required rule, and the relief of a node above `relieveAbove` may exceed them, if no other target fits.
     */
    readonly overcommit: {
      /**
       * The memory limit, from 10% to 1000%, or Unlimited. If a node already exceeds it, that node's ratio is the limit. If the load then stays uneven, guests that have run for a day count with their actual usage. Up to 100%, a node's memory is also committed to the host and to guests that have stopped within a week. At exactly 100%, a container always counts with its highest usage of the week, and the return after a reboot ignores the limit. Defaults to `100%`.
       */
      readonly memory: string;
      /**
       * The vCPU limit, from 10% to 10000%. Unlimited by default.
       */
      readonly cpu?: string;
    };
    /**
     * How many simultaneous node failures the cluster should survive (1 for N+1). Enables the SurvivesNodeLoss condition. Balancing preserves this capacity. Off by default.
     */
    readonly failures?: number;
  };
  /**
   * When migrations may start. Defaults to any time. When a window closes, migrations in flight finish and the rest are dropped.
   */
  readonly windows: readonly MigrationWindow[];
  /**
   * How many migrations `status.history` keeps. Defaults to `50`.
   */
  readonly historyLimit: number;
}
/**
 * Nodes and guests that the policy leaves alone. In patterns, `*` matches any characters, including `/`, and `?` matches one.
 */
export interface PolicyExclusions {
  /**
   * Node names or patterns. No guest migrates from or to these nodes, and their load is ignored.
   *
   * Items: A node name or pattern.
   */
  readonly nodes: readonly string[];
  /**
   * VMIDs.
   *
   * Items: A VMID.
   */
  readonly vmids: readonly number[];
  /**
   * Guest names or patterns, case-insensitive.
   *
   * Items: A guest name or pattern.
   */
  readonly names?: readonly string[];
  /**
   * Guest types: qemu (VMs) or lxc (containers).
   *
   * Items: A guest type.
   */
  readonly types: readonly ('qemu' | 'lxc')[];
  /**
   * Tags or patterns. The cluster's `tag-style` decides whether case matters.
   *
   * Items: A tag or pattern.
   */
  readonly tags: readonly string[];
  /**
   * Resource pools or patterns.
   *
   * Items: A pool or pattern.
   */
  readonly pools: readonly string[];
  /**
   * Whether the guests that these lists exclude also stay when their node is emptied. With Migrate, they are treated like guests with the tag `pve-cslb-stay`. Excluded nodes and other policies' exclusions hold either way. Defaults to Stay.
   */
  readonly duringMaintenance?: 'Stay' | 'Migrate';
}
/**
 * How guests are migrated.
 */
export interface MigrationSettings {
  /**
   * Limits on concurrent migrations, including those that users or HA started. An HA affinity group that exceeds a limit migrates when nothing else does.
   */
  readonly concurrency: {
    /**
     * The limit for the cluster. Defaults to `2`.
     */
    readonly total: number;
    /**
     * The limit for each node, as source or target. Defaults to `1`.
     */
    readonly perNode: number;
  };
  /**
   * Never leaves running containers in place. Restart stops, migrates and starts them, because Proxmox cannot migrate them live. Defaults to `Never`.
   */
  readonly containers: 'Never' | 'Restart';
  /**
   * Whether guests with local disks migrate. Proxmox copies the disks to the target's storage of the same name, which can take hours. Defaults to `false`.
   */
  readonly localDisks: boolean;
  /**
   * Whether guests migrate to nodes that have replicas of all their local disks, even without `localDisks`. Defaults to `false`.
   */
  readonly replicatedDisks?: boolean;
  /**
   * Node ties to ignore. BackupJob: no job backs the guest up on the target. Snippet: the target may lack its `hookscript` or `cicustom` file. LocalNetwork: it uses a portless bridge, a simple zone or an unseen VNet. HostResource: it uses other host files or settings. OlderRelease: the target runs an older major release of Proxmox VE. CpuVendor: a running VM would move to a CPU of another vendor. OtherTool: it is a VM of Terraform or a similar tool, which must first be told to accept any node. NodeBoundTool: its tool looks for it only on its node.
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
   * The bytes per second for each migration, as a quantity from 1Mi to 9999Gi. Proxmox's own limits still apply. HA ignores this limit. Defaults to no limit.
   */
  readonly bandwidthLimit?: string;
  /**
   * The time after which a migration is overdue, from 1m to 168h. An overdue migration is not aborted, but blocks new ones. Defaults to `2h`.
   */
  readonly timeout: string;
}
/**
 * Settings that prevent needless migrations.
 */
export interface Stabilization {
  /**
   * How long the imbalance must exceed the tolerance before guests migrate, from 0s to 168h. Defaults to `0s`.
   */
  readonly window: string;
  /**
   * How long a guest stays in place after a migration, from 0s to 720h. Failures extend the cooldown. After its start, a guest does not move for balance for as long. Defaults to `1h`.
   */
  readonly guestCooldown: string;
  /**
   * The percentage points by which a plan must lower the imbalance, from 0% to 100%. Rules and drains are exempt. Cslb also accepts a move that lowers its two nodes' load score by this percentage. Optimize counts only the resource that it evens out, and may let the spread of the other grow up to the tolerance. With 0%, Cslb behaves like pve-cslb. To accept small gains, use 0.1%. Defaults to `1%`.
   */
  readonly minimumGain: string;
}
/**
 * A recurring period.
 */
export interface MigrationWindow {
  /**
   * When the window opens, as a five-field cron schedule such as `0 22 * * 1-5`.
   */
  readonly schedule: string;
  /**
   * How long the window stays open, from 1m to 168h.
   */
  readonly duration: string;
  /**
   * The schedule's time zone, such as `Europe/Berlin`. Defaults to UTC.
   */
  readonly timeZone?: string;
}
/**
 * What the policy has found and done. Read `conditions` first, then `imbalance`, `plan` and `history`. Fields that are described as the operator's bookkeeping may change in any version.
 */
export interface BalancePolicyStatus {
  /**
   * The generation that this status describes, or -1 before the first reconcile.
   */
  readonly observedGeneration?: number;
  /**
   * The last handled value of the `pve-cslb.io/requested-at` annotation, cut to 256 characters.
   */
  readonly lastHandledReconcileAt?: string;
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
   * Operator's bookkeeping. The last handled value of the `pve-cslb.io/retry-nodes` annotation, cut to 256 characters.
   */
  readonly lastHandledRetry?: string;
  /**
   * Operator's bookkeeping. The ID of the plan whose approval an evaluation has accepted.
   */
  readonly acceptedApproval?: string;
  /**
   * Operator's bookkeeping. The ID of the last approved plan that was started.
   */
  readonly lastHandledApproval?: string;
  /**
   * Operator's bookkeeping. Identifies the specs of the last `ExclusionNotShared` Event.
   */
  readonly exclusionWarningDigest?: string;
  /**
   * Operator's bookkeeping. The `status.identity` of the cluster that this status is about.
   */
  readonly identity?: string;
  /**
   * Operator's bookkeeping. A copy of the PveCluster's harmed guests. The operator lists them again if the PveCluster is deleted and created again.
   */
  readonly harmCopy?: string;
  /**
   * When the cluster was last evaluated, or the status refreshed.
   */
  readonly lastEvaluationTime?: string;
  /**
   * When the next evaluation is due. It waits for running migrations. Absent after an error, such as a PveCluster that is not ready.
   */
  readonly nextEvaluationTime?: string;
  /**
   * What the policy is doing: Idle, Migrating, or Settling (waiting for fresh statistics). Other values say what blocks it, as the Ready condition explains. Absent if the evaluation failed, unless that has stalled the policy.
   */
  readonly activity?: string;
  /**
   * The last evaluation. Absent if it failed.
   */
  readonly evaluation?: {
    /**
     * Imbalanced means that migrations can help, Exhausted that none can, and Undecided that too little is known, or that a maintenance works on a node.
     */
    readonly result: 'Balanced' | 'Imbalanced' | 'Exhausted' | 'Undecided';
    /**
     * Since when the cluster has not been balanced. A CPU spread that Optimize accepts counts as balanced.
     */
    readonly imbalancedSince?: string;
    /**
     * The parts of `spec.placement` that cannot be met.
     */
    readonly ruleConflict?: string;
    /**
     * The required rules and drains that are not met. Only Cslb lists them.
     */
    readonly violations?: string;
    /**
     * A warning about the exclusions that match nothing.
     */
    readonly unmatchedExclusions?: string;
    /**
     * The other warnings in the message of `Ready`.
     *
     * Items: A warning.
     */
    readonly warnings?: readonly string[];
    /**
     * What an exhausted plan's remedy allows (Restart, LocalDisks, Replicas). Empty for another remedy.
     *
     * Items: A permission.
     */
    readonly helpfulPermissions?: readonly string[];
    /**
     * Set if Cslb lets the cluster down where Optimize would not.
     */
    readonly strategyFault?: {
      /**
       * Whether Cslb finds no migration, overlooks uneven memory, or moves guests back and forth.
       */
      readonly kind: 'Stuck' | 'Lopsided' | 'MovesBack';
      /**
       * The finding, and what Optimize would do.
       */
      readonly message: string;
    };
    /**
     * The message of `Ready` without its command and without what the other fields here report. Absent if nothing had to be left out.
     */
    readonly summary?: string;
    /**
     * What `Ready` adds to a waiting plan's mode and imbalance. Empty if nothing.
     */
    readonly remarks?: string;
    /**
     * Why `drainNodes` are not empty yet, if known.
     */
    readonly notDrained?: string;
  };
  /**
   * Operator's bookkeeping. Hourly counts for `maxMigrationsPerDay`, newest first.
   *
   * Items: The migrations of one hour.
   */
  readonly dailyMigrations?: {
    /**
     * The time of the hour's last request. The entry expires 24 hours later.
     */
    readonly time: string;
    /**
     * The number of requests.
     */
    readonly count: number;
  }[];
  /**
   * Operator's bookkeeping. Hourly counts of the migrations that were exempt from `maxMigrationsPerDay`, newest first.
   *
   * Items: The exempt migrations of one hour.
   */
  readonly exemptMigrations?: {
    /**
     * The time of the hour's last request. The entry expires 24 hours later.
     */
    readonly time: string;
    /**
     * The number of requests.
     */
    readonly count: number;
  }[];
  /**
   * Operator's bookkeeping. The resources to which `balancingSince` applies. If this is absent, it applies to both.
   *
   * Items: A resource whose spread has exceeded the tolerance.
   */
  readonly balancingResources?: readonly ('cpu' | 'memory')[];
  /**
   * Operator's bookkeeping. Since when Optimize has been working towards half the tolerance in Automatic mode.
   */
  readonly balancingSince?: string;
  /**
   * The conditions Ready, Reconciling, Stalled, Balanced, DataComplete, Drained (with `drainNodes`), SurvivesNodeLoss (with `failures`) and GuestsDisplaced.
   */
  readonly conditions?: readonly Condition[];
  /**
   * How many running guests can move at all, whatever the load and the cooldowns.
   */
  readonly movability?: {
    /**
     * The number of running guests.
     */
    readonly guests: number;
    /**
     * How many were examined, and suit another node.
     */
    readonly movable: number;
    /**
     * The rest, the largest group first.
     */
    readonly others: readonly HeldGuests[];
  };
  readonly imbalance?: ImbalanceStatus;
  /**
   * The nodes at the last evaluation, sorted by name.
   */
  readonly nodes?: readonly NodeEntry[];
  /**
   * Operator's bookkeeping. Samples of about two days, oldest first: the lowest, mean and highest node load in percent, and `totals.succeeded`. `gap` marks missing data before a sample, and `partial` an unreadable node.
   *
   * Items: A sample, such as `2026-01-01T12:00:00Z memory=31/45/62 cpu=13/20/29 migrated=7`.
   */
  readonly loadSeries?: readonly string[];
  readonly plan?: PlanStatus;
  /**
   * The number of migrations in flight.
   */
  readonly inFlight?: number;
  /**
   * The migrations in flight.
   */
  readonly migrations?: readonly MigrationEntry[];
  /**
   * Finished migrations, newest first, up to `spec.historyLimit`. A very large status keeps fewer.
   */
  readonly history?: readonly HistoryEntry[];
  /**
   * Operator's bookkeeping. The start of the last run, until `history` has the imbalance after it.
   */
  readonly unmeasuredRun?: {
    /**
     * The ID of the run's plan.
     */
    readonly id: string;
    /**
     * A digest of the spec.
     */
    readonly specDigest: string;
    /**
     * The value of `status.imbalance.value`.
     */
    readonly imbalance: string;
    /**
     * How many nodes that value compares.
     */
    readonly nodeCount: number;
  };
  /**
   * Guests that a maintenance has moved despite a tie, until they are home.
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
    /**
     * Operator's bookkeeping. The UID of the NodeMaintenance, which may be deleted.
     */
    readonly maintenanceUid: string;
  }[];
  /**
   * Operator's bookkeeping. The guests whose arrival takes a node above `relieveAbove.memory` halfway through an exchange. If the node stays that full, they may leave it despite their cooldown.
   *
   * Items: A guest of an exchange.
   */
  readonly halfwayGuests?: {
    /**
     * The guest's VMID.
     */
    readonly vmid: number;
    /**
     * The node that the guest fills.
     */
    readonly node: string;
  }[];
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
   * Guests that another user has moved back after the policy had moved them. Once a user has done that twice with one guest, that user's guests in this list move only for a drain. The newest are kept, and come first.
   *
   * Items: A guest that was moved back.
   */
  readonly movedBack?: {
    /**
     * The guest's VMID.
     */
    readonly vmid: number;
    /**
     * The Proxmox user who last moved the guest back.
     */
    readonly user: string;
    /**
     * How often the guest was moved back.
     */
    readonly count: number;
    /**
     * When the guest was last moved back. The entry expires seven days later.
     */
    readonly time: string;
  }[];
  /**
   * Guests in cooldown after a migration or failure. Nothing migrates while the list is full. After a failure, a guest stays listed for a day after `until`.
   */
  readonly cooldowns?: readonly CooldownEntry[];
  /**
   * Operator's bookkeeping. The nodes that guests left in the last day. A guest returns only for a rule, a drain or a node that is short of CPU or memory. The newest are kept, and come first.
   */
  readonly departures?: readonly Departure[];
  /**
   * Operator's bookkeeping. Nodes from which another user has migrated guests in the last two hours. Balancing sends no guest to such a node for an hour. Times use Proxmox's clock. The newest are kept, and come first.
   */
  readonly emptiedNodes?: readonly EmptiedNode[];
  /**
   * Operator's bookkeeping. When the `pve-cslb.io/retry-nodes` annotation was last set for a node that is often powered off, on Proxmox's clock. That node accepts guests until its next boot.
   */
  readonly nodesRetryTime?: string;
  /**
   * Nodes to which migrations failed. A node receives no guests during a backoff. The `pve-cslb.io/retry-nodes` annotation clears the list.
   */
  readonly failingTargets?: readonly FailingTarget[];
  /**
   * The other fields in a few lines, for people who read `kubectl describe`.
   *
   * Items: A sentence. Its wording may change.
   */
  readonly summary?: readonly string[];
  /**
   * The policy's migration counts.
   */
  readonly totals?: {
    /**
     * The number of Succeeded migrations.
     */
    readonly succeeded: number;
    /**
     * The number of Failed or Refused migrations.
     */
    readonly failed: number;
  };
}
/**
 * A group of guests.
 */
export interface HeldGuests {
  /**
   * What they need (Restart, LocalDisks, Replicas), or what holds them, such as Devices. Unexamined means unknown.
   *
   * Items: A reason.
   */
  readonly reasons: readonly string[];
  /**
   * The number of guests.
   */
  readonly count: number;
}
/**
 * The imbalance at the last evaluation.
 */
export interface ImbalanceStatus {
  /**
   * The value compared with the tolerance, such as `23.4%`. Absent with fewer than two nodes.
   */
  readonly value?: string;
  /**
   * The tolerance at that time.
   */
  readonly tolerance: string;
  /**
   * The mean load score (Cslb only).
   */
  readonly mean?: string;
  /**
   * The standard deviation of the nodes' load scores (Cslb only).
   */
  readonly deviation?: string;
  /**
   * The number of broken required rules plus guests on drained nodes (Optimize only).
   */
  readonly unmet?: number;
  /**
   * The part of `unmet` that is guests on drained nodes. Only with `drainNodes`.
   */
  readonly undrained?: number;
  /**
   * The imbalance per resource (Optimize only).
   *
   * Items: A resource.
   */
  readonly resources?: {
    /**
     * The resource.
     */
    readonly name: 'cpu' | 'memory';
    /**
     * The percentage points between the fullest and the emptiest node.
     */
    readonly spread: string;
  }[];
}
/**
 * A node.
 */
export interface NodeEntry {
  /**
   * The node's name.
   */
  readonly name: string;
  /**
   * The node's load score under Cslb: 100 is idle, 200 half used, and 400 three quarters used. Absent if unknown.
   */
  readonly weight?: number;
  /**
   * The CPU usage that the strategy compared, such as `63.2%`, if known. It is usually an average.
   */
  readonly cpu?: string;
  /**
   * The memory usage without the ZFS cache, if known. Optimize reports an average.
   */
  readonly memory?: string;
  /**
   * The current CPU usage, if different.
   */
  readonly presentCpu?: string;
  /**
   * The current memory usage, if different.
   */
  readonly presentMemory?: string;
  /**
   * The load score after the plan, if different.
   */
  readonly plannedWeight?: number;
  /**
   * The CPU usage after the plan, if different. It may be an estimate if a source is saturated.
   */
  readonly plannedCpu?: string;
  /**
   * The memory usage after the plan, if different.
   */
  readonly plannedMemory?: string;
  /**
   * The memory pressure (PSI), if reported, averaged over `load.window` or 15 minutes.
   */
  readonly memoryPressure?: string;
  /**
   * Like `memoryPressure`, for CPU.
   */
  readonly cpuPressure?: string;
  /**
   * The number of running guests.
   */
  readonly guests: number;
  /**
   * The node's role in planning. Under Cslb, Source and Target are candidates, whether or not a migration uses them. Optimize gives these roles only to the nodes of its migrations.
   */
  readonly role: 'Source' | 'Target' | 'Neutral' | 'Overloaded' | 'Excluded' | 'Maintenance' | 'Offline' | 'Unknown';
  /**
   * The verdict on losing this node alone. Only with `placement.failures`, and if it was checked.
   */
  readonly failover?: {
    /**
     * Whether the cluster survives the loss, as in the condition `SurvivesNodeLoss`.
     */
    readonly survives: 'True' | 'False' | 'Unknown';
    /**
     * What would happen to the node's guests. `cslb check` prints the full text.
     */
    readonly message: string;
    /**
     * The number of guests that stay down although the cluster survives. Absent if 0.
     */
    readonly guestsDown?: number;
  };
}
/**
 * The latest plan. Absent if no guest is planned or blocked.
 */
export interface PlanStatus {
  /**
   * The plan's ID.
   */
  readonly id: string;
  /**
   * When the plan was made.
   */
  readonly time: string;
  /**
   * When the plan's approval expires. Only set for a policy with windows.
   */
  readonly approvedUntil?: string;
  /**
   * Set while an automatic policy keeps a relief of CPU for its next window, which ends then.
   */
  readonly keptUntil?: string;
  /**
   * Set if a plan that waits, or a dry run's forecast, ends before the job is done.
   */
  readonly leavesWork?: boolean;
  /**
   * Operator's bookkeeping. What holds up a waiting plan.
   */
  readonly delay?: {
    /**
     * A change of the cluster, a running task, or a lock or outage that no task explains.
     */
    readonly cause: 'Change' | 'Task' | 'Unexplained';
    /**
     * When the delay began.
     */
    readonly since: string;
  };
  /**
   * Operator's bookkeeping. A digest of the spec, so that reapplying an equivalent spec keeps a waiting plan valid.
   */
  readonly specDigest?: string;
  /**
   * The strategy that made the plan.
   */
  readonly strategy: 'Cslb' | 'Optimize';
  /**
   * The expected imbalance after the plan. While the plan waits for approval or a window, each evaluation computes it from the present loads, and it is absent only if those cannot be read. In other plans, Cslb leaves it out if relieving one of several heavy nodes would raise it.
   */
  readonly predictedImbalance?: string;
  /**
   * Operator's bookkeeping. What a waiting plan was made for.
   */
  readonly basis?: {
    /**
     * The nodes that the plan relieves.
     *
     * Items: A relieved node.
     */
    readonly relieves: {
      /**
       * The node's name.
       */
      readonly node: string;
      /**
       * What the node was short of.
       */
      readonly resource: 'cpu' | 'memory';
      /**
       * Whether the node was above `relieveAbove`.
       */
      readonly isAboveLimit: boolean;
      /**
       * The node's busiest guests when it was last short of CPU.
       *
       * Items: A VMID.
       */
      readonly busyVmids?: readonly number[];
    }[];
    /**
     * Whether Cslb has used the relief of Optimize.
     */
    readonly isSharedRelief: boolean;
    /**
     * Whether the plan skips `stabilization.window`.
     */
    readonly isUrgent: boolean;
    /**
     * For how many guests the plan fulfils a drain or a required rule.
     */
    readonly repairedGuests: number;
    /**
     * The nodes whose control-plane VMs may join another.
     *
     * Items: A node's name.
     */
    readonly controlPlanesMayLeave: readonly string[];
    /**
     * The nodes that could take no guests when the plan was made.
     *
     * Items: A node's name.
     */
    readonly closedNodes?: readonly string[];
  };
  /**
   * Whether the plan counts towards `maxMigrationsPerDay`. False means that it is exempt.
   */
  readonly countsTowardsDailyLimit?: boolean;
  /**
   * The total number of planned migrations.
   */
  readonly migrationCount: number;
  /**
   * The first migrations, in order.
   */
  readonly migrations: readonly PlanEntry[];
  /**
   * A dry run's forecast of Cslb's later rounds.
   *
   * Items: A planned migration.
   */
  readonly laterMigrations?: {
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
     * The used memory of the guest and its `companions`, such as `8Gi`.
     */
    readonly memory: string;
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
     * What the migration is for, without the numbers of `reason`.
     */
    readonly purpose?: string;
    /**
     * Why the migration was planned.
     */
    readonly reason: string;
  }[];
  /**
   * The expected result of the later rounds.
   */
  readonly laterPrediction?: {
    /**
     * The total number of later migrations.
     */
    readonly migrationCount: number;
    /**
     * The imbalance at their end, like `predictedImbalance`.
     */
    readonly imbalance?: string;
    /**
     * The loads at their end, with the `name` and the planned loads of `status.nodes`.
     *
     * Items: A source or a target.
     */
    readonly nodes: {
      /**
       * The node's name.
       */
      readonly name: string;
      /**
       * The load score after the plan, if different.
       */
      readonly plannedWeight?: number;
      /**
       * The CPU usage after the plan, if different. It may be an estimate if a source is saturated.
       */
      readonly plannedCpu?: string;
      /**
       * The memory usage after the plan, if different.
       */
      readonly plannedMemory?: string;
    }[];
    /**
     * The guests that only the first round cannot move, with the `reason` and `count` of `blocked`.
     *
     * Items: Guests that wait for one reason.
     */
    readonly unblocked?: {
      /**
       * A machine-readable reason, such as `Locked`.
       */
      readonly reason: string;
      /**
       * The number of guests.
       */
      readonly count: number;
    }[];
  };
  /**
   * Guests that cannot migrate, grouped by their first reason, most frequent first. Stopped guests count only on drained nodes, and a missing target only if the plan looked for one. The guests of offline nodes are included. While a plan waits, the list dates from the plan's `time`.
   */
  readonly blocked?: readonly BlockedEntry[];
}
/**
 * A planned migration.
 */
export interface PlanEntry {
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
   * The used memory of the guest and its `companions`, such as `8Gi`.
   */
  readonly memory: string;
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
   * What the migration is for, without the numbers of `reason`.
   */
  readonly purpose?: string;
  /**
   * Why the migration was planned.
   */
  readonly reason: string;
}
/**
 * Guests that stay for one reason.
 */
export interface BlockedEntry {
  /**
   * A machine-readable reason, such as `Locked`.
   */
  readonly reason: string;
  /**
   * The number of guests.
   */
  readonly count: number;
  /**
   * The guests with the lowest VMIDs.
   *
   * Items: A guest.
   */
  readonly examples?: {
    /**
     * The guest's VMID.
     */
    readonly vmid: number;
    /**
     * The guest's name, cut to 48 characters.
     */
    readonly name: string;
  }[];
}
/**
 * A migration in flight.
 */
export interface MigrationEntry {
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
  readonly state: MigrationState;
  /**
   * Operator's bookkeeping. The PveCluster's `status.identity`.
   */
  readonly identity: string;
  /**
   * Operator's bookkeeping. Whether the identity was proven. If so, policies in other namespaces respect this migration.
   */
  readonly identityProven?: boolean;
  /**
   * When the operator decided to migrate, by Proxmox's clock.
   */
  readonly intentTime: string;
  /**
   * Operator's bookkeeping. Whether the VM's balloon driver reported before the migration.
   */
  readonly heartbeat?: boolean;
  /**
   * Operator's bookkeeping. The guest's previous migration task, if any.
   */
  readonly afterUpid?: string;
  /**
   * The Proxmox task, once known. For an HA guest, it is the request to HA.
   */
  readonly upid?: string;
  /**
   * When the task started, by Proxmox's clock.
   */
  readonly startTime?: string;
  /**
   * The copied share of disks and memory, such as `60%`. Absent with `notConverging`.
   */
  readonly progress?: string;
  /**
   * Whether the VM has changed its memory faster than it could be copied.
   */
  readonly notConverging?: boolean;
  /**
   * The longest pause that Proxmox currently accepts, such as `12.8s`. It doubles until the migration can finish.
   */
  readonly allowedDowntime?: string;
}
/**
 * A finished migration.
 */
export interface HistoryEntry {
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
  readonly outcome: MigrationOutcome;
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
  /**
   * The imbalance around a successful migration's run. Absent if it was not measured within an hour, or if the spec or the available nodes had changed, or somebody else had migrated a guest.
   */
  readonly imbalance?: {
    /**
     * The value of `status.imbalance.value` when the run started, such as `59.7%`.
     */
    readonly before: string;
    /**
     * Its first value with fresh statistics after the run.
     */
    readonly after: string;
  };
}
/**
 * A guest in cooldown.
 */
export interface CooldownEntry {
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The guest's type, if known.
   */
  readonly type?: 'qemu' | 'lxc';
  /**
   * When the cooldown ends.
   */
  readonly until: string;
  /**
   * The number of consecutive failed migrations.
   */
  readonly failures: number;
}
/**
 * A node that a guest has left.
 */
export interface Departure {
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The node.
   */
  readonly node: string;
  /**
   * When the guest left.
   */
  readonly time: string;
}
/**
 * One user's series of migrations off a node.
 */
export interface EmptiedNode {
  /**
   * The node's name.
   */
  readonly node: string;
  /**
   * The Proxmox user who has asked for the migrations.
   */
  readonly user: string;
  /**
   * When the series was first seen.
   */
  readonly since: string;
  /**
   * When its last migration ended.
   */
  readonly time: string;
  /**
   * When the node may receive guests again.
   */
  readonly until: string;
  /**
   * The fewest guests that the series has left on the node. It rises to three quarters of the guests while the node accepts guests. After three hours, only a migration that leaves fewer starts a wait.
   */
  readonly fewestGuests: number;
  /**
   * Whether the `pve-cslb.io/retry-nodes` annotation, or a guest that somebody has moved to the node, has ended the wait early.
   */
  readonly reopened?: boolean;
}
/**
 * A node to which migrations failed.
 */
export interface FailingTarget {
  /**
   * The node's name.
   */
  readonly node: string;
  /**
   * When the last failure ended, by Proxmox's clock.
   */
  readonly since: string;
  /**
   * The number of consecutive failed migrations.
   */
  readonly failures: number;
  /**
   * Operator's bookkeeping. Written only by earlier releases. The guest is handed over to the PveCluster's `status.watchedGuests`.
   */
  readonly downGuest?: number;
}
