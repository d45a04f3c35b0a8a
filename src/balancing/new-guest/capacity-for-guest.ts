import { hasBudgets, withoutBudgets } from '../constraints/budget.ts';
import { partitionGuests } from '../constraints/movable-guests.ts';
import { nodeWithGuest } from '../load/load.ts';
import { accountMemory } from '../load/memory-account.ts';
import { type Cluster, type Guest, onlineNodes } from '../model/cluster.ts';
import { sortCluster } from '../model/order.ts';
import type { BalanceSettings, Utilization } from '../model/plan.ts';
import { type Migration, reachedIfPossible } from '../optimize/order/migration-order.ts';
import { buildProblem, hasCapacity, type Problem } from '../optimize/problem/problem.ts';
import { at } from '../optimize/problem/typed-arrays.ts';
import { formUnits, type Unit } from '../optimize/problem/unit.ts';
import { searchRound } from '../optimize/search/search-round.ts';
import { currentAssignment, moveUnit } from '../optimize/state/assignment.ts';
import { deadlinesOf, type TimeCheck } from '../optimize/state/deadlines.ts';
import { overfullOf } from '../optimize/state/full-nodes.ts';
import { usedSharesOf } from '../optimize/state/spread.ts';
import { indexCluster } from '../rules/cluster-index.ts';
import type { ExpectedGuest } from './new-guest.ts';

/** The migrations that free enough capacity on a node for a new guest. */
export interface CapacityForGuest extends Utilization {
  /** The chosen node. The utilisation fields give this node's load after the new guest has been added. */
  readonly node: string;
  /** The migrations in execution order. No migration leaves a node short of memory. */
  readonly migrations: readonly CapacityMigration[];
}

export interface CapacityMigration extends Unit {
  readonly source: string;
  readonly target: string;
}

/** The name of the placeholder node that holds the new guest. Real node names cannot contain spaces. */
const PLACEHOLDER_NODE = 'new guest';

/**
 * Finds migrations that free capacity for a new guest that currently fits on no node. To do so, it puts the
 * guest on a placeholder node and plans a drain of that node. Returns undefined if no solution is found that
 * keeps every node below `relieveAbove`. The result exceeds a budget, such as `placement.overcommit`, only if there
 * is no other way.
 */
export function findCapacityForGuest(
  { cluster, guest }: ExpectedGuest,
  given: BalanceSettings,
  shouldStop: TimeCheck = () => false,
): CapacityForGuest | undefined {
  const settings: BalanceSettings = {
    ...given,
    strategy: 'Optimize',
    goals: ['Drain'],
    placement: { ...given.placement, drainNodes: [...given.placement.drainNodes, PLACEHOLDER_NODE] },
  };
  const waiting = {
    cluster: accountMemory(sortCluster(cluster), settings),
    guest: { ...guest, node: PLACEHOLDER_NODE },
  };
  const found = search(waiting, settings, shouldStop);
  if (found !== undefined || !hasBudgets(settings.placement)) return found;
  return search(waiting, { ...settings, placement: withoutBudgets(settings.placement) }, shouldStop);
}

function search(
  { cluster, guest }: ExpectedGuest,
  settings: BalanceSettings,
  shouldStop: TimeCheck,
): CapacityForGuest | undefined {
  const problem = buildPlacementProblem(cluster, guest, settings);
  const unit = problem?.units.findIndex((each) => each.guest === guest) ?? -1;
  if (problem === undefined || unit === -1) return undefined;
  const found = searchRound(problem, deadlinesOf(shouldStop))?.migrations ?? [];
  const arrival = found.findLast((each) => each.unit === unit);
  if (arrival === undefined) return undefined;
  const before = found.slice(0, found.indexOf(arrival)).filter((each) => each.unit !== unit);
  const needed = withoutUnneededMigrations(problem, before, arrival);
  return fullnessAfter(problem, [...needed, arrival]) > 0 ? undefined : describe(problem, needed, arrival);
}

function buildPlacementProblem(
  cluster: Cluster,
  guest: Guest,
  settings: BalanceSettings,
): Problem | undefined {
  const referenceNode = onlineNodes(cluster).find(hasCapacity);
  if (referenceNode === undefined) return undefined;
  const stats = { ...referenceNode.stats, cpuUsedShare: 0, memoryUsedBytes: 0 };
  const place = nodeWithGuest(guest, {
    name: PLACEHOLDER_NODE,
    availability: 'Online',
    uptimeSeconds: 0,
    stats,
  });
  const all = { ...cluster, guests: [...cluster.guests, guest] };
  // Leave the placeholder node out of the index. Otherwise placement rules would count it as a real node, and
  // targets would have to be compatible with its CPU.
  const index = indexCluster(all, settings);
  const { movable } = partitionGuests(index);
  const units = [...formUnits(movable, index), { guest, companions: [] }];
  const problem = buildProblem({ ...all, nodes: [...cluster.nodes, place] }, units, index, settings);
  const misplaced = Int16Array.from(problem.units, (unit) => Number(unit.guest === guest));
  return withoutAffinities({ ...problem, misplaced });
}

/**
 * Stops the search from repairing broken Affinity rules: removes these rules, and keeps their guests where
 * they are. Does nothing if the new guest itself belongs to an Affinity rule.
 */
function withoutAffinities(problem: Problem): Problem {
  const { ofUnit } = problem.rules.affinities;
  if (ofUnit.some((rules, unit) => rules.length > 0 && at(problem.misplaced, unit) > 0)) return problem;
  const held = Uint8Array.from(ofUnit, (rules) => Number(rules.length > 0));
  const affinities = { rules: [], ofUnit: ofUnit.map(() => []) };
  return { ...problem, held, rules: { ...problem.rules, affinities } };
}

/** Removes the migrations that the new guest does not need, such as those that repair a rule. */
function withoutUnneededMigrations(
  problem: Problem,
  before: readonly Migration[],
  arrival: Migration,
): readonly Migration[] {
  return before.reduceRight((needed, migration) => {
    const others = needed.filter((each) => each !== migration);
    return fullnessAfter(problem, [...others, arrival]) === 0 ? others : needed;
  }, before);
}

/** Returns how far nodes exceed `relieveAbove` after the migrations, or Infinity if a migration is impossible. */
function fullnessAfter(problem: Problem, migrations: readonly Migration[]): number {
  const reached = reachedIfPossible(problem, migrations);
  return reached === undefined ? Number.POSITIVE_INFINITY : overfullOf(reached);
}

function describe(problem: Problem, migrations: readonly Migration[], arrival: Migration): CapacityForGuest {
  const { nodes, units } = problem;
  const assignment = currentAssignment(problem);
  const nameOf = (node: number) => nodes[node]?.name ?? '';
  const described = migrations.flatMap(({ unit, target }) => {
    const source = at(assignment.place, unit);
    moveUnit(assignment, unit, target);
    const moved = units[unit];
    return moved === undefined ? [] : [{ ...moved, source: nameOf(source), target: nameOf(target) }];
  });
  moveUnit(assignment, arrival.unit, arrival.target);
  return { node: nameOf(arrival.target), ...usedSharesOf(assignment, arrival.target), migrations: described };
}
