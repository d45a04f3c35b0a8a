import type {
  BlockedEntry,
  CooldownEntry,
  HistoryEntry,
  MigrationEntry,
} from '../api/generated/balance-policy.ts';
import type { PastReboot } from '../api/generated/pve-cluster.ts';
import type { ExplainedNode } from '../balancing/diagnostics/explained-guests.ts';
import type { LoadSeriesView } from './charts/load-chart.ts';
import type { GuestHolds } from './guest-holds.ts';
import type { JobEntry } from './stored-job.ts';
import type { StrategyAdviceView } from './strategy-advice.ts';
import type { PreviewView } from './view-preview.ts';

/**
 * The web UI's view model of one cluster, as plain JSON. The server builds it and the browser renders it.
 * Times are absolute (RFC 3339), because only the browser knows when the user reads them.
 */
export interface ClusterView extends NodesView {
  /** A unique, stable ID. */
  readonly id: string;
  /** The PveCluster's namespace and name, which the views of its policies share. Absent without Kubernetes. */
  readonly clusterKey?: string;
  readonly name: string;
  readonly indicator: Indicator;
  /** The cluster's state in one sentence. */
  readonly headline: string;
  /** Everything that is wrong, worst first. The headline names the first problem. */
  readonly problems: readonly ProblemView[];
  /** What the last evaluation warns of, such as a rule that matches nothing. Each has a line of its own. */
  readonly warnings?: readonly string[];
  /** The first migrations of a policy's plan that has not started, in a sentence. */
  readonly nextMigrations?: string | undefined;
  /** Absent without Kubernetes, where a plan has no state. */
  readonly planHeading?: PlanHeading | undefined;
  /** What the policy or a maintenance is doing and why, beyond `planHeading`. Empty if the status is stale. */
  readonly why: string;
  /** Set if the strategy Cslb is at fault. */
  readonly strategyAdvice?: StrategyAdviceView | undefined;
  /** When the next evaluation is due. */
  readonly next?: string | undefined;
  /** Notes on what limits the plan. */
  readonly notes?: readonly string[];
  /** Whether the cluster survives a node failure. Undefined unless the policy sets `placement.failures`. */
  readonly failover?: FailoverView | undefined;
  /** The policy that balances the cluster, if any. */
  readonly policy?: PolicyView;
  /** When the nodes were last read. Undefined if they never were. */
  readonly evaluated?: string | undefined;
  /** The load over time. Undefined if none is recorded, as with a snapshot. */
  readonly loadSeries?: LoadSeriesView | undefined;
  /** What can move, without the part that the headline has. */
  readonly movability?: string | undefined;
  readonly plan?: PlanView | undefined;
  /** The plan's ID, the approval deadline, and a message about its window. Undefined unless the plan awaits approval. */
  readonly approvable?:
    | { readonly id: string; readonly expires: string; readonly window?: string | undefined }
    | undefined;
  /**
   * A version string for the cluster's GuestReports. When it changes, the browser fetches the reports again.
   */
  readonly reportsVersion: string;
  /** Why guests may not migrate, the most frequent reason first. */
  readonly blocked?: readonly BlockedEntry[];
  readonly history?: HistoryView;
  readonly maintenances: readonly MaintenanceView[];
  readonly guestWork: GuestWork;
}

/** What the policy and the maintenances do with single guests, beyond the GuestReports. */
export interface GuestWork extends GuestHolds {
  /** The migrations in flight, each with the name of its maintenance if it has one. */
  readonly migrations: readonly (MigrationEntry & { readonly maintenance?: string })[];
  /** The migrations of the policy's plan. Undefined without a plan, as when a maintenance has outdated it. */
  readonly planned: readonly JobEntry[] | undefined;
  /** The policy's cooldowns that have not ended. */
  readonly cooldowns: readonly CooldownEntry[];
  readonly fates: readonly GuestFate[];
  /** The nodes that take no guests at present. They replace the reports' nodes of the same name. */
  readonly unavailableNodes: readonly ExplainedNode[];
  /** When the policy last read the guests. Undefined if the view itself has just read them. */
  readonly reportTime: string | undefined;
}

