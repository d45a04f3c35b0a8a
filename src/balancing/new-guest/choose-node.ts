import { maxBy } from '../../lib/collections.ts';
import { BUDGET_SETTINGS, type BudgetSetting, settingOf } from '../constraints/budget.ts';
import { partitionGuests } from '../constraints/movable-guests.ts';
import { placementTargetBlock } from '../constraints/placement-block.ts';
import { targetBlock } from '../constraints/target-block.ts';
import { nodeUtilization } from '../diagnostics/node-assessment.ts';
import { nodeWithGuest } from '../load/load.ts';
import { accountMemory } from '../load/memory-account.ts';
import { describeTargetBlock, type TargetBlock } from '../model/block.ts';
import type { ClusterNode, OnlineNode } from '../model/cluster.ts';
import { compareNames, sortCluster } from '../model/order.ts';
import { type BalanceSettings, type NodeAssessment, type Resource, targetsOf } from '../model/plan.ts';
import { planOptimize } from '../optimize/optimize.ts';
import { buildProblem, hasCapacity } from '../optimize/problem/problem.ts';
import { EPSILON } from '../optimize/problem/spread-goals.ts';
import { formUnits } from '../optimize/problem/unit.ts';
import { type Assignment, currentAssignment, moveUnit } from '../optimize/state/assignment.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';
import { isBetterIgnoringCost, overcommittedOf, type Score, scoreOf } from '../optimize/state/objective.ts';
import { utilizationOf } from '../optimize/state/spread.ts';
import { indexCluster } from '../rules/cluster-index.ts';
import { type ExpectedGuest, modelNextGuest, withGuestOn, withStoppedRunning } from './new-guest.ts';

/** The best node for a new guest, and why the others are worse. */
export interface NodeChoice {
  /** The chosen node, or undefined if no node can take the guest. */
  readonly best: ConsideredNode | undefined;
  /**
   * Whether Optimize would leave the guest on the chosen node. This can be false in an unbalanced or nearly
   * full cluster.
   */
  readonly stays: boolean;
  /** The resources whose utilisation on the chosen node would exceed `relieveAbove` with the new guest. */
  readonly overfilled: readonly Resource[];
  /**
   * The load that the chosen node would have if its stopped guests were started. Set only if starting them
   * would push the node above `relieveAbove`.
   */
  readonly crowded: ConsideredNode | undefined;
  /** The other nodes: the eligible ones from best to worst, then the blocked ones by name. */
  readonly others: readonly RejectedNode[];
}

/** A node with the load that it would have with the new guest. */
export type ConsideredNode = Pick<NodeAssessment, 'name' | 'cpuUsedShare' | 'memoryUsedShare'>;

export interface RejectedNode extends ConsideredNode {
  /** A phrase that explains why the node was not chosen. */
  readonly whyNot: string;
}

/**
 * Chooses a node by required rules, and then by whether the guest fits below `relieveAbove` now. The other priorities
 * are those of the Optimize strategy, with the stopped guests running: balance, then preferred rules. Among equally
 * good nodes, the one with the lowest resulting utilisation wins.
 *
 * @param shouldStop Ends the trial plan that finds out whether the guest `stays`. It does not affect the choice.
 */
export function chooseNode(
  { cluster, guest }: ExpectedGuest,
  given: BalanceSettings,
  shouldStop: TimeCheck = () => false,
): NodeChoice {
  const settings: BalanceSettings = { ...given, strategy: 'Optimize' };
  const expected = { cluster: accountMemory(sortCluster(cluster), settings), guest };
  const { free, blocked } = partitionNodes(expected, settings);
  const [best, ...worse] = rank(expected, free, settings);
  if (best === undefined) {
    return { best: undefined, stays: false, overfilled: [], crowded: undefined, others: blocked };
  }
  const others = worse.map((each) => ({
    ...loadWith(expected, each.node),
    whyNot: `possible, but ${whyWorse(each, best, expected, settings)}`,
  }));
  const load = loadWith(expected, best.node);
  const overfilled = overfilledBy(load, settings);
  const crowded = crowdedLoad(expected, best.node, settings);
  const stays = !shouldStop() && wouldStay(expected, best.node, settings, shouldStop);
  return { best: load, stays, overfilled, crowded, others: [...others, ...blocked] };
}

