import { ascending } from '../../../lib/collections.ts';
import { withoutBudgets } from '../../constraints/budget.ts';
import { partitionGuests } from '../../constraints/movable-guests.ts';
import { requiredFreeBytes } from '../../load/load.ts';
import { type Cluster, type Guest, onlineNodes } from '../../model/cluster.ts';
import type { BalanceSettings } from '../../model/plan.ts';
import type { UnitMove } from '../../optimize/order/migration-order.ts';
import { buildProblem, type Problem } from '../../optimize/problem/problem.ts';
import { at } from '../../optimize/problem/typed-arrays.ts';
import { formUnits, type Unit, unitGuests } from '../../optimize/problem/unit.ts';
import { searchExhaustively } from '../../optimize/search/exhaustive-search.ts';
import { searchGreedily } from '../../optimize/search/greedy-search.ts';
import { searchRound } from '../../optimize/search/search-round.ts';
import { type Assignment, currentAssignment } from '../../optimize/state/assignment.ts';
import { deadlinesOf, type TimeCheck } from '../../optimize/state/deadlines.ts';
import { findLoadGoal } from '../../optimize/state/load-goal.ts';
import { type ClusterIndex, indexCluster } from '../../rules/cluster-index.ts';
import { isExclusive, keepsTogether } from '../../rules/rule-types.ts';
import type { GuestRestart, PriorMigration } from '../model/verdict.ts';

/** The result of searching for nodes on which the guests of failed nodes can restart. */
export interface PlacementResult {
  readonly restarts: readonly GuestRestart[];
  readonly migrations: readonly PriorMigration[];
  /** The guests for which no node was found. */
  readonly unplaced: readonly Guest[];
  /** Whether the result is conclusive. If false, a longer search might still place all guests. */
  readonly isProven: boolean;
  /**
   * The guests that stay down because too few nodes or failure domains remain to satisfy their required
   * anti-affinity rule.
   */
  readonly keptApart: readonly Guest[];
}

/**
 * Finds a node for each guest of the lost nodes. If the guests do not fit, it tries to free capacity by
 * migrating other guests, as the planner does for a drain.
 *
 * @param cluster The cluster, including the lost nodes. The only guests on the lost nodes must be those that
 *   need a new node.
 */
export function searchPlacement(
  cluster: Cluster,
  lost: ReadonlySet<string>,
  given: BalanceSettings,
  shouldStop: TimeCheck,
): PlacementResult {
  const settings = settingsAfter(given, lost);
  const index = indexCluster(cluster, settings);
  const isLost = ({ node }: Guest) => lost.has(node);
  const keptApart = findExcessMembers(index, lost);
  const unplaced = cluster.guests.filter((guest) => isLost(guest) && !keptApart.has(guest));
  const found = { restarts: [], migrations: [], unplaced: [], isProven: true, keptApart: [...keptApart] };
  if (unplaced.length === 0) return found;
  if (onlineNodes(cluster).every(({ name }) => lost.has(name))) return { ...found, unplaced };
  const units = joinUnits(unplaced, index);
  const deadlines = deadlinesOf(shouldStop);
  const problemFor = (all: readonly Unit[]) => buildProblem(cluster, all, index, settings);

  const restarting = problemFor(units);
  const greedy = currentAssignment(restarting);
  searchGreedily({ assignment: greedy, goal: findLoadGoal(restarting), held: restarting.held, deadlines });
  const direct = { ...found, ...outcomeOf(greedy, [], lost) };
  if (direct.unplaced.length === 0) return direct;
  if (deadlines.isStopped()) return { ...direct, isProven: false };

  const others = partitionGuests(index).movable.filter((guest) => !isLost(guest));
  const problem = problemFor([...units, ...formUnits(others, index)]);
  if (isInfeasible(problem)) return direct;
  const exhaustiveOrder = searchExhaustively(problem, findLoadGoal(problem), deadlines);
  const order = exhaustiveOrder ?? searchRound(problem, deadlines);
  const best = order && outcomeOf(order.reached, order.migrations, lost);
  const isBetter = best !== undefined && best.unplaced.length < direct.unplaced.length;
  return {
    ...direct,
    ...(isBetter && best),
    isProven: exhaustiveOrder !== undefined && !deadlines.isStopped(),
  };
}

/**
 * Returns the settings for planning after a failure. Lost nodes are treated as drained, and the only
 * constraints are required rules and free memory.
 */
