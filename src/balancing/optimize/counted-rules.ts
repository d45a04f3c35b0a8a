import { type CountMove, countUneven, moveCount, staysEven, unevenChange } from '../even-counts.ts';
import { at } from './figures.ts';
import type { Rule, RulesOfKind } from './rules.ts';

/** A group of rules with their guest counts under an assignment. */
export interface CountedRules extends Pick<RulesOfKind, 'ofUnit'> {
  readonly rules: readonly CountedRule[];
}

export interface CountedRule {
  readonly rule: Rule;
  /** The number of the rule's guests in each domain. */
  readonly counts: Int16Array;
}

/** Counts each rule's guests by domain. `place` holds the node of each unit. */
export function countRules({ rules, ofUnit }: RulesOfKind, place: Int16Array): CountedRules {
  const counted = rules.map((rule) => ({ rule, counts: Int16Array.from(rule.fixed) }));
  for (const { rule, counts } of counted) {
    for (const unit of rule.units) {
      const target = at(rule.domainOf, at(place, unit));
      moveCount(counts, { guests: guestsOf(rule, unit), source: -1, target });
    }
  }
  return { rules: counted, ofUnit };
}

/** Returns the rules that apply to the unit. Hot paths iterate over `ofUnit` instead, to avoid allocating. */
export function rulesOf({ rules, ofUnit }: CountedRules, unit: number): readonly CountedRule[] {
  return rules.length === 0 ? [] : (ofUnit[unit] ?? []).flatMap((position) => rules[position] ?? []);
}

/** Returns how many of the rule's guests belong to the unit. */
export function guestsOf({ several }: Rule, unit: number): number {
  return several.size === 0 ? 1 : (several.get(unit) ?? 1);
}

/** Updates the counts for a unit's move between two nodes. */
export function moveGuests({ rules, ofUnit }: CountedRules, unit: number, from: number, to: number): void {
  if (rules.length === 0) return;
  for (const position of ofUnit[unit] ?? []) {
    const counted = rules[position];
    if (counted === undefined) continue;
    const { rule, counts } = counted;
    const [source, target] = [at(rule.domainOf, from), at(rule.domainOf, to)];
    moveCount(counts, { guests: guestsOf(rule, unit), source, target });
  }
}

/** Returns how many guests would have to move to satisfy the rule. */
export function countBroken({ rule, counts }: CountedRule): number {
  switch (rule.type) {
    case 'Affinity':
      return countScattered(counts);
    case 'AntiAffinity':
      return counts.reduce((sum, count) => sum + Math.max(0, count - 1), 0);
    case 'Spread':
      return countUneven(counts, rule.maxSkew);
    case 'Pin':
      return at(counts, 0);
  }
}

/** All guests that are not on the node that has most of them. */
function countScattered(counts: Int16Array): number {
  let [sum, most] = [0, 0];
  for (const count of counts) {
    sum += count;
    if (count > most) most = count;
  }
  return sum - most;
}

/** Returns the change in `countBroken` over all repairable rules if the unit moves between two nodes. */
export function allBrokenChange(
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
  if (rule.type === 'AntiAffinity') return Number(at(counts, target) > 0) - Number(at(counts, source) > 1);
  const move = { guests: guestsOf(rule, unit), source, target };
  if (rule.type === 'Spread') return unevenChange(counts, rule.maxSkew, move);
  if (rule.type === 'Pin') return target === 0 ? move.guests : -move.guests;
  return scatteredChange(counts, move);
}

function scatteredChange(counts: Int16Array, { guests, source, target }: CountMove): number {
  let [before, after] = [0, 0];
  for (let node = 0; node < counts.length; node += 1) {
    const count = at(counts, node);
    const then = node === source ? count - guests : node === target ? count + guests : count;
    if (count > before) before = count;
    if (then > after) after = then;
  }
  return before - after;
}

/** Whether the separation rules allow the unit's move. A unit may return to a node outside of all domains. */
export function keepsApart({ rules, ofUnit }: CountedRules, unit: number, from: number, to: number): boolean {
  for (const position of ofUnit[unit] ?? []) {
    const counted = rules[position];
    if (counted === undefined) continue;
    const { rule, counts } = counted;
    const [source, target] = [at(rule.domainOf, from), at(rule.domainOf, to)];
    if (source === target) continue;
    const isKept =
      rule.type === 'AntiAffinity'
        ? at(counts, target) === 0
        : staysEven(counts, rule.maxSkew, { guests: guestsOf(rule, unit), source, target });
    if (!isKept) return false;
  }
  return true;
}

/** Whether the node's domain has more guests than the separation rule allows. */
export function hasTooMany({ rule, counts }: CountedRule, node: number): boolean {
  const most = rule.type === 'AntiAffinity' ? 1 : Math.min(...counts) + rule.maxSkew;
  return at(counts, at(rule.domainOf, node)) > most;
}
