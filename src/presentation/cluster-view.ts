import type { BlockedEntry, HistoryEntry, MigrationEntry } from '../api/generated/balance-policy.ts';
import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import type { LoadSeriesView } from './load-chart.ts';
import type { NodesView } from './node-view.ts';

/**
 * The web UI's view model of one cluster, as plain JSON. The server builds it and the browser renders it.
 * Times are absolute (RFC 3339), because only the browser knows when the user reads them.
 */
export interface ClusterView extends NodesView {
  /** A unique, stable ID. */
  readonly id: string;
  readonly name: string;
  readonly sign: Sign;
  /** The cluster's state in one sentence. */
  readonly headline: string;
  /** The explanation below the headline. */
  readonly why: string;
  /** When the next evaluation is due. */
  readonly next?: string | undefined;
  /** Notes on what limits the plan. */
  readonly notes?: readonly string[];
  /** Undefined unless the policy has `placement.failures`. */
  readonly failover?: FailoverView | undefined;
  /** Undefined for a cluster that no policy balances. */
  readonly policy?: PolicyView;
  /** When the nodes were last read. Undefined if they never were. */
  readonly evaluated?: string | undefined;
  /** Undefined if nothing follows the cluster over time, as with a snapshot. */
  readonly loadSeries?: LoadSeriesView | undefined;
  readonly plan?: PlanView | undefined;
  /** Why guests may not migrate, the most frequent reason first. */
  readonly blocked?: readonly BlockedEntry[];
  readonly history?: HistoryView;
  readonly maintenances: readonly MaintenanceView[];
}

/**
 * The status icon. `Good`: nothing to do. `Working`: guests are migrating or nodes are rebooting. `Paused`:
 * nothing will happen automatically. `Asking`: a plan awaits approval. `Wrong`: the user must act. `Unknown`:
 * there is no current data.
 */
export type Sign = 'Good' | 'Working' | 'Paused' | 'Asking' | 'Wrong' | 'Unknown';

/** Whether the cluster survives the loss of a node. */
export interface FailoverView {
  readonly answer: 'Yes' | 'No' | 'Unknown';
  readonly message: string;
}

export interface PolicyView {
  readonly namespace: string;
  readonly name: string;
  readonly suspended: boolean;
  /** The main settings, such as `Optimize, Automatic, tolerance 20%`. */
  readonly summary: string;
  /** The policy's manifest, without its status. */
  readonly yaml: string;
}

export interface PlanView {
  readonly count: number;
  /** The predicted change in imbalance, such as `61.5% → 8.1%`. */
  readonly effect: string | undefined;
  /** The migrations that the status lists, which may be fewer than `count`. */
  readonly steps: readonly StepView[];
  /** The plan's ID and the approval deadline. Undefined unless the plan awaits approval. */
  readonly approvable: { readonly id: string; readonly expires: string } | undefined;
}

/** A planned migration with its current state. */
export interface StepView extends Omit<MigrationEntry, 'id' | 'state' | 'identity' | 'intentTime'> {
  readonly state: MigrationEntry['state'] | 'Waiting' | 'Succeeded' | 'Failed';
}

export interface HistoryView {
  /** Finished migrations, newest first. */
  readonly entries: readonly PastMigration[];
  /** The number of older migrations that were dropped from the history. */
  readonly forgotten: number;
}

export interface PastMigration extends HistoryEntry {
  /**
   * The command that migrates the guest back, to run as root on the target. Set only on the guest's last
   * migration.
   */
  readonly undo?: string;
}

export interface MaintenanceView {
  readonly namespace: string;
  readonly name: string;
  readonly action: 'Reboot' | 'Drain';
  readonly sign: Sign;
  /** What the maintenance is doing or waiting for. */
  readonly message: string;
  /** The node that is in maintenance now. */
  readonly node: string | undefined;
  readonly nodes: readonly MaintainedNodeView[];
}

export interface MaintainedNodeView extends Pick<MaintainedNode, 'name' | 'since' | 'message'> {
  /** The node's state in words, such as `is draining, guests left: 3`. */
  readonly state: string;
  /** The number of completed steps, out of `steps`. */
  readonly done: number;
  readonly steps: number;
  readonly isFailed: boolean;
}
