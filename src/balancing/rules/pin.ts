import { abbreviateList } from '../../lib/text/listing.ts';
import type { BoundRule } from '../model/placement.ts';
import type { ConflictContext, NodesBehavior } from './rule-behavior.ts';

/** A `Pin` wants each of its guests on one of the rule's nodes. */
export const pin: NodesBehavior = {
  relation: 'Nodes',
  allowsNode,
  targetBlock: (rule, { target }) =>
    allowsNode(rule, target) ? undefined : { kind: 'PinnedElsewhere', rule: rule.name },
  findConflict: noAllowedNode,
  findOffenders: (rule, members) => members.filter(({ node }) => !allowsNode(rule, node)),
  // The search counts guests per group of nodes ("domain"). Put all forbidden nodes into one domain, so that
  // `counts[0]` is the number of guests that break the rule.
  searchDomains: (rule, byNode) =>
    new Map([...byNode.keys()].filter((node) => !allowsNode(rule, node)).map((node) => [node, 'elsewhere'])),
  countBroken: (counts) => counts[0] ?? 0,
  brokenChange: (_counts, _maxSkew, { guests, target }) => (target === 0 ? guests : -guests),
};

function allowsNode({ nodes }: BoundRule, node: string): boolean {
  return nodes.includes(node);
}

function noAllowedNode(
  { vmids, nodes }: BoundRule,
  { usable, ruleAgainst }: ConflictContext,
): string | undefined {
  const stuck = vmids.filter((vmid) => usable.every((node) => ruleAgainst(vmid, node) !== undefined));
  return stuck.length === 0
    ? undefined
    : `pins guest ${abbreviateList(stuck.map(String))} to ${abbreviateList(nodes)}, where drainNodes, exclusions, HA or other rules do not allow it`;
}
