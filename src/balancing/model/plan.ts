import type { AttemptSettings } from './attempt-settings.ts';
import type { BlockKind } from './block.ts';
import type { GuestType, Pressure, UnavailableNode } from './cluster.ts';
import type { ScopedExclusions } from './exclusion-kinds.ts';
import type { NodeLoss } from './failover-verdict.ts';
import type { Goal } from './goals.ts';
import type { NodeTie } from './guest-examination.ts';
import type { Impasse, Waiver } from './impasse.ts';
import type { GrantedMoves } from './permissions.ts';
import type { Placement, RuleGuests } from './placement.ts';
import type { LoadFindings } from './plan-findings.ts';
import type { PlanResult } from './plan-result.ts';
import type { RecentFailures } from './recent-failures.ts';
import type { HasTerms } from './setting-terms.ts';
import type { StrategyAdvice } from './strategy-advice.ts';

export type StrategyName = 'Cslb' | 'Optimize';

export interface BalanceSettings extends ChosenSettings, CarriedSettings, AttemptSettings {}

/** What the user has set in a policy or a maintenance, in the units that planning uses. */
interface ChosenSettings extends HasTerms, GrantedMoves {
  readonly strategy: StrategyName;
  readonly goals: readonly Goal[];
  /** The highest acceptable imbalance, 0.2 for `20%`. */
  readonly tolerance: number;
  /** The relative weights of the resources. At least one is above zero. */
  readonly weights: { readonly cpu: number; readonly memory: number };
  readonly exclusions: Exclusions;
  readonly maxMigrations: number;
  /** Whether Cslb plans the whole job, because the plan waits for an approval or a window (see `repeat-rounds.ts`). */
  readonly repeatsRounds?: boolean;
  /** A round of Cslb that is already planned. The planner keeps it, and only adds the rounds that follow. */
  readonly firstRound?: Plan;
  /** Set if the rounds stand for many plans. It limits their total, and `maxMigrations` then limits each round. */
  readonly maxJobMigrations?: number;
  /** The policy's limit for each migration, in bytes per second. Planning uses it to estimate how long a copy takes. */
  readonly bandwidthLimitBytes?: number | undefined;
  readonly containerCopyLimit?: ContainerCopyLimit;
  /**
   * The kinds of node dependencies (`NodeTie`) to ignore. They neither block a migration nor cause a warning.
   */
  readonly ignoredTies?: readonly NodeTie['kind'][] | undefined;
  readonly placement: Placement;
  /** A plan must lower the imbalance by at least this much, 0.05 for `5%`. 0 accepts every plan. */
  readonly minimumGain: number;
  /**
   * The spread (highest minus lowest node utilisation) that Optimize aims for. It is well below the
   * tolerance, so that a small rise in load does not trigger another plan.
   */
  readonly targetSpread: number;
  /**
   * The utilisation threshold of each resource. Optimize moves guests off a node above the threshold
   * ("relieves" it), even in a balanced cluster. Cslb's own moves do so only for memory, in an unbalanced cluster. A
   * value of 1 disables the threshold.
   */
  readonly relieveAbove: Readonly<Record<Resource, number>>;
  /** The fraction of its memory to which Cslb fills a target. It defaults to `relieveAbove.memory`. */
  readonly targetMemoryLimit?: number;
  /**
   * The resources for which `relieveAbove` only limits how full a target may get, and never evicts guests.
   */
  readonly targetOnlyThresholds?: readonly Resource[];
  /**
   * The threshold for a node's CPU load over the last five minutes. Above it, guests are moved off the node
   * if the benefit outweighs the cost of migrating.
   */
  readonly contentionThreshold?: number;
  /** Whether a node that is nearly out of memory is relieved below `relieveAbove` too, if that pays off. */
  readonly relievesTightMemory?: boolean;
  /** The fraction of its memory that a node may use halfway through an exchange (see `halfway-memory.ts`). */
  readonly halfwayMemory?: number;
  /** Set if Cslb may use the relief of Optimize, with these settings (see `shared-relief.ts`). */
  readonly sharedRelief?: Pick<ChosenSettings, 'contentionThreshold' | 'relievesTightMemory'>;
  /** Whether Optimize takes the guests that have a `homeNode` there, as if a rule pinned them. */
  readonly takesGuestsHome?: boolean;
  /**
   * The pressure (Linux PSI) threshold of each resource. Optimize moves guests off a node that exceeds it.
   */
  readonly pressureAbove?: Partial<Pressure>;
  /** The averaging window for pressure; 15 minutes by default. */
  readonly pressureWindowMs?: number;
  /** Optimize does not balance while every node's utilisation of every resource is below this fraction. */
  readonly ignoreBelow: number;
  /** The assumed ZFS ARC size of nodes that do not report one; 0 by default. */
  readonly zfsCacheBytes?: number;
  /** The relative CPU speeds of nodes. The first matching entry applies, and the default speed is 1. */
  readonly cpuSpeeds?: readonly CpuSpeed[];
}

