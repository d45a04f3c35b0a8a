import { getOrCreate, unique } from '../../lib/collections.ts';
import type { TargetBlock } from '../model/block.ts';
import type { Guest } from '../model/cluster.ts';
import type { BoundRule } from '../model/placement.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { RULE_TYPES } from '../rules/rule-types.ts';

/**
 * Returns a block if more guests would break a preferred rule after the move. Optimize gets no block, because it weighs
 * such rules against its other goals.
 */
export function preferenceBlock(guest: Guest, target: string, index: ClusterIndex): TargetBlock | undefined {
  if (index.settings.strategy !== 'Cslb') return undefined;
  const brokenRule = index.preferredRulesOf(guest.vmid).find((rule) => {
    const { counts, positionOf } = getOrCreate(countCache, rule, () => countByDomain(rule, index));
    const move = { guests: 1, source: positionOf(guest.node), target: positionOf(target) };
    return move.source !== move.target && RULE_TYPES[rule.type].brokenChange(counts, rule.maxSkew, move) > 0;
  });
  return brokenRule && { kind: 'BreaksPreferredRule', rule: brokenRule.name };
}

/** Each index has bound rules of its own, so a rule identifies the placement that was counted. */
const countCache = new WeakMap<BoundRule, ReturnType<typeof countByDomain>>();

function countByDomain(rule: BoundRule, index: ClusterIndex) {
  const byNode = new Map(index.nodes.map(({ name }) => [name, name]));
  const ruleCopy = { ...rule, domainOf: RULE_TYPES[rule.type].searchDomains(rule, byNode) };
  const domains = unique([...ruleCopy.domainOf.values()]);
  const positions = new Map([...ruleCopy.domainOf].map(([node, domain]) => [node, domains.indexOf(domain)]));
  return {
    counts: Int16Array.from(domains, (domain) => index.membersIn(ruleCopy, domain).length),
    positionOf: (node: string) => positions.get(node) ?? -1,
  };
}
