import { isDeepStrictEqual } from 'node:util';
import type { BalancePolicySpec } from '../api/generated/balance-policy.ts';
import { isDrained, isExcludedNode } from '../balancing/model/exclusions.ts';
import type { PlacementRule, RuleType } from '../balancing/model/placement.ts';
import { matchesAnyGlob } from '../lib/text/glob.ts';
import { rulesOfSpec } from './settings.ts';

/** Finds the rules and drains of one policy that another policy of the same cluster does not repeat. */

/** Whether a rule keeps whatever `peerRule` keeps, given that it has the same type and at least the same guests. */
const IS_AS_STRICT: Readonly<Record<RuleType, (rule: PlacementRule, peerRule: PlacementRule) => boolean>> = {
  Affinity: () => true,
  AntiAffinity: () => true,
  Pin: (rule, peerRule) => rule.nodes.every((node) => matchesAnyGlob(peerRule.nodes, node)),
  // An even spread of more guests says nothing about a part of them.
  Spread: (rule, peerRule) => selectsAllOf(peerRule, rule) && (rule.maxSkew ?? 1) <= (peerRule.maxSkew ?? 1),
};

/** Returns the required rules of `other` that `spec` lacks. The names of rules do not matter. */
export function unsharedRules(spec: BalancePolicySpec, other: BalancePolicySpec): readonly PlacementRule[] {
  const hasSameDomains = isDeepStrictEqual(domainsOf(spec), domainsOf(other));
  const repeats = (rule: PlacementRule, peerRule: PlacementRule) =>
    rule.type === peerRule.type &&
    rule.acrossDomains === peerRule.acrossDomains &&
    (!rule.acrossDomains || hasSameDomains) &&
    selectsAllOf(rule, peerRule) &&
    IS_AS_STRICT[rule.type](rule, peerRule);
  const ownRules = requiredRules(spec);
  return requiredRules(other).filter((peerRule) => !ownRules.some((rule) => repeats(rule, peerRule)));
}

/** Whether a policy may send guests to a node, or to the nodes of a pattern. */
export function mayFill({ exclusions, placement }: BalancePolicySpec, node: string): boolean {
  return !isExcludedNode(node, exclusions) && !isDrained(node, placement);
}

function requiredRules({ placement }: BalancePolicySpec): readonly PlacementRule[] {
  return rulesOfSpec(placement).filter(({ enforcement }) => enforcement === 'Required');
}

function domainsOf({ placement: { domains = [] } }: BalancePolicySpec) {
  return new Set(domains.map(({ nodes }) => new Set(nodes)));
}

function selectsAllOf({ guests, perTag }: PlacementRule, peerRule: PlacementRule): boolean {
  return (
    perTag === peerRule.perTag &&
    peerRule.guests.vmids.every((vmid) => guests.vmids.includes(vmid)) &&
    (['names', 'tags', 'pools'] as const).every((list) =>
      (peerRule.guests[list] ?? []).every((entry) => matchesAnyGlob(guests[list] ?? [], entry)),
    )
  );
}