/** What earlier plans and migrations carry over to this plan. */
interface CarriedSettings {
  /**
   * Whether an earlier plan balanced the load only partly. If so, Optimize keeps balancing even if the
   * imbalance is already within the tolerance.
   */
  readonly continues: boolean;
  /** The resources that the earlier plan was evening out. If they are unknown, all are continued. */
  readonly continuedResources?: readonly Resource[] | undefined;
  /** The guests that an unfinished exchange has left on a node that may be too full (see `after-failures.ts`). */
  readonly halfwayGuests?: readonly { readonly vmid: number; readonly node: string }[];
  readonly recentFailures?: RecentFailures;
  /** The CPU spread for which a recent search has found no migration (see `uneven-cpu.ts`). */
  readonly acceptedCpuSpread?: number | undefined;
  /** Whether Optimize only assesses the cluster, because a recent search was in vain (see `resting-search.ts`). */
  readonly skipsSearch?: boolean;
  /** How many more migrations that count are allowed today. There is no limit if this is absent. */
  readonly remainingDailyMigrations?: number;
}

/** Keeps a running container on its node if its disks take too long to copy, so that a reboot shuts it down instead. */
interface ContainerCopyLimit {
  /** How long one copy may take. */
  readonly maxSeconds: number;
  /** Whether a container that moves also returns, and so is copied twice. */
  readonly isRoundTrip: boolean;
  /** Whether the limit applies to the containers that HA manages, and to the others. */
  readonly appliesTo: { readonly ha: boolean; readonly others: boolean };
  readonly exemptVmids: readonly number[];
}

export interface CpuSpeed {
  /** Globs for node names. */
  readonly nodes: readonly string[];
  /** The relative speed, 0.3 for `30%`. */
  readonly speed: number;
}

/** The settings that decide where guests may run, regardless of balance. */
export interface PlacementSettings {
  readonly placement: Placement;
  readonly strategy?: StrategyName;
  readonly waiver?: Waiver;
  readonly exclusions: Pick<Exclusions, 'nodes'>;
}

/** The lists of `EXCLUSION_KINDS`. A list needs its exact type here only if code reads it by name. */
export interface Exclusions extends RuleGuests, Omit<ScopedExclusions, keyof RuleGuests> {
  /** Globs for node names. */
  readonly nodes: readonly string[];
  readonly types: readonly GuestType[];
}

export type NodeRole =
  'Source' | 'Target' | 'Neutral' | 'Overloaded' | 'Excluded' | UnavailableNode['availability'];

/** A node's utilisation, from 0 to 1. A value is undefined if it is unknown. */
export interface Utilization {
  readonly cpuUsedShare: number | undefined;
  readonly memoryUsedShare: number | undefined;
}

export interface PlannedLoad extends Utilization {
  readonly weight: number | undefined;
}

/** A node as a plan reports it, with the utilisation that the strategy compared. */
export interface NodeAssessment extends Utilization {
  readonly name: string;
  readonly role: NodeRole;
  /**
   * The node's load score under the Cslb strategy, always finite. Undefined under Optimize, and for nodes
   * that take no part in balancing.
   */
  readonly weight: number | undefined;
  /** The current utilisation. It is set only if `cpuUsedShare` or `memoryUsedShare` is an average. */
  readonly present?: Utilization;
  /** The average pressure, or undefined if the node does not report it. */
  readonly pressure?: Pressure;
  /** The predicted load after the plan. It is set only for sources and targets. */
  readonly planned?: PlannedLoad;
  /** The number of running guests. */
  readonly guests: number;
}

export interface PlannedMigration {
  readonly vmid: number;
  readonly type: GuestType;
  readonly name: string;
  readonly source: string;
  readonly target: string;
  readonly memoryBytes: number;
  /** The guests that Proxmox HA moves along, sorted by VMID. `memoryBytes` does not include them. */
  readonly companions: readonly Companion[];
  /** What the migration is for, in a sentence. A stored plan may lack it. */
  readonly purpose?: string;
  /** Set if the migration only prepares others of the plan. */
  readonly isPreparation?: true;
  /** The one figure that best supports the purpose, in a sentence, or null if no figure does. A stored plan lacks it. */
  readonly evidence?: string | null;
  /** A message that explains the choice of guest and target, with all its numbers. */
  readonly reason: string;
  /** Whether the measured use asks for no migration at this point, and only an estimate of the demand does. */
  readonly restsOnEstimate?: boolean;
  /** Set for a migration of `Plan.forecast`. */
  readonly isForecast?: true;
}