/**
 * Chooses nodes for several identical guests in turn. Stops at the first guest that no node can take.
 *
 * @param count The number of guests, at least 1.
 */
export function chooseNodes(
  first: ExpectedGuest,
  count: number,
  settings: BalanceSettings,
  shouldStop?: TimeCheck,
): readonly NodeChoice[] {
  const choices: NodeChoice[] = [];
  let expected = first;
  while (choices.length < count) {
    const choice = chooseNode(expected, settings, shouldStop);
    choices.push(choice);
    if (choice.best === undefined) break;
    expected = modelNextGuest(expected, choice.best.name);
  }
  return choices;
}

/** Returns by which fraction a node exceeds `relieveAbove`, or 0. A threshold of 100% is switched off. */
function overfillOf(
  { cpuUsedShare = 0, memoryUsedShare = 0 }: ConsideredNode,
  { relieveAbove }: BalanceSettings,
): Readonly<Record<Resource, number>> {
  const beyond = (used: number, threshold: number) =>
    threshold < 1 && used > threshold + EPSILON ? used - threshold : 0;
  return {
    memory: beyond(memoryUsedShare, relieveAbove.memory),
    cpu: beyond(cpuUsedShare, relieveAbove.cpu),
  };
}

function overfilledBy(load: ConsideredNode, settings: BalanceSettings): readonly Resource[] {
  const overfill = overfillOf(load, settings);
  return (['memory', 'cpu'] as const).filter((resource) => overfill[resource] > 0);
}

/** Returns a node's load with the guest and its stopped guests, if those take a further resource above `relieveAbove`. */
function crowdedLoad(
  expected: ExpectedGuest,
  node: OnlineNode,
  settings: BalanceSettings,
): ConsideredNode | undefined {
  const overfilled = overfilledBy(loadWith(expected, node), settings);
  return withStoppedRunning(expected)
    .cluster.nodes.filter(({ name }) => name === node.name)
    .map((later) => loadWith(expected, later))
    .find((load) => overfilledBy(load, settings).length > overfilled.length);
}

function wouldStay(
  expected: ExpectedGuest,
  { name }: OnlineNode,
  settings: BalanceSettings,
  shouldStop: TimeCheck,
): boolean {
  const { migrations } = planOptimize(withGuestOn(expected, name), settings, shouldStop);
  return !targetsOf(migrations).has(expected.guest.vmid);
}

/** Separates the nodes that may take the guest from the others. Both lists keep the cluster's order. */
function partitionNodes(
  expected: ExpectedGuest,
  settings: BalanceSettings,
): { readonly free: readonly OnlineNode[]; readonly blocked: readonly RejectedNode[] } {
  const { cluster, guest } = expected;
  const index = indexCluster({ ...cluster, guests: [...cluster.guests, guest] }, settings);
  const free: OnlineNode[] = [];
  const blocked: RejectedNode[] = [];
  for (const node of cluster.nodes) {
    const block = targetBlock(guest, node, index) ?? withoutCapacity(node);
    if (block === undefined && node.availability === 'Online') free.push(node);
    if (block) blocked.push({ ...loadWith(expected, node), whyNot: describeTargetBlock(block, node.name) });
  }
  return { free, blocked };
}

function withoutCapacity(node: ClusterNode): TargetBlock | undefined {
  return node.availability === 'Online' && !hasCapacity(node)
    ? { kind: 'TargetUnavailable', why: 'reports no CPU or no memory' }
    : undefined;
}

interface RankedNode {
  readonly node: OnlineNode;
  /** How far the node exceeds `relieveAbove` with the guest but without its stopped guests, as a fraction. */
  readonly overfill: Readonly<Record<Resource, number>>;
  /** Optimize's score for the whole cluster if the guest is placed on this node, and the stopped guests run. */
  readonly score: Score;
  /** The part of `score.overcommitted` that each setting accounts for. */
  readonly excesses: ReadonlyMap<BudgetSetting, number>;
  /** The node's highest utilisation of any resource, including the guest. */
  readonly fullness: number;
}

