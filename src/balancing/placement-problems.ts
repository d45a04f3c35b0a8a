import { someOf } from '../lib/listing.ts';
import { type BoundRule, MOST_TAGS, matchingTags } from './bound-rule.ts';
import type { Cluster } from './cluster.ts';
import type { ClusterIndex } from './cluster-index.ts';
import { isOpen } from './exclusions.ts';
import { findNodeProblems } from './node-problems.ts';
import { compareNames } from './order.ts';
import type { PlacementRule } from './placement.ts';
import { ruleAgainstNode } from './placement-block.ts';
import type { BalanceSettings, PlacementProblem } from './plan.ts';
import { findUnhonouredTags } from './unhonoured-tags.ts';
import { findUnmatchedExclusions, listProblem, missingNodes } from './unmatched-exclusions.ts';

/**
 * Finds exclusions that match nothing, and rules and drains that cannot be satisfied. Problems with
 * exclusions come first, and the others are sorted by subject.
 */
export function findPlacementProblems(
  cluster: Cluster,
  index: ClusterIndex,
  settings: BalanceSettings,
): readonly PlacementProblem[] {
  const { rules, proxlbTags } = settings.placement;
  const ofExclusions = [
    ...findUnhonouredTags(cluster, settings),
    ...findUnmatchedExclusions(cluster, settings.exclusions),
  ];
  const ofNodes = findNodeProblems(cluster, settings);
  if (rules.length === 0 && !proxlbTags) return [...ofExclusions, ...ofNodes];
  const names = cluster.nodes.map(({ name }) => name);
  const context = {
    index,
    groupOf: groupsTogether(index),
    usable: names.filter((name) => isOpen(name, settings)),
  };
  const globsOf = new Map(rules.map(({ name, nodes }) => [name, nodes]));
  const ofRules = index.placementRules.flatMap((rule): readonly PlacementProblem[] => {
    const subject = `rule '${rule.name}'`;
    if (rule.vmids.length === 0)
      return [{ subject, kind: 'NoGuests', reason: 'matches no guest of the cluster now' }];
    // One misspelled node is already a conflict, because the rule would evict guests from the intended node.
    const missing = rule.type === 'Pin' ? missingNodes(globsOf.get(rule.name) ?? [], names) : [];
    if (missing.length > 0) return listProblem(subject, 'has nodes that are not in the cluster', missing);
    const reason = contradiction(rule, context);
    return reason === undefined ? [] : [{ subject, kind: 'Conflict', reason }];
  });
  const others = [...ofNodes, ...tooManyTags(cluster, rules), ...ofRules];
  return [...ofExclusions, ...others.sort((left, right) => compareNames(left.subject, right.subject))];
}

function tooManyTags(cluster: Cluster, rules: readonly PlacementRule[]): readonly PlacementProblem[] {
  return rules.flatMap(({ name, type, perTag }): readonly PlacementProblem[] => {
    const count = perTag === undefined || type === 'Pin' ? 0 : matchingTags(perTag, cluster).length;
    if (count <= MOST_TAGS) return [];
    const reason = `matches ${count} tags, and applies to the first ${MOST_TAGS} only`;
    return [{ subject: `rule '${name}'`, kind: 'Conflict', reason }];
  });
}

interface Context {
  readonly index: ClusterIndex;
  /** By guest: the rule that keeps it on one node with others. */
  readonly groupOf: ReadonlyMap<number, string>;
  /** Nodes that may hold guests: neither excluded nor drained. */
  readonly usable: readonly string[];
}

/** Why a rule cannot be kept, as part of a sentence. Only required rules can conflict, because preferred ones give way. */
function contradiction(rule: BoundRule, context: Context): string | undefined {
  if (rule.enforcement === 'Preferred') return undefined;
  switch (rule.type) {
    case 'AntiAffinity':
      return togetherAndApart(rule, context) ?? tooFewDomains(rule, context);
    case 'Spread':
      return neverEven(rule, context);
    case 'Affinity':
      return apartInHa(rule, context) ?? noCommonNode(rule, context);
    case 'Pin':
      return noAllowedNode(rule, context);
  }
}

function togetherAndApart({ vmids }: BoundRule, { groupOf }: Context): string | undefined {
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
  { usable }: Context,
): string | undefined {
  const { size } = new Set(usable.flatMap((node) => domainOf.get(node) ?? []));
  return vmids.length <= size
    ? undefined
    : `keeps ${vmids.length} guests apart, but only ${size} ${acrossDomains ? 'domains' : 'nodes'} may have them`;
}

