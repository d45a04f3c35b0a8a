import { measureBudgets } from '../../constraints/limit-check.ts';
import { measureOvercommitment } from '../../constraints/overcommitment.ts';
import type { Saturations } from '../../constraints/saturated-nodes.ts';
import { availableMemoryBytes, whyNotATarget } from '../../constraints/target-block.ts';
import { limitsFor, type TargetLimit } from '../../constraints/target-limits.ts';
import { expectedGrowthBytes, halfwayLimit } from '../../load/halfway-memory.ts';
import { memoryDemandBytes, requiredFreeBytes, retainedMemoryBytes } from '../../load/load.ts';
import { type ExcessPressure, excessPressure } from '../../load/pressure.ts';
import { expectedLoadOn } from '../../model/attempt-settings.ts';
import type { Cluster, Guest, OnlineNode } from '../../model/cluster.ts';
import { isDrained, isExcludedNode } from '../../model/exclusions.ts';
import { onlyRepairs, pursues } from '../../model/goals.ts';
import { compareGuests, compareNames } from '../../model/order.ts';
import type { BalanceSettings, Resource } from '../../model/plan.ts';
import { TIGHT_MEMORY } from '../../model/thresholds.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import { type AllowedTargets, findAllowedTargets } from './allowed-targets.ts';
import { type BudgetArrays, compileBudgets } from './budget-arrays.ts';
import { type CopiedDisks, findCopiedDisks } from './copied-disks.ts';
import { findHiddenBudget, type HiddenBudget, hiddenBytesWith } from './hidden-budget.ts';
import { countMisplaced, ruleAgainst } from './must-leave.ts';
import { reachableSpread } from './reachable-spread.ts';
import { loadsWithStopped, type ResourceLoad, reliefThresholds, resourceLoads } from './resource-load.ts';
import { findRules, type Rules, withoutRepairs } from './rules.ts';
import { findSaturatedUnits, type SaturatedUnits } from './saturated-units.ts';
import { countedFractions, spreadGoals } from './spread-goals.ts';
import { at, interleaved } from './typed-arrays.ts';
import { migrationCostBytes, mustRestart, sumsOf, type Unit, unitGuests } from './unit.ts';

/**
 * The input of the search. Nodes and units are identified by their indexes in `nodes` and `units`, and most
 * other data is in typed arrays. ../README.md defines the terms.
 */
