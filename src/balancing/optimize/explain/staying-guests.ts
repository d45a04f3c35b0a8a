import { ascending, indexBy, partition, sumBy } from '../../../lib/collections.ts';
import { controlPlaneBlock } from '../../constraints/control-planes.ts';
import { createLimitCheck } from '../../constraints/limit-check.ts';
import { skippedGuest } from '../../constraints/movable-guests.ts';
import { saturatedNodes } from '../../constraints/saturated-nodes.ts';
import { returnBlock, targetBlock } from '../../constraints/target-block.ts';
import { limitsFor, purposeOf } from '../../constraints/target-limits.ts';
import { withHiddenMemoryMoved } from '../../load/hidden-memory.ts';
import { describeTargetBlock, type TargetBlock } from '../../model/block.ts';
import { type Cluster, type ClusterNode, type Guest, withStats } from '../../model/cluster.ts';
import { pursues } from '../../model/goals.ts';
import { compareNames } from '../../model/order.ts';
import type { BalanceSettings, SkippedGuest } from '../../model/plan.ts';
import { relocate } from '../../prediction/predicted-cluster.ts';
import { type ClusterIndex, indexCluster } from '../../rules/cluster-index.ts';
import { type Problem, slotOf } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { unitGuests } from '../problem/unit.ts';
import { isSlightRelief } from '../search/relaxed-problem.ts';
import { type Assignment, brokenSeparation, isMisplaced } from '../state/assignment.ts';
import { rulesOf } from '../state/counted-rules.ts';
import { fullResources, staysWithinThresholds } from '../state/full-nodes.ts';
import { utilizationOf } from '../state/spread.ts';

/**
 * The maximum number of units that get an explanation. The number is limited because each explanation checks
 * every node.
 */
const MAX_EXPLAINED = 1_000;

/**
 * Explains why the plan leaves movable guests in place. It covers the guests that should move because of a
 * rule or `drainNodes`, and then those on overloaded nodes. Each reason states what keeps the guest off its best target
 * node.
 *
 * @param reached The assignment of guests to nodes after the plan.
 */
export function explainStayingGuests(before: ClusterIndex, reached: Assignment): readonly SkippedGuest[] {
  const { cluster, settings } = before;
  const { problem, place } = reached;
  const hot = hotNodes(reached, settings);
  const [unmet, others] = partition(
    [...problem.units.keys()].filter((unit) => at(place, unit) === at(problem.origin, unit)),
    (unit) => isUnmet(reached, unit),
  );
  const staying = [...unmet, ...others.filter((unit) => hot.has(at(place, unit)))].slice(0, MAX_EXPLAINED);
  if (staying.length === 0) return [];
  const after = withHiddenMemoryMoved(withAssignment(cluster, reached), before);
  const guests = indexBy(after.guests, ({ vmid }) => vmid);
  const index = indexCluster(after, settings);
  const situation: Situation = {
    reached,
    index,
    limitBlock: createLimitCheck(index, saturatedNodes(before)),
    targets: emptiestFirst(after, reached),
  };
  return staying.flatMap((unit) => {
    const moved = problem.units[unit];
    if (moved === undefined) return [];
    const [guest, ...companions] = unitGuests(moved).flatMap(({ vmid }) => guests.get(vmid) ?? []);
    const reason = guest && skipReasonOf(guest, companions, unit, situation);
    return reason
      ? [guest, ...companions].map((each) => skippedGuest(each, reason.kind, reason.text, reason.target))
      : [];
  });
}

/** The cluster after the plan. */
interface Situation {
  readonly reached: Assignment;
  readonly index: ClusterIndex;
  readonly limitBlock: ReturnType<typeof createLimitCheck>;
  /** All nodes, least utilised first. */
  readonly targets: readonly Target[];
}

interface Target {
  readonly node: ClusterNode;
  /** The node's index in `Problem.nodes`, or -1 if the node is not part of the search. */
  readonly position: number;
}

interface Reason {
  readonly kind: TargetBlock['kind'];
  readonly text: string;
  readonly target?: string;
}

const NO_GAIN: Reason = { kind: 'NoGain', text: describeTargetBlock({ kind: 'NoGain' }, '') };

const NO_PAYOFF: Reason = {
  kind: 'NoGain',
  text: 'its migration would not pay off, judging by the CPU load of the last day',
};

const SLIGHT_RELIEF: Reason = {
  kind: 'NoGain',
  text: 'its node would stay too full, and its load would drop by less than a point',
};

const FREES_NO_CPU: Reason = { kind: 'NoGain', text: 'its node would stay saturated without it' };

const UNDER_PRESSURE: Reason = {
  kind: 'NoRoom',
  text: 'every node with capacity for it is under memory or CPU pressure, or was within the last hour',
};

const NO_CAPACITY_BELOW_THRESHOLD: Reason = {
  kind: 'NoRoom',
  text: 'it would make every target too full (see relieveAbove)',
};

