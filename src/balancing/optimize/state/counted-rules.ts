import { moveCount } from '../../rules/skew.ts';
import type { Rule, RuleGroup } from '../problem/rules.ts';
import { at } from '../problem/typed-arrays.ts';

/** A group of placement rules, with counts of where each rule's guests are currently assigned. */
export interface CountedRules extends Pick<RuleGroup, 'ofUnit'> {
  readonly rules: readonly CountedRule[];
}

export interface CountedRule {
  readonly rule: Rule;
  /** The number of the rule's guests in each domain. A domain is a single node or a failure domain. */
  readonly counts: Int16Array;
}

/** Counts each rule's guests by domain. `place` holds the node of each unit. */
export function countRules({ rules, ofUnit }: RuleGroup, place: Int16Array): CountedRules {
  const counted = rules.map((rule) => ({ rule, counts: rule.fixed.slice() }));
  for (const { rule, counts } of counted) {
    for (const unit of rule.units) {
      const target = at(rule.domainOf, at(place, unit));
      moveCount(counts, { guests: countRuleMembers(rule, unit), source: -1, target });
    }
  }
  return { rules: counted, ofUnit };
}

/** Returns the rules that apply to the unit. Hot paths iterate over `ofUnit` instead, to avoid allocating. */
export function rulesOf({ rules, ofUnit }: CountedRules, unit: number): readonly CountedRule[] {
  return rules.length === 0 ? [] : (ofUnit[unit] ?? []).flatMap((position) => rules[position] ?? []);
}

/** Returns how many of the rule's guests belong to the unit. */
export function countRuleMembers({ memberCounts }: Rule, unit: number): number {
  return memberCounts.size === 0 ? 1 : (memberCounts.get(unit) ?? 1);
}

/** Updates the counts for a unit's move between two nodes. */
export function moveGuests({ rules, ofUnit }: CountedRules, unit: number, from: number, to: number): void {
  if (rules.length === 0) return;
  for (const position of ofUnit[unit] ?? []) {
    const counted = rules[position];
    if (counted === undefined) continue;
    const { rule, counts } = counted;
    const [source, target] = [at(rule.domainOf, from), at(rule.domainOf, to)];
    moveCount(counts, { guests: countRuleMembers(rule, unit), source, target });
  }
}

/** Returns how many guests would have to move to satisfy the rule. */
export function countBroken({ rule, counts }: CountedRule): number {
  return rule.behavior.countBroken(counts, rule.maxSkew);
}

/** Returns the sum of `countBroken` over the rules that the search should fix (`Rule.restore`). */
export function totalViolations({ rules }: CountedRules): number {
  return rules.reduce((total, counted) => total + (counted.rule.restore ? countBroken(counted) : 0), 0);
}

/** Returns the change in `totalViolations` if the unit moves between two nodes. */
export function totalViolationChange(
  { rules, ofUnit }: CountedRules,
  unit: number,
  from: number,
  to: number,
): number {
  if (rules.length === 0) return 0;
  let change = 0;
  for (const position of ofUnit[unit] ?? []) {
    const counted = rules[position];
    if (counted?.rule.restore) change += brokenChange(counted, unit, from, to);
  }
  return change;
}

/** Returns the change in `countBroken` for one rule if the unit moves between two nodes. */
export function brokenChange({ rule, counts }: CountedRule, unit: number, from: number, to: number): number {
  const [source, target] = [at(rule.domainOf, from), at(rule.domainOf, to)];
  if (source === target) return 0;
  return rule.behavior.brokenChange(counts, rule.maxSkew, {
    guests: countRuleMembers(rule, unit),
    source,
    target,
  });
}

/**
 * Whether the anti-affinity and Spread rules allow the unit's move. A target that belongs to no domain is
 * allowed, so that the search can move a unit back to such a node.
 */
export function keepsApart({ rules, ofUnit }: CountedRules, unit: number, from: number, to: number): boolean {
  for (const position of ofUnit[unit] ?? []) {
    const counted = rules[position];
    if (counted === undefined) continue;
    const { rule, counts } = counted;
    const [source, target] = [at(rule.domainOf, from), at(rule.domainOf, to)];
    if (source === target || rule.behavior.relation !== 'Apart') continue;
    const move = { guests: countRuleMembers(rule, unit), source, target };
    if (!rule.behavior.allowsMove(counts, rule.maxSkew, move)) return false;
  }
  return true;
}

/** Whether the node's domain has more guests than an anti-affinity or Spread rule allows. */
export function hasTooMany({ rule, counts }: CountedRule, node: number): boolean {
  if (rule.behavior.relation !== 'Apart') return false;
  return at(counts, at(rule.domainOf, node)) > rule.behavior.maxPerDomain(counts, rule.maxSkew);
}
