import type { TargetBlock } from '../model/block.ts';
import type { BoundRule } from '../model/placement.ts';
import type { PlacedGuest, ProposedMove } from './rule-behavior.ts';

/**
 * Checks a move against a rule that counts guests by domain. A target outside of all domains is blocked, a
 * move within one domain is allowed, and `blockIn` decides about a move into another domain.
 */
export function domainBlock(
  { name, domainOf }: BoundRule,
  { guest, target }: ProposedMove,
  blockIn: (domain: string) => TargetBlock | undefined,
): TargetBlock | undefined {
  const domain = domainOf.get(target);
  if (domain === undefined) return { kind: 'InNoDomain', rule: name };
  return domainOf.get(guest.node) === domain ? undefined : blockIn(domain);
}

/** Returns one group for each domain of the rule, including empty domains. */
export function groupByDomain({ domainOf }: BoundRule, members: readonly PlacedGuest[]) {
  const groups = Map.groupBy(members, ({ node }) => domainOf.get(node));
  return [...new Set(domainOf.values())].map((domain) => groups.get(domain) ?? []);
}