export interface Problem {
  /** Whether the tighter overcommit limits of strict mode apply (see `measureOvercommitment`). */
  readonly isStrict: boolean;
  /** The online nodes that are not excluded, sorted by name. */
  readonly nodes: readonly OnlineNode[];
  /** Whether each node counts towards the spread. Drained nodes do not. */
  readonly isCounted: readonly boolean[];
  readonly units: readonly Unit[];
  /** The initial node of each unit. */
  readonly origin: Int16Array;
  /** For each unit, the number of its guests that must leave their initial node. */
  readonly misplaced: Int16Array;
  /** For each unit, the display name of the rule that forbids its initial node, if any rule does. */
  readonly forbiddenBy: readonly (string | undefined)[];
  /** The migration cost of each unit, in bytes. */
  readonly migrationCost: Float64Array;
  /** A flag for each unit. 1 means that the unit must not move, because its migration would hardly help. */
  readonly held: Uint8Array;
  readonly memoryBudget: MemoryBudget;
  /** A node whose memory is fuller than this is nearly out of it: its guests can hardly grow any more. */
  readonly tightMemory: number;
  /** How full a node may be halfway through an exchange. It is absent if the thresholds apply then too. */
  readonly halfway: Halfway | undefined;
  readonly memoryCeiling: BalanceSettings['memoryCeiling'];
  readonly recentFailures: BalanceSettings['recentFailures'];
  readonly copiedDisks: CopiedDisks;
  /** The memory with which each unit counts towards the overcommit limit, in GiB. */
  readonly committedGib: Float64Array;
  readonly budgets: readonly BudgetArrays[];
  /** The limits for the purpose of this search. An urgent migration may have fewer (see `mayMoveUnit`). */
  readonly limits: readonly TargetLimit[];
  readonly saturated: SaturatedUnits | undefined;
  /** Whether saturated nodes receive guests, because nothing else ends a lack of memory. */
  readonly allowsSaturatedTargets?: boolean;
  readonly resources: readonly CountedResource[];
  /** The capacity by node and resource (see `slotOf`). Every value is positive. */
  readonly capacity: Float64Array;
  /** The total usage by node and resource. */
  readonly used: Float64Array;
  /** The part of `used` that HA has yet to add. It raises no threshold, so it can make a node too full. */
  readonly expected: Float64Array;
  /** The usage by unit and resource that limits count with (see `demandOn`). */
  readonly demand: Float64Array;
  /**
   * Like `used` and `demand`, for the spread. A unit has the same size on every node here, so that a move neither
   * adds nor removes load (docs/development/decisions/memory-account.md).
   */
  readonly rated: { readonly used: Float64Array; readonly size: Float64Array };
  /**
   * The usage threshold by node and resource, or Infinity if there is none. Guests are moved off a node above
   * its threshold even if the cluster is balanced.
   */
  readonly threshold: Float64Array;
  /**
   * The pressure stall (PSI) readings that exceed their limit, by node and resource. A node under pressure
   * accepts guests only if a rule or a drain requires the migration.
   */
  readonly pressure: readonly (ExcessPressure | undefined)[];
  /** Whether the plan has the goal `Balance`. If not, spreads are ignored. */
  readonly evensOutLoad: boolean;
  /** Whether the plan has neither the goal `Balance` nor `Relief`. */
  readonly onlyRepairs: boolean;
  /** Whether a drain is discarded if it fills another node above its threshold (`overfill: Never`). */
  readonly waitsForCapacity: boolean;
  /**
   * Spreads are ignored if every node's utilisation is below this value. If a node currently exceeds the
   * policy's `ignoreBelow`, this value is 0. Otherwise the search could settle for bringing that node just
   * below `ignoreBelow`, which would not be a lasting fix.
   */
  readonly ignoreBelow: number;
  /**
   * The upper limit for any spread that exceeds its `targetSpread`. The limit keeps the search from
   * unbalancing one resource in order to balance the other.
   */
  readonly ceiling: number;
  readonly tolerance: number;
  /** The value of `BalanceSettings.minimumGain`. */
  readonly minimumGain: number;
  /** Whether each node accepts guests. */
  readonly mayReceive: readonly boolean[];
  readonly allowedTargets: AllowedTargets;
  readonly rules: Rules;
  /** The loads if all stopped guests were running. */
  readonly withStopped: Pick<Problem, 'used' | 'demand'>;
  /** The nodes that each unit's guests left recently. */
  readonly left: readonly (readonly number[])[];
  /** Whether each unit is hard to migrate, and moves only for a rule, a drain or a lack of memory. */
  readonly isLastResort: readonly boolean[];
  /** Whether the target has CPU capacity for the unit's bursts. This is absent if bursts do not matter. */
  readonly absorbsPeaks?: (unit: number, target: number) => boolean;
  /** Whether every migration that no rule or drain requires must satisfy `leavesHeadroom`. */
  readonly keepsHeadroom?: boolean;
  /** Whether a node may exceed its CPU threshold halfway through an exchange of guests. */
  readonly allowsCpuExcess?: boolean;
  /** Whether it may also exceed its memory threshold then. The caller has to check `halfwayRoomBytes`. */
  readonly allowsMemoryExcess?: boolean;
  /** Whether the search is a quick first attempt, which leaves out simulated annealing. */
  readonly isFirstAttempt?: boolean;
  /** Whether annealing is left out if a drain cannot fit, and ends early in a large cluster. A maintenance makes many plans. */
  readonly annealsBriefly?: boolean;
}

/** The limit of `halfway-memory.ts`, with the `expectedGrowthBytes` of each node's initial guests and of each unit. */
interface Halfway {
  readonly limit: number;
  readonly nodeGrowth: Float64Array;
  readonly unitGrowth: Float64Array;
}

/** A resource whose weight is not 0. */
export interface CountedResource extends Pick<ResourceLoad, 'name' | 'share'> {
  /** Whether the resource is left out of balancing. The search then only keeps its spread from widening. */
  readonly isIgnored: boolean;
  /** Whether the spread is too wide, so that guests move in order to lower it. */
  readonly isUneven: boolean;
  /** The desired spread (see `spreadGoals`). */
  readonly wanted: number;
  /**
   * The spread that the search aims for. It equals `wanted` if that looks reachable. Otherwise it is slightly
   * above the lowest reachable spread.
   */
  readonly targetSpread: number;
}

/** The memory that nodes have available and that units need, in bytes. */
export interface MemoryBudget {
  /** The available memory of each node. It is negative if the node is already using its reserved memory. */
  readonly free: Float64Array;
  /** The memory of each node that guests may not use. */
  readonly reserved: Float64Array;
  /** The memory that must be free on a target before each unit arrives. */
  readonly demand: Float64Array;
  /** The memory that each unit uses on its target. It may be less than `demand`. */
  readonly taken: Float64Array;
  /** The part of `taken` that each unit's initial node does not get back (see `Guest.memoryRetainedBytes`). */
  readonly retained: Float64Array;
  /** What units may bring beyond `taken`. It may use the reserved memory. */
  readonly hidden: HiddenBudget | undefined;
  /** Whether all guests of each unit are stopped. */
  readonly stopped: readonly boolean[];
}

