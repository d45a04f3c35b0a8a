import type { GuestDecisions } from '../../balancing/diagnostics/explained-guests.ts';
import type { BackupHold } from '../../balancing/model/impasse.ts';
import type { HasTerms } from '../../balancing/model/setting-terms.ts';
import type { DueBackup } from '../../migrations/due-backups.ts';
import type { MigrationContext } from '../../migrations/migration-context.ts';
import type { MigrationScratch } from '../../migrations/migration-scratch.ts';
import type { LivePlan, Planning } from '../../migrations/plan/plan-migrations.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { PolicyStore } from '../policy.ts';
import type { PolicyAnnouncer } from '../policy-announcer.ts';
import type { ClusterHolder } from '../status/activity.ts';
import type { SpreadCache } from './accepted-spread.ts';
import type { RestCache } from './resting-search.ts';
import type { AdviceCache } from './trials.ts';

/** The dependencies for evaluating a policy. They extend the dependencies for executing a plan. */
export interface EvaluationContext extends MigrationContext {
  readonly record: PolicyStore;
  readonly scratch: PolicyScratch;
  readonly announce: PolicyAnnouncer;
  readonly planning: Planning & HasTerms;
  /** Whether admins migrate guests as our Proxmox user, too, as when `cslb balance` runs as root@pam. */
  readonly sharesUserWithAdmins: boolean;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  /** Returns the node that is being drained or rebooted, and the key of its maintenance. */
  nodeInMaintenance(): { readonly name: string; readonly by: string } | undefined;
  readonly runner: PolicyRunner;
}

/** What runs a policy: the operator, which coordinates it with other policies and maintenances, or a command. */
export interface PolicyRunner {
  readonly kind: 'Operator' | 'Command';
  /**
   * Tries to acquire the exclusive right to migrate guests in the Proxmox cluster. Returns undefined on
   * success. Otherwise returns the current holder.
   */
  acquireCluster(): ClusterHolder | undefined;
  releaseCluster(): void;
  /** Returns warnings about the stored object, for the `Ready` condition. */
  warnings(): readonly string[];
  /** Returns notes about guests that are Kubernetes nodes, for the `Ready` condition. */
  notes(livePlan: LivePlan): readonly string[];
  /** Returns the command that approves the plan, if it takes another command. */
  approveCommand?(planId: string): string;
  /** The command that retries the nodes to which migrations have failed, if it takes another command. */
  readonly retryCommand?: string;
  /** Returns a sentence that says how to resume the suspended policy. */
  howToResume(): string;
  /** Is given the proposed plan after each evaluation, before any of its migrations starts. */
  onProposed?(livePlan: LivePlan, inventory: Inventory): Promise<void>;
  /** Publishes why each guest moves or stays, as of `readTime` on the Proxmox clock. */
  reportGuests(livePlan: LivePlan, plan: GuestDecisions, readTime: number): void;
}

/** The in-memory state of a policy between evaluations. It may be lost at any moment. */
export interface PolicyScratch extends MigrationScratch, AdviceCache, SpreadCache, RestCache {
  /** The ID of the approved plan that the last evaluation saw, whether or not that plan could start. */
  knownApproval?: string | undefined;
  /** Since when the policy has waited for a Bulk Shutdown or a foreign migration, in epoch milliseconds. */
  taskWaitSince?: number | undefined;
  /** The backup job for which the last plan has left guests in place. */
  awaitedBackup?: DueBackup | undefined;
  /** Set if the last plan is empty because of the backup jobs. */
  backupHold?: BackupHold | undefined;
  /** Whether the warning about an exhausted strategy is put off, because guests may move after a backup job, or once a ZFS cache is measured. */
  isExhaustionUnannounced?: boolean;
  /** The ID of the last plan that this process has started, or has reported as interrupted. */
  knownRun?: string | undefined;
  /** The ID of the last approval that was announced as discarded. */
  discardedApproval?: string | undefined;
  /** What was last announced. Unlike `status.evaluation`, it outlasts an error and a change of the spec. */
  announced?: { readonly exclusions: object; readonly unmatchedExclusions: string | undefined };
}