/** Returns the final target of each migrated guest by VMID, including companions. */
export function targetsOf(migrations: readonly PlannedMigration[]): ReadonlyMap<number, string> {
  return new Map(
    migrations.flatMap(({ target, ...moved }) =>
      [moved, ...moved.companions].map(({ vmid }) => [vmid, target] as const),
    ),
  );
}

export type Companion = Pick<PlannedMigration, 'vmid' | 'type' | 'name' | 'memoryBytes'>;

export interface SkippedGuest {
  readonly vmid: number;
  readonly name: string;
  readonly node: string;
  readonly block: BlockKind;
  /** A phrase that explains why the guest may not move. */
  readonly reason: string;
  /** When `reason` expires, as an RFC 3339 time, if it names one. */
  readonly until?: string;
  /** The node that lacks memory for the guest, if `reason` names one. */
  readonly target?: string;
}

export interface Imbalance {
  /**
   * The value that is compared with the tolerance. Under Cslb it is deviation / mean of the node weights.
   * Under Optimize it is the largest spread in `resources`. Undefined with fewer than two nodes.
   */
  readonly value: number | undefined;
  readonly tolerance: number;
  /** Mean and deviation of the nodes' weights; undefined when the strategy has no weights. */
  readonly mean: number | undefined;
  readonly deviation: number | undefined;
  /**
   * The spread of each resource that the policy balances. Empty if the strategy does not evaluate resources
   * separately.
   */
  readonly resources: readonly ResourceSpread[];
}

export type Resource = 'cpu' | 'memory';

export interface ResourceSpread {
  readonly name: Resource;
  /** The difference between the highest and the lowest node utilisation, 0 to 1. */
  readonly spread: number;
}

/** A node whose load or pressure is above `relieveAbove`. */
export interface FullNode {
  readonly name: string;
  readonly resource: Resource;
  readonly usedShare: number;
  /** The utilisation to which the node should be brought down. */
  readonly relieveAbove: number;
  /**
   * Whether the node is relieved only because that pays off. If so, `usedShare` is its latest load, and
   * `relieveAbove` holds the load at which such relief is considered.
   */
  readonly isContended?: boolean;
  /** The measured pressure and its limit. Set only if the node counts as full because of its pressure. */
  readonly pressure?: { readonly share: number; readonly limit: number };
}

/** A rule or setting that cannot be satisfied as it is written. */
export interface PlacementProblem {
  /**
   * The setting with the problem: `rule 'db'`, `domain 'room-a'`, `domains`, `drainNodes`, or an exclusion
   * list such as `tags`.
   */
  readonly subject: string;
  /** Set if an `Unmatched` exclusion may match a guest that could not be read. */
  readonly isUncertain?: true;
  /**
   * - `Conflict`: the setting contradicts itself, another rule, HA or the cluster;
   * - `NoGuests`: the setting currently matches nothing, or omits part of the cluster;
   * - `Unmatched`: an exclusion currently matches nothing;
   * - `Unhonoured`: guests have ProxLB tags that plans do not follow;
   * - `Overfill`: a drain pushes the memory of other nodes above `relieveAbove`;
   * - `Overload`: a drain pushes only their CPU above it, which slows guests down but does not kill them;
   * - `Unreported`: `relieveAbove` limits a metric that some nodes do not report;
   * - `UnstatedCache`: a node may have a ZFS cache that it does not report and that the policy does not state.
   *   Its `reason` is whole sentences.
   */
  readonly kind:
    | 'Conflict'
    | 'NoGuests'
    | 'Unmatched'
    | 'Unhonoured'
    | 'Overfill'
    | 'Overload'
    | 'Unreported'
    | 'UnstatedCache';
  /** A phrase that follows the subject. */
  readonly reason: string;
}

/** A requirement of the policy that the current placement does not meet. */
export type Violation = Pick<PlacementProblem, 'subject' | 'reason'>;

/**
 * Why a plan ignores a CPU imbalance above the tolerance:
 * - `Burst`: it is short-lived;
 * - `Harmless`: it has lasted for hours, but no node is short of CPU;
 * - `NotWorthwhile`: it has lasted for hours, but no migration would pay off;
 * - `Unknown`: there is not enough CPU history yet.
 */
export type AcceptedCpuSpread = 'Burst' | 'Harmless' | 'NotWorthwhile' | 'Unknown';