function skipReasonOf(
  guest: Guest,
  companions: readonly Guest[],
  unit: number,
  situation: Situation,
): Reason | undefined {
  const { reached, index, limitBlock, targets } = situation;
  const lacking = fullResources(reached, at(reached.place, unit)).map(({ resource }) => resource);
  const [isFull, lacksMemory] = [lacking.length > 0, lacking.includes('memory')];
  if (reached.problem.held[unit] === 1 && isFull) return SLIGHT_RELIEF;
  const moved = [guest, ...companions];
  const unmet = isUnmet(reached, unit);
  if (!unmet && !lacksMemory && reached.problem.saturated?.freesNoCpu[unit]) return FREES_NO_CPU;
  const others = targets.filter(({ node }) => node.name !== guest.node);
  const receiving = others.filter(({ position }) => reached.problem.mayReceive[position] === true);
  // If no other node accepts guests, check those nodes anyway, to report why they accept none.
  const blocks = (receiving.length === 0 ? others : receiving).map(({ node, position }) => ({
    node,
    position,
    block:
      targetBlock(guest, node, index, companions) ??
      (unmet || node.availability !== 'Online'
        ? undefined
        : (controlPlaneBlock(moved, node.name, index) ??
          limitBlock(moved, node, limitsFor(purposeOf(lacking))) ??
          returnBlock(moved, node))),
  }));
  const free = blocks.filter(({ block }) => block === undefined);
  const first = (unmet ? mostWantedFirst(blocks, unit, reached) : blocks).find(
    ({ block }) => block !== undefined,
  );
  const isEmptiest = first === blocks[0] && first?.block?.kind === 'CpuIncompatible';
  if (first?.block !== undefined && (unmet || free.length === 0 || isEmptiest)) {
    return {
      kind: first.block.kind,
      text: describeTargetBlock(first.block, first.node.name),
      target: first.node.name,
    };
  }
  if (free.length === 0) return undefined;
  if (free.every(({ position }) => isUnderPressure(reached.problem, position))) return UNDER_PRESSURE;
  const fits = free.some(({ position }) => staysWithinThresholds(reached, unit, position));
  if (fits && isSlightRelief(reached.problem, reached, unit)) return SLIGHT_RELIEF;
  if (isFull) return NO_CAPACITY_BELOW_THRESHOLD;
  return reached.problem.resources.some(({ isIgnored }) => isIgnored) ? NO_PAYOFF : NO_GAIN;
}

function isUnderPressure(problem: Problem, node: number): boolean {
  return problem.resources.some(
    (_, resource) => problem.pressure[slotOf(problem, node, resource)] !== undefined,
  );
}

interface BlockedTarget extends Target {
  readonly block: TargetBlock | undefined;
}

/**
 * Sorts the target nodes so that those with the most guests of the unit's Affinity rules come first. Nodes
 * that a Pin rule or an HA node affinity forbids come last.
 */
function mostWantedFirst(
  blocks: readonly BlockedTarget[],
  unit: number,
  reached: Assignment,
): readonly BlockedTarget[] {
  const affinities = rulesOf(reached.rules.affinities, unit);
  const rankOf = ({ position, block }: BlockedTarget) => {
    if (block?.kind === 'PinnedElsewhere' || block?.kind === 'HaNodeAffinity') return 1;
    return -sumBy(affinities, ({ counts }) => at(counts, position));
  };
  return blocks.toSorted(ascending(rankOf));
}

/**
 * Returns the nodes that are too full, or exceed the least utilised node by more than the tolerance. Each counts
 * only if the plan has the goal to change it, so that a drain does not explain the whole cluster.
 */
function hotNodes(reached: Assignment, settings: BalanceSettings): ReadonlySet<number> {
  const { resources, nodes, isCounted, tolerance } = reached.problem;
  const fractions = nodes.map((_, node) => utilizationOf(reached, node));
  const counted = fractions.filter((_, node) => isCounted[node] === true);
  const limits = resources.map(
    (_, resource) => Math.min(...counted.map((ofNode) => ofNode[resource] ?? 0)) + tolerance,
  );
  const isUneven = (node: number) =>
    isCounted[node] === true && limits.some((limit, resource) => (fractions[node]?.[resource] ?? 0) > limit);
  const isHot = (node: number) =>
    (pursues(settings, 'Relief') && fullResources(reached, node).length > 0) ||
    (pursues(settings, 'Balance') && isUneven(node));
  return new Set([...nodes.keys()].filter(isHot));
}

/** Whether the unit should leave its node because of a required rule or `drainNodes`. */
function isUnmet(reached: Assignment, unit: number): boolean {
  const node = at(reached.place, unit);
  return (
    isMisplaced(reached, unit) ||
    brokenSeparation(reached, unit) !== undefined ||
    // Under an Affinity rule, the unit should move if another node hosts at least as many of the rule's
    // guests.
    rulesOf(reached.rules.affinities, unit).some(({ counts }) =>
      counts.some((count, other) => other !== node && count >= Math.max(1, at(counts, node))),
    )
  );
}

/** Returns the cluster with the places and the memory use of an assignment, so that both are those of the search. */
function withAssignment(cluster: Cluster, { problem, place, free }: Assignment): Cluster {
  const places = new Map(
    problem.units.flatMap((unit, position) => {
      const name = problem.nodes[at(place, position)]?.name;
      const stays = name === undefined || at(place, position) === at(problem.origin, position);
      return stays ? [] : unitGuests(unit).map(({ vmid }) => [vmid, name] as const);
    }),
  );
  const moreBytes = new Map(
    problem.nodes.map(({ name }, node) => [name, at(problem.memoryBudget.free, node) - at(free, node)]),
  );
  return withStats(relocate(cluster, places), ({ name, stats }) => ({
    memoryUsedBytes: Math.max(0, stats.memoryUsedBytes + (moreBytes.get(name) ?? 0)),
  }));
}

/** Sorts the nodes by their most utilised resource, ascending. Nodes with unknown load come last. */
function emptiestFirst({ nodes }: Cluster, reached: Assignment): readonly Target[] {
  const positions = new Map(reached.problem.nodes.map(({ name }, position) => [name, position]));
  return nodes
    .map((node) => {
      const position = positions.get(node.name) ?? -1;
      const fullness = position === -1 ? Number.MAX_VALUE : Math.max(0, ...utilizationOf(reached, position));
      return { node, position, fullness };
    })
    .sort((one, other) => one.fullness - other.fullness || compareNames(one.node.name, other.node.name));
}
