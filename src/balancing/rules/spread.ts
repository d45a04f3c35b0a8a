import { abbreviateList } from '../../lib/text/listing.ts';
import type { BoundRule } from '../model/placement.ts';
import { domainBlock, groupByDomain } from './domains.ts';
import type { ApartBehavior, ConflictContext, ProposedMove, RuleIndex } from './rule-behavior.ts';
import { countUneven, staysEven, unevenChange } from './skew.ts';

/** A `Spread` wants the guest counts of any two nodes or failure domains to differ by at most `maxSkew`. */
export const spread: ApartBehavior = {
  relation: 'Apart',
  isExclusive: false,
  comparesDomains: true,
  targetBlock: (rule, move, index) =>
    domainBlock(rule, move, (there) =>
      keepsSkew(rule, move, index) ? undefined : { kind: 'LessEven', rule: rule.name, there },
    ),
  findConflict: findSkewConflict,
  findOffenders(rule, members) {
    const groups = groupByDomain(rule, members);
    const limit = Math.min(...groups.map(({ length }) => length)) + rule.maxSkew;
    return groups.filter(({ length }) => length > limit).flat();
  },
  searchDomains: ({ domainOf }) => domainOf,
  countBroken: countUneven,
  brokenChange: unevenChange,
  maxPerDomain: (counts, maxSkew) => Math.min(...counts) + maxSkew,
  allowsMove: staysEven,
  describeExcess: (place) => `spreads its guests evenly, and there are too many ${place}`,
};

function keepsSkew(rule: BoundRule, { guest, target, moved }: ProposedMove, index: RuleIndex): boolean {
  const domains = [...new Set(rule.domainOf.values())];
  const counts = Int16Array.from(domains, (domain) => index.membersIn(rule, domain).length);
  const positionOf = (node: string) => {
    const domain = rule.domainOf.get(node);
    return domain === undefined ? -1 : domains.indexOf(domain);
  };
  return staysEven(counts, rule.maxSkew, {
    guests: moved.filter(({ vmid }) => rule.vmids.includes(vmid)).length,
    source: positionOf(guest.node),
    target: positionOf(target),
  });
}

/** Guests of a `Spread` that other rules confine to some of the domains. */
interface Confinement {
  readonly vmids: readonly number[];
  /** The number of domains that the guests may use. */
  readonly domains: number;
  /** A phrase that names the confining rule. */
  readonly why: string;
}

function findSkewConflict(rule: BoundRule, context: ConflictContext): string | undefined {
  const together = Map.groupBy(rule.vmids, (vmid) => context.groupOf.get(vmid));
  const groups = [...together].flatMap(([group, vmids]) =>
    group === undefined ? [] : [{ vmids, domains: 1, why: `${group} wants some of them together` }],
  );
  const conflict = [...groups, ...confinements(rule, context)].find((each) => !mayBeEven(rule, each));
  return (
    conflict && `spreads guests evenly, but ${conflict.why}: ${abbreviateList(conflict.vmids.map(String))}`
  );
}

/**
 * Whether `maxSkew` can be met in the best case: the confined guests are spread evenly over their domains,
 * and all other guests over the remaining domains.
 */
function mayBeEven({ vmids, domainOf, maxSkew }: BoundRule, confinement: Confinement): boolean {
  const others = new Set(domainOf.values()).size - confinement.domains;
  if (others <= 0) return true;
  const maxCount = Math.ceil(confinement.vmids.length / confinement.domains);
  const minCount = Math.floor((vmids.length - confinement.vmids.length) / others);
  return maxCount - minCount <= maxSkew;
}

/**
 * Finds the guests that other rules restrict to certain domains, and groups them by their allowed domains.
 */
function confinements(
  { vmids, domainOf }: BoundRule,
  { index, ruleAgainst }: ConflictContext,
): readonly Confinement[] {
  const found = new Map<string, Confinement>();
  for (const vmid of vmids) {
    // For speed, skip guests to which no other rule applies. A rule may have thousands of guests.
    if (index.rulesOf(vmid).length + index.requiredRulesOf(vmid).length < 2) continue;
    const against = [...domainOf.keys()].map((node) => ({ node, by: ruleAgainst(vmid, node) }));
    const by = against.find((each) => each.by !== undefined)?.by;
    const allowed = against.filter((each) => each.by === undefined);
    const domains = new Set(allowed.map(({ node }) => domainOf.get(node)));
    if (by === undefined || domains.size === 0) continue;
    const key = [...domains].join(' ');
    const others = found.get(key)?.vmids ?? [];
    const why = `${by} allows some of them only on ${abbreviateList(allowed.map(({ node }) => node))}`;
    found.set(key, { vmids: [...others, vmid], domains: domains.size, why });
  }
  return [...found.values()];
}
