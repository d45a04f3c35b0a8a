import type { GuestBlock, TargetBlock } from '../model/block.ts';
import type { Guest } from '../model/cluster.ts';
import type { BoundRule } from '../model/placement.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { haNodeBlock } from '../rules/ha-placement.ts';
import { dependsOnOtherGuests, forbidsNode, keepsTogether, RULE_TYPES } from '../rules/rule-types.ts';

/**
 * Blocks the guest if it belongs to a required `Affinity` rule that is currently satisfied. Guests migrate
 * one by one, so moving the group would break the rule for a while.
 */
export function keptTogether(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  const isBeside = (vmid: number) => index.isOnOrMigratingTo(vmid, guest.node);
  const rule = index
    .requiredRulesOf(guest.vmid)
    .find((each) => keepsTogether(each) && each.vmids.length > 1 && each.vmids.every(isBeside));
  return rule && { kind: 'KeptTogether', rule: rule.name };
}

/**
 * Returns a block if the guest's move to the target would break a required rule or make a violation worse.
 *
 * @param moved All guests that the same migration moves, including `guest`.
 */
export function placementTargetBlock(
  guest: Guest,
  target: string,
  index: ClusterIndex,
  moved: readonly Guest[] = [guest],
): TargetBlock | undefined {
  for (const rule of index.requiredRulesOf(guest.vmid)) {
    const block =
      RULE_TYPES[rule.type].targetBlock(rule, { guest, target, moved }, index) ??
      possibleMemberBlock(rule, guest.node, target);
    if (block) return block;
  }
  return undefined;
}

/** Returns the required rule that forbids the node for the guest, regardless of where other guests are. */
export function ruleForbidding(vmid: number, node: string, index: ClusterIndex): BoundRule | undefined {
  return index.requiredRulesOf(vmid).find((rule) => forbidsNode(rule, node));
}

/** Names the required placement rule or the HA rule that forbids the node for the guest, if there is one. */
export function ruleAgainstNode(vmid: number, node: string, index: ClusterIndex): string | undefined {
  const pin = ruleForbidding(vmid, node, index);
  if (pin) return `rule '${pin.name}'`;
  const guest = index.guest(vmid);
  const rule = guest && haNodeBlock(guest, node, index);
  return rule && `HA rule '${rule.name}'`;
}

/**
 * Blocks a move that might break the rule because of an unreadable guest that may belong to the rule. If the
 * rule keeps guests apart, a move to that guest's node or failure domain is blocked. If the rule keeps guests
 * together, a move away from that guest is blocked.
 */
export function possibleMemberBlock(
  rule: BoundRule,
  source: string,
  target: string,
): TargetBlock | undefined {
  const { name, domainOf, possibleMembers } = rule;
  if (possibleMembers.length === 0 || !dependsOnOtherGuests(rule)) return undefined;
  if (domainOf.get(source) === domainOf.get(target)) return undefined;
  const domain = domainOf.get(keepsTogether(rule) ? source : target);
  const partner = possibleMembers.find(({ node }) => domainOf.get(node) === domain);
  return partner && { kind: 'RuleUncertain', rule: name, partner: partner.vmid };
}