/** What a maintenance does with some guests. */
export interface GuestFate {
  readonly kind: 'ShutDown' | 'Leaving' | 'Blocked' | 'Returning' | 'Maintenance';
  /** Undefined for every guest on `from`. */
  readonly vmids?: readonly number[];
  /** The fate applies only while the guest is on this node. */
  readonly from?: string;
  /** The fate applies only until the guest is on this node. */
  readonly to?: string;
  /** The words that follow the guest's name in a sentence. */
  readonly phrase: string;
  /** Whether the policy's plan and reasons do not apply to the guest meanwhile. */
  readonly overrulesPolicy: boolean;
  /** Whether to say when the guest's node was last read, because somebody may move it while the work stands still. */
  readonly isDated?: boolean;
}

export interface PlanHeading {
  /** The plan's name, such as `Plan 2-7bf1d971b8ff for lab`. */
  readonly subject: string;
  /** A phrase that follows the subject, such as `awaits approval`. */
  readonly state: string;
  readonly made: string;
  /** When the plan or its approval expires. */
  readonly expires: string | undefined;
  /** The imbalance before and after the plan, or how many of its migrations have failed. */
  readonly effect: string | undefined;
}

/**
 * The status icon.
 * - `Good`: the cluster is balanced, has no problems, its status is fresh, and no maintenance is under way or waits.
 * - `Working`: guests are migrating or nodes are rebooting.
 * - `Paused`: nothing will happen automatically.
 * - `Asking`: a plan awaits approval.
 * - `Warning` and `Wrong`: the worst problem is a warning, or is critical.
 * - `Unknown`: there is no current data.
 */
export type Indicator = 'Good' | 'Working' | 'Paused' | 'Asking' | 'Warning' | 'Wrong' | 'Unknown';

/**
 * `Critical` means that something is down or has stopped. `Warning` means that the cluster is at risk, or
 * does not match the policy's spec.
 */
export type Severity = 'Critical' | 'Warning';

export const SEVERITY_INDICATORS: Readonly<Record<Severity, Indicator>> = {
  Critical: 'Wrong',
  Warning: 'Warning',
};

/** The kinds of problems, most urgent first. `kubectl cslb status` prints them as JSON. */
export const PROBLEM_KINDS = [
  'GuestHarmed',
  'Stale',
  'NoOperator',
  'ClusterNotReady',
  'NodeDown',
  'MaintenanceStalled',
  'GuestsDisplaced',
  'GuestPossiblyHarmed',
  'MigrationFailed',
  'MigrationSlow',
  'PolicyNotReady',
  'DrainStuck',
  'RuleBroken',
  'NoFailover',
  'DataIncomplete',
  'TokenExpiring',
  'VersionSkew',
] as const;

export interface ProblemView {
  readonly kind: (typeof PROBLEM_KINDS)[number];
  readonly severity: Severity;
  /** A short sentence without its period, such as `pve3 is offline`. */
  readonly title: string;
  readonly message: string;
  /** When the problem started, if that is known. */
  readonly since?: string;
}

/** The nodes of a cluster, and the scales on which their loads are drawn. */
export interface NodesView {
  readonly scales: readonly Scale[];
  readonly nodes: readonly NodeView[];
}

export type ScaleName = 'weight' | 'memory' | 'cpu';

/** A measure of load by which nodes are compared. */
export interface Scale {
  readonly name: ScaleName;
  readonly title: string;
  /** The maximum of the axis. Memory and CPU are fractions, so their axes end at 1. */
  readonly end: number;
  /**
   * The load range that the chart shades as balanced. Its width follows from the tolerance, and it holds the
   * middle node and as many others as possible. Undefined if the policy does not balance this measure.
   */
  readonly band: readonly [number, number] | undefined;
}

export interface NodeView {
  readonly name: string;
  /** The number of running guests. Undefined if the node could not be read. */
  readonly guests: number | undefined;
  readonly state: NodeState;
  readonly loads: Readonly<Partial<Record<ScaleName, NodeLoadView>>>;
  /** Whether the loads include an estimate for migrations that ended after the last evaluation. */
  readonly isEstimated: boolean;
  /**
   * Whether the cluster survives losing this node. Undefined if failover is not checked or the node is
   * offline.
   */
  readonly failover: FailoverView | undefined;
}

export type NodeState =
  'Active' | 'Overloaded' | 'Draining' | 'Excluded' | 'Maintenance' | 'Offline' | 'Unknown';

