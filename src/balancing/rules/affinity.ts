import { isResourceAffinity } from '../model/high-availability.ts';
import type { BoundRule } from '../model/placement.ts';
import type { ConflictContext, ProposedMove, RuleIndex, TogetherBehavior } from './rule-behavior.ts';
import type { CountMove } from './skew.ts';

/** An `Affinity` wants all of its guests on the same node. */
export const affinity: TogetherBehavior = {
  relation: 'Together',
  targetBlock: (rule, move, index) =>
    bringsTogether(rule, move, index) ? undefined : { kind: 'FurtherApart', rule: rule.name },
  findConflict: (rule, context) => apartInHa(rule, context) ?? noCommonNode(rule, context),
  findOffenders: (_rule, members) => (new Set(members.map(({ node }) => node)).size > 1 ? members : []),
  searchDomains: (_rule, byNode) => byNode,
  countBroken: countScattered,
  brokenChange: (counts, _maxSkew, move) => scatteredChange(counts, move),
};

/** Whether the rule's largest group of co-located guests is at least as large after the move as before. */
function bringsTogether(
  rule: BoundRule,
  { guest: { node: source }, target, moved }: ProposedMove,
  index: RuleIndex,
): boolean {
  const members = moved.filter(({ vmid }) => index.requiredRulesOf(vmid).includes(rule));
  const count = members.length;
  const on = (node: string) =>
    index.membersOn(rule, node).length -
    members.filter(({ vmid }) => index.isOnOrMigratingTo(vmid, node)).length;
  const left = on(source);
  return on(target) >= left || index.nodes.some(({ name }) => on(name) >= left + count);
}

function apartInHa({ vmids }: BoundRule, { index }: ConflictContext): string | undefined {
  const members = new Set(vmids);
  const rule = index.ha.rules.find(
    (each) =>
      isResourceAffinity(each, 'Negative') && each.vmids.filter((vmid) => members.has(vmid)).length > 1,
  );
  return rule && `keeps guests together that HA rule '${rule.name}' keeps apart`;
}

function noCommonNode({ vmids }: BoundRule, { usable, ruleAgainst }: ConflictContext): string | undefined {
  return usable.some((node) => vmids.every((vmid) => ruleAgainst(vmid, node) === undefined))
    ? undefined
    : 'keeps guests together for which other rules leave no common node';
}

/** Counts the rule's guests that are not in its largest co-located group. */
function countScattered(counts: Int16Array): number {
  let [sum, maxCount] = [0, 0];
  for (const count of counts) {
    sum += count;
    if (count > maxCount) maxCount = count;
  }
  return sum - maxCount;
}

function scatteredChange(counts: Int16Array, { guests, source, target }: CountMove): number {
  let [before, after] = [0, 0];
  for (let node = 0; node < counts.length; node += 1) {
    const count = counts[node] ?? 0;
    const then = node === source ? count - guests : node === target ? count + guests : count;
    if (count > before) before = count;
    if (then > after) after = then;
  }
  return before - after;
}
