import type { TargetBlock } from '../model/block.ts';
import type { BoundRule } from '../model/placement.ts';
import type { PlacedGuest, ProposedMove } from './rule-behavior.ts';

/**
 * Checks a move against a rule that limits the guests per domain (a node or a failure domain). A move to a
 * node outside all domains is blocked. A move within one domain is allowed. For a move into another domain,
 * `blockIn` decides.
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

/** Groups the rule's guests by domain. A domain without guests gets an empty group. */
export function groupByDomain({ domainOf }: BoundRule, members: readonly PlacedGuest[]) {
  const groups = Map.groupBy(members, ({ node }) => domainOf.get(node));
  return [...new Set(domainOf.values())].map((domain) => groups.get(domain) ?? []);
}