export interface NodeLoadView {
  readonly now: number;
  /** The forecast after the plan. Undefined if no change is expected. */
  readonly after: number | undefined;
  /** Whether the load is outside the scale's band, and not near the mean. */
  readonly isOut: boolean;
}

/** Whether the cluster survives the loss of one particular node, or of any. */
export interface FailoverView {
  readonly answer: 'Yes' | 'No' | 'Unknown';
  readonly message: string;
  /** The number of a node's guests that cannot start on any other. They stay down even if `answer` is `Yes`. */
  readonly guestsDown?: number;
  /** Whether the answer is unknown because the evaluation failed. The message is then that of the failure. */
  readonly isFailure?: boolean;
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
  /** The plan's progress, such as `1 of 2 done, imbalance 61.5% → 8.1%` or `2 of 2 failed`. */
  readonly summary: string;
  /** The strategy, and how full the fullest target will be. Only a policy's plan has it, until a migration fails. */
  readonly outlook?: string;
  /** The migrations that the status lists, which may be fewer than `count`. */
  readonly migrations: readonly MigrationView[];
  /** The name of the maintenance that owns the plan. Undefined for the policy's plan. */
  readonly maintenance?: string;
}

/** A planned migration with its current state. */
export interface MigrationView extends Omit<MigrationEntry, 'id' | 'state' | 'identity' | 'intentTime'> {
  readonly state: MigrationEntry['state'] | 'Waiting' | 'Succeeded' | 'Superseded' | 'Failed';
  readonly error?: string;
  /** Set if a later round is expected to make the migration. */
  readonly isForecast?: true;
}

export interface HistoryView {
  /** Finished migrations, newest first. */
  readonly entries: readonly PastMigration[];
  /** Finished reboots, newest first. */
  readonly reboots: readonly PastReboot[];
  /** The number of older migrations that were dropped from the history. */
  readonly droppedCount: number;
}

export interface PastMigration extends HistoryEntry {
  /**
   * The command that migrates the guest back. `findWayBack` says whether and where to run it. Set
   * only on the guest's most recent successful migration.
   */
  readonly undo?: string;
  /** The name of the maintenance that requested the migration. Undefined if a policy did. */
  readonly maintenance?: string;
  /** The name of the policy that requested it, unless that is the policy being shown. */
  readonly otherPolicy?: string;
}

export interface MaintenanceView {
  readonly namespace: string;
  readonly name: string;
  /** The action in words, such as `reboots nodes`. */
  readonly purpose: string;
  /** Set if the maintenance starts nothing. */
  readonly pause?: 'stopped' | 'suspended';
  readonly indicator: Indicator;
  /** What the maintenance is doing or waiting for. */
  readonly message: string;
  readonly nodes: readonly MaintainedNodeView[];
  /** Whether a node has its turn. Such a maintenance is shown first. */
  readonly isRunning?: boolean;
  /** Whether it is a reboot that no node needs at present. The page then opens without it. */
  readonly isIdle?: boolean;
  /** The migrations for the node that has its turn. */
  readonly plan?: PlanView | undefined;
  /** Whether it has no work left that a user could suspend, and no suspension or stop that a user could end. */
  readonly isFinished?: boolean;
  /** Which node has its turn, such as `node 2 of 3`. */
  readonly position?: string | undefined;
  /** The guests that it has down now, such as `102 router`. */
  readonly down?: readonly string[];
  /** What will happen to the nodes that have yet to start. */
  readonly preview?: PreviewView;
}

export interface MaintainedNodeView {
  /** Whether the maintenance's own message or its preview says what the node's message says. */
  readonly isMessageQuoted?: boolean;
  readonly name: string;
  readonly since?: string | undefined;
  readonly message: string | undefined;
  /** The node's state in words, such as `is draining, guests left: 3`. */
  readonly state: string;
  /** The number of completed stages, out of `stages`. */
  readonly done: number;
  readonly stages: number;
  /** Whether the next stage is in progress. */
  readonly isActive: boolean;
  readonly isFailed: boolean;
  /** The node's kernels before and after its reboot. */
  readonly kernels?: string | undefined;
}

/** Whether the problems mean that the stored loads and migration states may no longer be true. */
export function isOutdated(problems: readonly ProblemView[]): boolean {
  return problems.some(({ kind }) => kind === 'Stale' || kind === 'ClusterNotReady');
}