function settingsAfter(settings: BalanceSettings, lost: ReadonlySet<string>): BalanceSettings {
  const placement = withoutBudgets(settings.placement);
  return {
    ...settings,
    strategy: 'Optimize',
    goals: ['Drain'],
    unknownCopies: 'Ignore',
    exclusions: { ...settings.exclusions, nodes: [] },
    relieveAbove: { cpu: 1, memory: 1 },
    placement: {
      ...placement,
      rules: placement.rules.filter(({ enforcement }) => enforcement === 'Required'),
      spreadsKubernetesNodes: false,
      drainNodes: [...lost],
    },
  };
}

/** Converts an assignment into restarts, unplaced guests and the migrations that must come first. */
function outcomeOf({ problem, place }: Assignment, moves: readonly UnitMove[], lost: ReadonlySet<string>) {
  const nameOf = (node: number) => problem.nodes[node]?.name ?? '';
  const places = problem.units.flatMap((unit, position) =>
    lost.has(unit.guest.node)
      ? unitGuests(unit).map(
          (guest): GuestRestart => ({ guest, node: nameOf(at(place, position)), by: 'Admin' }),
        )
      : [],
  );
  const migrations = moves.flatMap(({ unit, source, target }) => {
    const moved = problem.units[unit];
    if (moved === undefined || lost.has(moved.guest.node)) return [];
    return unitGuests(moved).map((guest) => ({ guest, source: nameOf(source), target: nameOf(target) }));
  });
  return {
    restarts: places.filter(({ node }) => !lost.has(node)),
    unplaced: places.filter(({ node }) => lost.has(node)).map(({ guest }) => guest),
    migrations,
  };
}

/** Groups the guests that must start together. Required affinities that share a guest form one group. */
export function joinUnits(guests: readonly Guest[], index: ClusterIndex): readonly Unit[] {
  const left = new Map(guests.map((guest) => [guest.vmid, guest]));
  return guests.flatMap((guest) => {
    if (!left.delete(guest.vmid)) return [];
    const members = [guest];
    // The loop also visits the members that it adds.
    for (const member of members) {
      const rules = index.requiredRulesOf(member.vmid).filter(keepsTogether);
      for (const partner of rules.flatMap(({ vmids }) => vmids.flatMap((vmid) => left.get(vmid) ?? []))) {
        if (left.delete(partner.vmid)) members.push(partner);
      }
    }
    return [{ guest, companions: members.slice(1) }];
  });
}

/**
 * Returns the guests that must stay down because their required anti-affinity rule has more guests than there
 * are remaining nodes or failure domains. The largest guests are chosen to stay down.
 */
function findExcessMembers(index: ClusterIndex, lost: ReadonlySet<string>): ReadonlySet<Guest> {
  const open = onlineNodes(index).filter(({ name }) => !lost.has(name));
  const waiting = new Set<Guest>();
  for (const { vmids, domainOf } of index.placementRules.filter(isExclusive)) {
    const guests = vmids.flatMap((vmid) => index.guest(vmid) ?? []);
    const taken = new Set(guests.filter(({ node }) => !lost.has(node)).map(({ node }) => domainOf.get(node)));
    const free = new Set(open.map(({ name }) => domainOf.get(name)).filter((domain) => !taken.has(domain)));
    free.delete(undefined);
    const displaced = guests
      .filter((guest) => lost.has(guest.node) && !waiting.has(guest))
      .sort(ascending(requiredFreeBytes));
    for (const guest of displaced.slice(free.size)) waiting.add(guest);
  }
  return waiting;
}

/**
 * Whether placement is impossible even with migrations, because a guest fits on no node or the total demand
 * exceeds the free memory.
 */
function isInfeasible(problem: Problem): boolean {
  const { units, nodes, origin, misplaced, mayReceive, memoryBudget, allowedTargets } = problem;
  const maxFreeBytes = Float64Array.from(memoryBudget.free);
  for (const unit of units.keys()) {
    const node = at(origin, unit);
    if (at(misplaced, unit) === 0) maxFreeBytes[node] = at(maxFreeBytes, node) + at(memoryBudget.taken, unit);
  }
  let [free, needed] = [0, 0];
  for (const node of nodes.keys()) if (mayReceive[node]) free += Math.max(0, at(memoryBudget.free, node));
  for (const unit of units.keys()) {
    if (at(misplaced, unit) === 0) continue;
    needed += at(memoryBudget.taken, unit);
    const fits = (node: number) =>
      at(maxFreeBytes, node) >= at(memoryBudget.demand, unit) && allowedTargets.allows(unit, node);
    if (![...nodes.keys()].some(fits)) return true;
  }
  return needed > free;
}
