import type { BoundRule } from '../model/placement.ts';
import { domainBlock, groupByDomain } from './domains.ts';
import type { ApartBehavior, ConflictContext } from './rule-behavior.ts';

/** An `AntiAffinity` wants each of its guests on a different node, or in a different failure domain. */
export const antiAffinity: ApartBehavior = {
  relation: 'Apart',
  isExclusive: true,
  comparesDomains: false,
  targetBlock: (rule, move, index) =>
    domainBlock(rule, move, (domain) => {
      const partner = index.membersIn(rule, domain).find((vmid) => vmid !== move.guest.vmid);
      if (partner === undefined) return undefined;
      return { kind: 'KeptApart', rule: rule.name, partner, ...(domain !== move.target && { domain }) };
    }),
  findConflict: (rule, context) => togetherAndApart(rule, context) ?? tooFewDomains(rule, context),
  findOffenders: (rule, members) =>
    groupByDomain(rule, members)
      .filter(({ length }) => length > 1)
      .flat(),
  searchDomains: ({ domainOf }) => domainOf,
  countBroken(counts) {
    // A loop is several times faster than `reduce`, and every assignment counts all rules on all nodes.
    let broken = 0;
    for (const count of counts) if (count > 1) broken += count - 1;
    return broken;
  },
  brokenChange: (counts, _maxSkew, { source, target }) =>
    Number((counts[target] ?? 0) > 0) - Number((counts[source] ?? 0) > 1),
  maxPerDomain: () => 1,
  allowsMove: (counts, _maxSkew, { target }) => (counts[target] ?? 0) === 0,
  describeExcess: (place) => `does not allow two of its guests ${place}`,
};

function togetherAndApart({ vmids }: BoundRule, { groupOf }: ConflictContext): string | undefined {
  const seen = new Map<string, number>();
  for (const vmid of vmids) {
    const group = groupOf.get(vmid);
    if (group === undefined) continue;
    const other = seen.get(group);
    if (other !== undefined)
      return `keeps guests ${other} and ${vmid} apart, but ${group} keeps them together`;
    seen.set(group, vmid);
  }
  return undefined;
}

function tooFewDomains(
  { vmids, domainOf, acrossDomains }: BoundRule,
  { usable }: ConflictContext,
): string | undefined {
  const { size } = new Set(usable.flatMap((node) => domainOf.get(node) ?? []));
  return vmids.length <= size
    ? undefined
    : `keeps ${vmids.length} guests apart, but only ${size} ${acrossDomains ? 'domains' : 'nodes'} may have them`;
}
