import type { BoundRule, PlacementRule, RuleType } from '../model/placement.ts';
import { affinity } from './affinity.ts';
import { antiAffinity } from './anti-affinity.ts';
import { pin } from './pin.ts';
import type { RuleBehavior } from './rule-behavior.ts';
import { spread } from './spread.ts';

/** The behaviour of each rule type. Other code asks this table instead of comparing type names. */
export const RULE_TYPES: Readonly<Record<RuleType, RuleBehavior>> = {
  Affinity: affinity,
  AntiAffinity: antiAffinity,
  Spread: spread,
  Pin: pin,
};

type TypedRule = Pick<PlacementRule, 'type'>;

/** Whether the rule relates guests to each other (Affinity, AntiAffinity, Spread), and not to nodes (Pin). */
export function dependsOnOtherGuests({ type }: TypedRule): boolean {
  return RULE_TYPES[type].relation !== 'Nodes';
}

/** Whether the rule wants all of its guests on one node. */
export function keepsTogether({ type }: TypedRule): boolean {
  return RULE_TYPES[type].relation === 'Together';
}

/** Whether the rule allows at most one of its guests per node or failure domain. */
export function isExclusive({ type }: TypedRule): boolean {
  const behavior = RULE_TYPES[type];
  return behavior.relation === 'Apart' && behavior.isExclusive;
}

/**
 * Whether the rule's guest limit for one node or failure domain depends on how many guests the others have.
 */
export function comparesDomains({ type }: TypedRule): boolean {
  const behavior = RULE_TYPES[type];
  return behavior.relation === 'Apart' && behavior.comparesDomains;
}

/** Whether the rule forbids the node for its guests, regardless of where other guests are. */
export function forbidsNode(rule: BoundRule, node: string): boolean {
  const behavior = RULE_TYPES[rule.type];
  return behavior.relation === 'Nodes' && !behavior.allowsNode(rule, node);
}

/**
 * Whether the rule is the user's confirmation that its guests can run on the node. Requirements that Proxmox
 * cannot verify, such as 1 GiB hugepages, are then assumed to be met.
 */
export function vouchesForNode(rule: BoundRule, node: string): boolean {
  const behavior = RULE_TYPES[rule.type];
  return behavior.relation === 'Nodes' && behavior.allowsNode(rule, node);
}