/** `Problem.tightMemory` is at most this far below `relieveAbove.memory`. */
const TIGHT_MEMORY_MARGIN = 0.03;

export function buildProblem(
  cluster: Cluster,
  movable: readonly Unit[],
  index: ClusterIndex,
  settings: BalanceSettings & { readonly ignoresCpuSpread?: boolean; readonly saturations?: Saturations },
  isStrictMode = false,
): Problem {
  const nodes = countedNodes(cluster, settings);
  const names = nodes.map(({ name }) => name);
  const nodeOf = new Map(names.map((name, position) => [name, position]));
  const units = movable
    .filter(({ guest }) => nodeOf.has(guest.node))
    .sort((left, right) => compareGuests(left.guest, right.guest));
  const origin = new Int16Array(units.map(({ guest }) => nodeOf.get(guest.node) ?? 0));
  const isCounted = names.map((name) => !isDrained(name, settings.placement));
  const mayReceive = nodes.map((node) => whyNotATarget(node, settings) === undefined);
  const saturated = settings.saturations && findSaturatedUnits(units, nodes, settings.saturations);
  const loads = resourceLoads(nodes, units, settings, saturated?.freesNoCpu);
  const isIdle = loads.every((load) =>
    countedFractions(load, isCounted).every((share) => share < settings.ignoreBelow),
  );
  const pressures = loads.map(({ name }) => nodes.map((node) => excessPressure(node, name, settings)));
  const expectedLoads = names.map((name) => expectedLoadOn(name, settings));
  const expected = Float64Array.from(
    expectedLoads.flatMap((load) =>
      loads.map(({ name }) => (name === 'cpu' ? load?.busyCpus : load?.memoryBytes) ?? 0),
    ),
  );
  const used = interleaved(loads.map((load) => load.used)).map((amount, slot) => amount + at(expected, slot));
  const rules = findRules(units, names, index);
  const overcommitment = measureOvercommitment(index, isStrictMode);
  return {
    isStrict: overcommitment.isStrict,
    nodes,
    isCounted,
    units,
    origin,
    misplaced: new Int16Array(units.map((unit) => countMisplaced(unit, index, settings))),
    forbiddenBy: units.map((unit) => ruleAgainst(unit, index)),
    migrationCost: sumsOf(units, (guest) => migrationCostBytes(guest, index)),
    held: new Uint8Array(units.length),
    memoryBudget: {
      free: Float64Array.from(
        nodes,
        (node, position) =>
          availableMemoryBytes(node, index, settings.placement) - (expectedLoads[position]?.freeBytes ?? 0),
      ),
      reserved: Float64Array.from(
        nodes,
        ({ stats }) => stats.memoryTotalBytes * settings.placement.memoryReserveFraction,
      ),
      demand: sumsOf(units, requiredFreeBytes),
      taken: sumsOf(units, memoryDemandBytes),
      retained: sumsOf(units, retainedMemoryBytes),
      hidden: findHiddenBudget(units, nodes, index),
      stopped: units.map((unit) => unitGuests(unit).every(({ status }) => status === 'stopped')),
    },
    tightMemory: Math.max(TIGHT_MEMORY, settings.relieveAbove.memory - TIGHT_MEMORY_MARGIN),
    halfway: halfwayOf(cluster, nodes, units, settings),
    memoryCeiling: settings.memoryCeiling,
    recentFailures: settings.recentFailures,
    copiedDisks: findCopiedDisks(units, nodes, origin, index),
    committedGib: sumsOf(units, overcommitment.memory.taken),
    budgets: compileBudgets(measureBudgets(index, overcommitment), units, nodes),
    limits: limitsFor('Balance'),
    saturated,
    resources: spreadGoals(loads, isCounted, settings).map(({ load, ...goal }) => ({
      ...goal,
      name: load.name,
      share: load.share,
      targetSpread: Math.max(goal.wanted, reachableSpread(load, isCounted, mayReceive, origin)),
    })),
    capacity: interleaved(loads.map(({ capacity }) => capacity)),
    used,
    expected,
    demand: interleaved(loads.map(({ demand }) => demand)),
    rated: { used, size: interleaved(loads.map(({ size }) => size)) },
    threshold: interleaved(
      loads.map((load, resource) => reliefThresholds(load, isCounted, settings, pressures[resource] ?? [])),
    ),
    pressure: nodes.flatMap((_, node) => pressures.map((ofNodes) => ofNodes[node])),
    evensOutLoad: pursues(settings, 'Balance'),
    onlyRepairs: onlyRepairs(settings),
    waitsForCapacity: settings.placement.waitsForCapacity === true,
    ignoreBelow: isIdle ? settings.ignoreBelow : 0,
    ceiling: Number.POSITIVE_INFINITY,
    tolerance: settings.tolerance,
    minimumGain: settings.minimumGain,
    mayReceive,
    allowedTargets: findAllowedTargets(units, nodes, mayReceive, index),
    rules: pursues(settings, 'Rules') ? rules : withoutRepairs(rules),
    isLastResort: units.map((unit) => unitGuests(unit).some((guest) => movesAsLastResort(guest, settings))),
    withStopped: loadsWithStopped(cluster, nodes, units, loads),
    left: units.map((unit) => {
      const bans = unitGuests(unit).flatMap((guest) => guest.returnBans ?? []);
      return bans.flatMap(({ node }) => nodeOf.get(node) ?? []);
    }),
  };
}

