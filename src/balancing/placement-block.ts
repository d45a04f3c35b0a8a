import type { GuestBlock, TargetBlock } from './block.ts';
import type { BoundRule } from './bound-rule.ts';
import type { Guest } from './cluster.ts';
import type { ClusterIndex } from './cluster-index.ts';
import { staysEven } from './even-counts.ts';
import { haNodeBlock } from './ha-placement.ts';

/** Returns a block if the guest would break a required rule by leaving its node, whatever the target. */
export function keptTogether(guest: Guest, index: ClusterIndex): GuestBlock | undefined {
  const isBeside = (vmid: number) => index.isOrGoesTo(vmid, guest.node);
  const rule = index
    .requiredRulesOf(guest.vmid)
    .find(({ type, vmids }) => type === 'Affinity' && vmids.length > 1 && vmids.every(isBeside));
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
    const block = ruleBlock(rule, { guest, target, moved }, index);
    if (block) return block;
  }
  return undefined;
}

interface Move {
  readonly guest: Guest;
  readonly target: string;
  /** All guests that the same migration moves. */
  readonly moved: readonly Guest[];
}

function ruleBlock(rule: BoundRule, move: Move, index: ClusterIndex): TargetBlock | undefined {
  switch (rule.type) {
    case 'Pin':
      return rule.nodes.includes(move.target) ? undefined : { kind: 'PinnedElsewhere', rule: rule.name };
    case 'AntiAffinity':
    case 'Spread':
      return domainBlock(rule, move, index);
    case 'Affinity':
      return bringsTogether(rule, move, index) ? undefined : { kind: 'FurtherApart', rule: rule.name };
  }
}

/** Guests of these rules are counted by domain, so a move within one changes nothing. */
function domainBlock(
  rule: BoundRule,
  { guest, target, moved }: Move,
  index: ClusterIndex,
): TargetBlock | undefined {
  const { name, type, domainOf, maxSkew } = rule;
  const domain = domainOf.get(target);
  if (domain === undefined) return { kind: 'InNoDomain', rule: name };
  const source = domainOf.get(guest.node);
  if (source === domain) return undefined;
  if (type === 'AntiAffinity') {
    const partner = index.membersIn(rule, domain).find((vmid) => vmid !== guest.vmid);
    if (partner === undefined) return undefined;
    return { kind: 'KeptApart', rule: name, partner, ...(domain !== target && { domain }) };
  }
  const domains = [...new Set(domainOf.values())];
  const counts = Int16Array.from(domains, (each) => index.membersIn(rule, each).length);
  const move = {
    guests: moved.filter(({ vmid }) => rule.vmids.includes(vmid)).length,
    source: source === undefined ? -1 : domains.indexOf(source),
    target: domains.indexOf(domain),
  };
  return staysEven(counts, maxSkew, move) ? undefined : { kind: 'LessEven', rule: name, there: domain };
}

/** Whether the largest group of the rule's guests on one node does not shrink. */
function bringsTogether(
  rule: BoundRule,
  { guest: { node: source }, target, moved }: Move,
  index: ClusterIndex,
): boolean {
  const members = moved.filter(({ vmid }) => index.requiredRulesOf(vmid).includes(rule));
  const count = members.length;
  const on = (node: string) =>
    index.membersOn(rule, node).length - members.filter(({ vmid }) => index.isOrGoesTo(vmid, node)).length;
  const left = on(source);
  return on(target) >= left || index.nodes.some(({ name }) => on(name) >= left + count);
}

/** Names the required placement rule or the HA rule that forbids the node for the guest, if there is one. */
export function ruleAgainstNode(vmid: number, node: string, index: ClusterIndex): string | undefined {
  const pin = index.requiredRulesOf(vmid).find(({ type, nodes }) => type === 'Pin' && !nodes.includes(node));
  if (pin) return `rule '${pin.name}'`;
  const guest = index.guest(vmid);
  const rule = guest && haNodeBlock(guest, node, index);
  return rule && `HA rule '${rule.name}'`;
}