function apartInHa({ vmids }: BoundRule, { index }: Context): string | undefined {
  const members = new Set(vmids);
  const rule = index.ha.rules.find(
    (each) =>
      each.kind === 'ResourceAffinity' &&
      each.affinity === 'Negative' &&
      each.vmids.filter((vmid) => members.has(vmid)).length > 1,
  );
  return rule && `keeps guests together that HA rule '${rule.name}' keeps apart`;
}

function noCommonNode({ vmids }: BoundRule, { usable, index }: Context): string | undefined {
  return usable.some((node) => vmids.every((vmid) => ruleAgainstNode(vmid, node, index) === undefined))
    ? undefined
    : 'keeps guests together for which other rules leave no common node';
}

function noAllowedNode({ vmids, nodes }: BoundRule, { usable, index }: Context): string | undefined {
  const stuck = vmids.filter((vmid) =>
    usable.every((node) => ruleAgainstNode(vmid, node, index) !== undefined),
  );
  return stuck.length === 0
    ? undefined
    : `pins guest ${someOf(stuck.map(String))} to ${someOf(nodes)}, where drainNodes, exclusions, HA or other rules do not allow it`;
}

/**
 * Maps each guest that must share a node with others to the name of its group. Placement rules and HA rules
 * with a common guest form one group, which is named after one of the rules.
 */
function groupsTogether(index: ClusterIndex): ReadonlyMap<number, string> {
  const ofPolicy = index.placementRules.filter(
    ({ type, enforcement }) => type === 'Affinity' && enforcement === 'Required',
  );
  const ofHa = index.ha.rules.filter(
    (rule) => rule.kind === 'ResourceAffinity' && rule.affinity === 'Positive',
  );
  const groupOf = new Map<number, string>();
  const join = (rule: string, vmids: readonly number[]) => {
    const joined = new Set(vmids.flatMap((vmid) => groupOf.get(vmid) ?? []));
    const [name = rule] = joined;
    for (const vmid of vmids) groupOf.set(vmid, name);
    for (const [vmid, group] of groupOf) if (joined.has(group)) groupOf.set(vmid, name);
  };
  for (const { name, vmids } of ofPolicy) join(`rule '${name}'`, vmids);
  for (const { name, vmids } of ofHa) join(`HA rule '${name}'`, vmids);
  return groupOf;
}

/** Guests of a `Spread` that other rules keep in some domains. */
interface Confinement {
  readonly vmids: readonly number[];
  /** In how many domains. */
  readonly domains: number;
  /** Part of a sentence that follows the guests. */
  readonly why: string;
}

function neverEven(rule: BoundRule, { groupOf, index }: Context): string | undefined {
  const together = Map.groupBy(rule.vmids, (vmid) => groupOf.get(vmid));
  const groups = [...together].flatMap(([group, vmids]) =>
    group === undefined ? [] : [{ vmids, domains: 1, why: `${group} wants some of them together` }],
  );
  const conflict = [...groups, ...confinements(rule, index)].find((each) => !mayBeEven(rule, each));
  return conflict && `spreads guests evenly, but ${conflict.why}: ${someOf(conflict.vmids.map(String))}`;
}

/** Whether the counts can be even when these guests are divided over their domains, and all others over the rest. */
function mayBeEven({ vmids, domainOf, maxSkew }: BoundRule, confinement: Confinement): boolean {
  const others = new Set(domainOf.values()).size - confinement.domains;
  if (others <= 0) return true;
  const most = Math.ceil(confinement.vmids.length / confinement.domains);
  const least = Math.floor((vmids.length - confinement.vmids.length) / others);
  return most - least <= maxSkew;
}

/** The guests that other rules allow only in some of the domains, by these domains. */
function confinements({ vmids, domainOf }: BoundRule, index: ClusterIndex): readonly Confinement[] {
  const found = new Map<string, Confinement>();
  for (const vmid of vmids) {
    // Most guests have no such rules, and there may be thousands.
    if (index.rulesOf(vmid).length + index.requiredRulesOf(vmid).length < 2) continue;
    const against = [...domainOf.keys()].map((node) => ({ node, by: ruleAgainstNode(vmid, node, index) }));
    const by = against.find((each) => each.by !== undefined)?.by;
    const allowed = against.filter((each) => each.by === undefined);
    const domains = new Set(allowed.map(({ node }) => domainOf.get(node)));
    if (by === undefined || domains.size === 0) continue;
    const key = [...domains].join(' ');
    const others = found.get(key)?.vmids ?? [];
    const why = `${by} allows some of them only on ${someOf(allowed.map(({ node }) => node))}`;
    found.set(key, { vmids: [...others, vmid], domains: domains.size, why });
  }
  return [...found.values()];
}