export interface Plan extends LoadFindings {
  readonly strategy: StrategyName;
  readonly result: PlanResult;
  readonly imbalance: Imbalance;
  /** Cslb's imbalance by real use. It is set only if `imbalance` is that of pve-cslb, by load averages. */
  readonly imbalanceByUse?: number | undefined;
  /** All nodes, sorted by name. */
  readonly nodes: readonly NodeAssessment[];
  /**
   * How completely this plan balances the load. After an `InPart` plan has run, the next plan is made with
   * `BalanceSettings.continues` set.
   */
  readonly evensOut: 'No' | 'InPart' | 'Wholly';
  /** The resources whose spread the migrations are meant to lower. Only Optimize sets this, with `evensOut`. */
  readonly evenedResources?: readonly Resource[];
  /** Whether the load was well within the tolerance a few minutes ago, so the imbalance may be transient. */
  readonly imbalanceIsNew: boolean;
  readonly cpuSpread?: AcceptedCpuSpread;
  /** Set if `cpuSpread` is accepted because a search has found no migration, now or for `acceptedCpuSpread`. */
  readonly cpuSearch?: 'Fruitless' | 'Reused';
  /** The nodes above `contentionThreshold`, or nearly out of memory, if the plan moves no guest. */
  readonly unrelievedNodes?: readonly Pick<FullNode, 'name' | 'resource'>[];
  /**
   * Whether the migrations count towards `remainingDailyMigrations`, or are exempt from it. Absent if there is
   * no daily limit, or nothing to migrate even without it.
   */
  readonly countsTowardsDailyLimit?: boolean;
  /** The VMIDs of the guests that would migrate if `remainingDailyMigrations` allowed it. */
  readonly postponed?: readonly number[];
  /** The migrations in execution order. */
  readonly migrations: readonly PlannedMigration[];
  /** Set if a plan that repeats its rounds, or a forecast, ends before the job is done. */
  readonly leavesWork?: boolean | undefined;
  /** The migrations that show `leavesWork`. Their guests are examined too, because they may be unable to move. */
  readonly nextRound?: readonly PlannedMigration[];
  /** The rounds that are expected to follow this plan, and their result. Only a preview of Cslb has it. */
  readonly forecast?: Pick<Plan, 'migrations' | 'predicted' | 'nodes' | 'postponed'>;
  /** How many guests a later round of the forecast wanted to move, but could not read. */
  readonly unreadInForecast?: number;
  /** The imbalance expected after all migrations; equals `imbalance` when there are none. */
  readonly predicted: Imbalance;
  /** Guests that may not move, each with the first reason found. Sorted by VMID. */
  readonly skipped: readonly SkippedGuest[];
  /** Whether planning timed out. If so, a better plan may exist. */
  readonly cutShort: boolean;
  /** The configuration problems. Problems with exclusions come first, and the others are sorted by subject. */
  readonly problems: readonly PlacementProblem[];
  /** The full nodes, sorted by name. Any entry makes the cluster unbalanced. Cslb lists them only if it is. */
  readonly fullNodes: readonly FullNode[];
  /** The value of `ignoreBelow` if every node is below it. The cluster then counts as balanced. */
  readonly idleBelow: number | undefined;
  /**
   * The number of guests that break required rules or are on drained nodes, before and after the plan. Always
   * 0 under Cslb, which neither repairs rules nor drains nodes.
   */
  readonly unmet: { readonly before: number; readonly after: number };
  /** How many guests in `unmet.before` are on drained nodes. Only Optimize sets this, during a drain. */
  readonly undrained?: number;
  /** The required rules that are broken now and the drained nodes that have guests. Only Cslb lists them. */
  readonly violations?: readonly Violation[];
  /** Set if Cslb has asked for the relief of Optimize, whose findings these are. Any migrations are then that relief. */
  readonly relief?: Pick<Plan, 'result' | 'imbalance' | 'fullNodes' | 'unrelievedNodes'>;
  /** What Optimize would do. It is set only under Cslb (see `optimize-advice.ts`). */
  readonly advice?: StrategyAdvice | undefined;
  /** Set if the plan is a policy's, and is exhausted. */
  readonly impasse?: Impasse | undefined;
  /** The result of the failover check before any migration. It is set only with `Placement.failures`. */
  readonly nodeLoss?: NodeLoss;
}

/** Returns the plan's findings without its migrations. */
export function withoutMigrations({
  leavesWork: _,
  nextRound: __,
  estimatedNodes: ___,
  ...plan
}: Plan): Plan {
  return {
    ...plan,
    migrations: [],
    predicted: plan.imbalance,
    nodes: plan.nodes.map(({ planned: _planned, ...node }) => node),
    evensOut: 'No',
    unmet: { ...plan.unmet, after: plan.unmet.before },
  };
}