function halfwayOf(
  cluster: Cluster,
  nodes: readonly OnlineNode[],
  units: readonly Unit[],
  settings: BalanceSettings,
): Halfway | undefined {
  const limit = halfwayLimit(cluster, settings);
  if (limit === undefined || !pursues(settings, 'Relief')) return undefined;
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
  return {
    limit,
    nodeGrowth: Float64Array.from(nodes, ({ name }) => expectedGrowthBytes(byNode.get(name) ?? [])),
    unitGrowth: sumsOf(units, (guest) => expectedGrowthBytes([guest])),
  };
}

/** Whether the guest is movable only because the plan is a last resort (see `last-resort.ts`). */
function movesAsLastResort(
  guest: Guest,
  { usesLastResort, startedGuestsMayLeave }: BalanceSettings,
): boolean {
  if (usesLastResort && guest.hardToMigrateUntil !== undefined) return true;
  return startedGuestsMayLeave !== undefined && guest.startCooldownUntil !== undefined;
}

/** Returns the resource's position in `Problem.resources`, or -1 if its weight is 0. */
export function resourceIndex({ resources }: Problem, resource: Resource | undefined): number {
  return resources.findIndex(({ name }) => name === resource);
}

/** Returns the index of a node's or a unit's value in the arrays that have one for each resource. */
export function slotOf({ resources }: Problem, row: number, resource: number): number {
  return row * resources.length + resource;
}

/** Returns how much of a resource the unit's arrival on the node takes, which is what its departure frees. */
export function demandOn(problem: Problem, unit: number, resource: number, node: number): number {
  const amount = problem.demand[slotOf(problem, unit, resource)] ?? 0;
  if (node !== (problem.origin[unit] ?? 0)) return amount;
  if (problem.resources[resource]?.name === 'memory')
    return amount - (problem.memoryBudget.retained[unit] ?? 0);
  return problem.saturated?.freesNoCpu[unit] ? 0 : amount;
}

/** Like `demandOn`, for one of `Problem.budgets`. */
export function spentOn(
  { origin }: Problem,
  { taken, freed }: BudgetArrays,
  unit: number,
  node: number,
): number {
  return (node === origin[unit] ? freed : taken)[unit] ?? 0;
}

/** Like `demandOn`, for `MemoryBudget.free`. */
export function takenOn(
  { memoryBudget: { taken, retained }, origin }: Problem,
  unit: number,
  node: number,
): number {
  return (taken[unit] ?? 0) - (node === (origin[unit] ?? 0) ? (retained[unit] ?? 0) : 0);
}

/** Returns how much of `MemoryBudget.free` a target must have before the unit joins the arrivals in the tally. */
export function neededOn(
  { memoryBudget }: Problem,
  tally: Float64Array,
  unit: number,
  target: number,
): number {
  const { demand, taken, reserved, hidden, stopped } = memoryBudget;
  if (hidden === undefined || stopped[unit] === true) return at(demand, unit);
  const physicalBytes = at(taken, unit) + hiddenBytesWith(hidden, tally, unit, target);
  return Math.max(at(demand, unit), physicalBytes - at(reserved, target));
}

/** Whether a guest of the unit is down while it migrates. */
export function isRestarted({ units }: Problem, unit: number): boolean {
  const moved = units[unit];
  return moved !== undefined && unitGuests(moved).some(mustRestart);
}

/** Returns the nodes that take part in the search, which become `Problem.nodes`. */
export function countedNodes({ nodes }: Cluster, { exclusions }: BalanceSettings): readonly OnlineNode[] {
  return nodes
    .filter((node) => node.availability === 'Online')
    .filter((node) => !isExcludedNode(node.name, exclusions) && hasCapacity(node))
    .sort((left, right) => compareNames(left.name, right.name));
}

/** Whether the node reports both memory and CPUs. Otherwise its stats cannot be trusted. */
export function hasCapacity({ stats }: OnlineNode): boolean {
  return stats.memoryTotalBytes > 0 && stats.cpuThreads > 0;
}