/** Ranks the eligible nodes, best first. */
function rank(
  expected: ExpectedGuest,
  free: readonly OnlineNode[],
  settings: BalanceSettings,
): readonly RankedNode[] {
  const [first] = free;
  if (first === undefined) return [];
  const cluster = withGuestOn(withStoppedRunning(expected), first.name);
  const index = indexCluster(cluster, settings);
  const guest = { ...expected.guest, node: first.name };
  const movable = partitionGuests(index).movable.filter(({ vmid }) => vmid !== guest.vmid);
  const others = formUnits(movable, index);
  // Add the new guest to the movable guests even if it cannot migrate, because it must be tried on each node.
  const problem = buildProblem(cluster, [...others, { guest, companions: [] }], index, settings);
  const assignment = currentAssignment(problem);
  const unit = problem.units.findIndex((each) => each.guest.vmid === guest.vmid);
  return free
    .map((node) => {
      const position = problem.nodes.findIndex(({ name }) => name === node.name);
      moveUnit(assignment, unit, position);
      const fullness = Math.max(...utilizationOf(assignment, position));
      const overfill = overfillOf(loadWith(expected, node), settings);
      return { node, overfill, score: scoreOf(assignment), excesses: excessesOf(assignment), fullness };
    })
    .sort(compareRanked);
}

function excessesOf({ problem, room }: Assignment): RankedNode['excesses'] {
  const settings = problem.budgets.map(({ limit }) => settingOf(limit));
  const roomOf = (setting: BudgetSetting) => room.filter((_, budget) => settings[budget] === setting);
  return new Map(BUDGET_SETTINGS.map((each) => [each, overcommittedOf({ problem, room: roomOf(each) })]));
}

/** Compares which thresholds are exceeded, and then by how much. Memory counts first, because a lack of CPU only slows guests down. */
function compareOverfill({ overfill: left }: RankedNode, { overfill: right }: RankedNode): number {
  const byThreshold = (resource: Resource) => Number(left[resource] > 0) - Number(right[resource] > 0);
  return byThreshold('memory') || byThreshold('cpu') || left.memory - right.memory || left.cpu - right.cpu;
}

function compareRanked(left: RankedNode, right: RankedNode): number {
  const order = left.score.unmet - right.score.unmet || compareOverfill(left, right);
  if (order !== 0) return order;
  if (isBetterIgnoringCost(left.score, right.score)) return -1;
  if (isBetterIgnoringCost(right.score, left.score)) return 1;
  return left.fullness - right.fullness || compareNames(left.node.name, right.node.name);
}

function loadWith({ guest }: ExpectedGuest, node: ClusterNode): ConsideredNode {
  return { name: node.name, ...nodeUtilization(nodeWithGuest(guest, node)) };
}

/** Explains why an eligible node was not chosen. */
function whyWorse(
  ranked: RankedNode,
  best: RankedNode,
  expected: ExpectedGuest,
  settings: BalanceSettings,
): string {
  const { node, score } = ranked;
  if (score.unmet > best.score.unmet) {
    const index = indexCluster(withGuestOn(expected, best.node.name), settings);
    const block = placementTargetBlock({ ...expected.guest, node: best.node.name }, node.name, index);
    return block ? describeTargetBlock(block, node.name) : 'more guests would break required rules';
  }
  if (compareOverfill(ranked, best) > 0) return 'a node would be too full (see relieveAbove)';
  if (score.overfull > best.score.overfull) {
    const when = crowdedLoad(expected, node, settings) ? ' once its stopped guests run' : '';
    return `a node would be too full${when} (see relieveAbove)`;
  }
  const exceeded = maxBy(ranked.excesses, ([setting, excess]) => excess - (best.excesses.get(setting) ?? 0));
  if (exceeded && score.overcommitted > best.score.overcommitted) return exceeded[0].whyNotChosen;
  const isLessEven = score.intolerable > best.score.intolerable;
  if (!isLessEven && score.unpreferred > best.score.unpreferred)
    return 'more guests would break preferred rules';
  if (isLessEven || score.excess > best.score.excess) return 'the nodes would be less evenly loaded';
  return ranked.fullness > best.fullness ? 'fuller' : `no better than ${best.node.name}`;
}
