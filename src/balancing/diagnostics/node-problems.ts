import { isLiteralGlob, matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { Cluster } from '../model/cluster.ts';
import { isDrained, isExcludedNode } from '../model/exclusions.ts';
import { compareNames } from '../model/order.ts';
import type { PlacementProblem, PlacementSettings } from '../model/plan.ts';
import { listProblem, missingNodes, unmatched } from './unmatched-exclusions.ts';

/** Finds configuration problems in `domains` and `drainNodes`. */
export function findNodeProblems(cluster: Cluster, settings: PlacementSettings): readonly PlacementProblem[] {
  const names = cluster.nodes.map(({ name }) => name).sort(compareNames);
  return [...findDomainProblems(names, settings), ...findDrainProblems(names, cluster, settings)];
}

/**
 * Finds mistakes in the failure domains: nodes that do not exist, nodes in several domains, and nodes in no
 * domain. These mistakes undermine rules that spread guests across domains.
 */
function findDomainProblems(
  names: readonly string[],
  { exclusions, placement: { domains = [], rules } }: PlacementSettings,
): readonly PlacementProblem[] {
  const domainsOf = (node: string) =>
    domains.filter(({ nodes }) => matchesAnyGlob(nodes, node)).map(({ name }) => name);
  const shared = names
    .filter((node) => domainsOf(node).length > 1)
    .map((node) => `${node} (${domainsOf(node).join(', ')})`);
  const left = rules.some(({ acrossDomains }) => acrossDomains)
    ? names.filter((node) => domainsOf(node).length === 0 && !isExcludedNode(node, exclusions))
    : [];
  const reason = `do not include ${abbreviateList(left)}, so rules with \`across: Domains\` cannot move guests there; add each node to a domain`;
  return [
    ...domains.flatMap(({ name, nodes }) =>
      listProblem(`domain '${name}'`, 'has nodes that the cluster does not have', missingNodes(nodes, names)),
    ),
    ...listProblem('domains', 'have nodes in common', shared),
    ...(left.length > 0 ? [{ subject: 'domains', kind: 'NoGuests' as const, reason }] : []),
  ];
}

/**
 * Finds problems in `drainNodes`. An unknown node name is reported as a `Conflict`: after a typo, the user
 * might power off a node that was never drained. A pattern that matches nothing is only a warning.
 */
function findDrainProblems(
  names: readonly string[],
  { guests, unreadable }: Cluster,
  { exclusions, placement }: PlacementSettings,
): readonly PlacementProblem[] {
  const subject = 'drainNodes';
  const literal = placement.drainNodes.filter(isLiteralGlob);
  const patterns = placement.drainNodes.filter((glob) => !isLiteralGlob(glob));
  const inUse = new Set(
    [...guests.filter(({ template }) => !template), ...unreadable].map(({ node }) => node),
  );
  const held = names.filter(
    (name) => isDrained(name, placement) && isExcludedNode(name, exclusions) && inUse.has(name),
  );
  const open = names.filter((name) => !isExcludedNode(name, exclusions));
  const isAll = open.length > 0 && open.every((name) => isDrained(name, placement));
  const reason = 'matches every node, so none is left for the guests';
  return [
    ...listProblem(subject, 'has nodes that are not in the cluster', unmatched(literal, names)),
    ...listProblem(subject, 'has nodes that are also in exclusions.nodes, so no guest may leave them', held),
    ...(isAll ? [{ subject, kind: 'Conflict' as const, reason }] : []),
    ...listProblem(subject, 'has patterns that match no node now', unmatched(patterns, names), 'NoGuests'),
  ];
}

/**
 * Returns a message if a conflict in `drainNodes` prevents the drain from completing. The message has no
 * final period.
 */
export function whyDrainImpossible(problems: readonly PlacementProblem[]): string | undefined {
  const found = problems.find(({ subject, kind }) => subject === 'drainNodes' && kind === 'Conflict');
  return found && `${found.subject} ${found.reason}`;
}
