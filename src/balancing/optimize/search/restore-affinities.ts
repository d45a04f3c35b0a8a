import { partition } from '../../../lib/collections.ts';
import type { Rule } from '../problem/rules.ts';
import { at } from '../problem/typed-arrays.ts';
import { isMisplaced, moveUnit } from '../state/assignment.ts';
import { type CountedRule, countBroken, countRuleMembers } from '../state/counted-rules.ts';
import { reliefOf } from '../state/load-goal.ts';
import { isAllowedIgnoringMemory, mayMoveUnit } from '../state/may-move.ts';
import { gatherByFreeingCapacity } from './free-capacity.ts';
import type { GreedyState } from './greedy-move.ts';

/**
 * For each violated Affinity rule, gathers as many of its guests as possible on one node, at the lowest
 * migration cost. The gathered guests are then marked as immovable (`held`), because moving one of them would
 * violate the rule again. Guests that could not be gathered may still move.
 */
export function restoreAffinities(state: GreedyState): void {
  const { assignment, held, deadlines } = state;
  const waiting = new Set(assignment.rules.affinities.rules);
  while (waiting.size > 0) {
    const [first] = waiting;
    // Prefer a rule that already has immovable guests, so that rules that share guests are handled
    // consecutively.
    const affinity = [...waiting].find((each) => isAnchored(each, held)) ?? first;
    if (affinity === undefined) return;
    waiting.delete(affinity);
    const best = bestCommonNode(state, affinity);
    if (best === undefined) gatherOnFullNode(state, affinity);
    else for (const unit of best.units) moveUnit(assignment, unit, best.node);
    const maxCount = Math.max(...affinity.counts);
    for (const unit of affinity.rule.units) {
      if (maxCount > 1 && at(affinity.counts, at(assignment.place, unit)) === maxCount) held[unit] = 1;
    }
    if (deadlines.isStopped()) return;
  }
}

/** Gathers all of the rule's guests on a node that lacks memory for them, by moving other guests away. */
function gatherOnFullNode(state: GreedyState, affinity: CountedRule): void {
  const { assignment, held } = state;
  const { units } = affinity.rule;
  if (countBroken(affinity) === 0) return;
  for (const node of hostsFirst(affinity).slice(0, units.length)) {
    const coming = units.filter((unit) => at(assignment.place, unit) !== node);
    if (coming.some((unit) => held[unit] === 1 || !isAllowedIgnoringMemory(assignment, unit, node))) continue;
    const together = Uint8Array.from(held);
    for (const unit of units) together[unit] = 1;
    if (gatherByFreeingCapacity({ ...state, held: together }, coming, node)) return;
  }
}

/** Whether some of the rule's guests cannot move. */
function isAnchored({ rule: { units, fixed } }: CountedRule, held: Uint8Array): boolean {
  return fixed.some((count) => count > 0) || units.some((unit) => held[unit] === 1);
}

/** A candidate node for co-locating the guests of an Affinity rule. */
interface CommonNode {
  readonly node: number;
  /** The units that move to the node. */
  readonly units: readonly number[];
  /** The number of the rule's guests on the node after the moves. */
  readonly together: number;
  readonly cost: number;
  readonly relief: number;
}

function bestCommonNode(state: GreedyState, affinity: CountedRule): CommonNode | undefined {
  const { rule, counts } = affinity;
  if (countBroken(affinity) === 0) return undefined;
  const maxCount = Math.max(...counts);
  const largest = Math.max(1, ...rule.memberCounts.values());
  let best: CommonNode | undefined;
  for (const node of hostsFirst(affinity)) {
    if (best !== undefined && state.deadlines.isStopped()) break;
    // Skip a node that hosts so few of the rule's guests that the first move to it would add a violation.
    if (at(counts, node) < maxCount - largest) continue;
    if (best !== undefined && !mayBeBetter(state, rule, node, best)) continue;
    const found = commonNodeAt(state, rule, node);
    if (found.together > maxCount && (best === undefined || isBetterNode(found, best))) best = found;
  }
  return best;
}

/**
 * Returns all nodes. Those that already host some of the rule's guests come first, because they usually need
 * the fewest migrations.
 */
function hostsFirst({ counts }: CountedRule): readonly number[] {
  return partition(counts.keys(), (node) => at(counts, node) > 0).flat();
}

/**
 * Whether the node could beat `best`, assuming that all of the rule's movable units fit on it. This
 * optimistic estimate is faster than checking each unit.
 */
function mayBeBetter(
  { assignment: { problem, place }, held }: GreedyState,
  rule: Rule,
  node: number,
  best: CommonNode,
): boolean {
  let together = at(rule.fixed, node);
  let cost = 0;
  for (const unit of rule.units) {
    const from = at(place, unit);
    if (from !== node && held[unit] === 1) continue;
    together += countRuleMembers(rule, unit);
    if (from === node) continue;
    const home = at(problem.origin, unit);
    if (from === home) cost += at(problem.migrationCost, unit);
    if (node === home) cost -= at(problem.migrationCost, unit);
  }
  return together > best.together || (together === best.together && cost < best.cost + 1);
}

function isBetterNode(one: CommonNode, baseline: CommonNode): boolean {
  if (one.together !== baseline.together) return one.together > baseline.together;
  return one.cost < baseline.cost - 1 || (one.cost < baseline.cost + 1 && one.relief > baseline.relief);
}

/** Returns which of the rule's units can move to the node, and at what cost. */
function commonNodeAt(state: GreedyState, rule: Rule, node: number): CommonNode {
  const { assignment, held } = state;
  const { place, cost } = assignment;
  const sources = new Map<number, number>();
  let relief = 0;
  let together = at(rule.fixed, node);
  for (const unit of rule.units) {
    const from = at(place, unit);
    if (from === node) {
      if (!isMisplaced(assignment, unit)) together += countRuleMembers(rule, unit);
      continue;
    }
    if (held[unit] === 1 || !mayMoveUnit(assignment, unit, node)) continue;
    together += countRuleMembers(rule, unit);
    relief += reliefOf(state, unit, node);
    sources.set(unit, from);
    moveUnit(assignment, unit, node);
  }
  const added = assignment.cost - cost;
  for (const [unit, source] of sources) moveUnit(assignment, unit, source);
  return { node, units: [...sources.keys()], together, cost: added, relief };
}
