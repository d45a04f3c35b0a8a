import { indexBy } from '../../lib/collections.ts';
import { ruleAgainstNode } from '../constraints/placement-block.ts';
import type { Cluster } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import { isResourceAffinity } from '../model/high-availability.ts';
import { compareNames } from '../model/order.ts';
import type { PlacementRule } from '../model/placement.ts';
import type { PlacementProblem } from '../model/plan.ts';
import { MAX_TAGS, matchingTags, selectableGuests } from '../rules/bind-rules.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { dependsOnOtherGuests, keepsTogether, RULE_TYPES } from '../rules/rule-types.ts';
import { findNodeProblems } from './node-problems.ts';
import { findUnhonouredTags } from './unhonoured-tags.ts';
import {
  createListCheck,
  describeNoMatch,
  findUnmatchedExclusions,
  listProblem,
  missingNodes,
  unmatched,
  withSuggestions,
} from './unmatched-exclusions.ts';
import { doubtZfsCache } from './unstated-cache.ts';

/**
 * Finds entries that match nothing, and rules and drains that cannot be satisfied. Problems with
 * exclusions come first, and the others are sorted by subject.
 */
export function findPlacementProblems(index: ClusterIndex): readonly PlacementProblem[] {
  const { cluster, settings } = index;
  const { rules, proxlbTags } = settings.placement;
  const exclusionProblems = [
    ...findUnhonouredTags(index),
    ...findUnmatchedExclusions(cluster, settings.exclusions),
  ];
  const reason = doubtZfsCache(cluster, settings)?.advice.join(' ');
  const cacheProblems = reason ? [{ subject: 'zfsCache', kind: 'UnstatedCache', reason } as const] : [];
  const nodeProblems = [...findNodeProblems(cluster, settings), ...cacheProblems];
  if (rules.length === 0 && !proxlbTags) return [...exclusionProblems, ...nodeProblems];
  const names = cluster.nodes.map(({ name }) => name);
  const context = {
    index,
    groupOf: groupsTogether(index),
    usable: names.filter((name) => isOpen(name, settings)),
    ruleAgainst: (vmid: number, node: string) => ruleAgainstNode(vmid, node, index),
  };
  const written = indexBy(rules, ({ name }) => name);
  const unmatchedIn = createListCheck(cluster, selectableGuests(cluster));
  const ruleProblems = index.placementRules.flatMap((rule): readonly PlacementProblem[] => {
    const subject = `rule '${rule.name}'`;
    const { guests = {}, nodes = [], perTag } = written.get(rule.name) ?? {};
    const lists = perTag ? { tags: [perTag] } : guests;
    const entries = unmatchedIn(lists).flatMap(withSuggestions);
    if (rule.vmids.length + rule.possibleMembers.length === 0)
      return listProblem(subject, 'matches no guest of the cluster now', entries, 'NoGuests');
    // Report a conflict even if only one node name of a Pin rule is unknown. If the name is a typo, the rule
    // would evict guests from the node that the user meant.
    const missing = missingNodes(nodes, names);
    if (missing.length > 0) return listProblem(subject, 'has nodes that are not in the cluster', missing);
    const allEntries = [...entries, ...unmatched(nodes, names)];
    const noMatch = describeNoMatch(allEntries, entries.length > 0 && rule.possibleMembers.length > 0);
    const warnings = listProblem(subject, noMatch, allEntries, 'NoGuests');
    // A preferred rule cannot conflict, because it yields to everything else.
    if (rule.enforcement === 'Preferred') return warnings;
    const reason = RULE_TYPES[rule.type].findConflict(rule, context);
    return reason === undefined ? warnings : [{ subject, kind: 'Conflict', reason }, ...warnings];
  });
  const others = [...nodeProblems, ...tooManyTags(cluster, rules), ...ruleProblems];
  return [...exclusionProblems, ...others.sort((left, right) => compareNames(left.subject, right.subject))];
}

function tooManyTags(cluster: Cluster, rules: readonly PlacementRule[]): readonly PlacementProblem[] {
  return rules.flatMap(({ name, type, perTag }): readonly PlacementProblem[] => {
    const count =
      perTag === undefined || !dependsOnOtherGuests({ type }) ? 0 : matchingTags(perTag, cluster).length;
    if (count <= MAX_TAGS) return [];
    const reason = `matches ${count} tags, and applies to the first ${MAX_TAGS} only`;
    return [{ subject: `rule '${name}'`, kind: 'Conflict', reason }];
  });
}

/**
 * Returns the group name by VMID, for all guests that rules keep together on one node. Affinity rules (from
 * the policy or from HA) that have a guest in common form one group. The group is named after one of those
 * rules.
 */
function groupsTogether(index: ClusterIndex): ReadonlyMap<number, string> {
  const policyRules = index.placementRules.filter(
    (rule) => keepsTogether(rule) && rule.enforcement === 'Required',
  );
  const haRules = index.ha.rules.filter((rule) => isResourceAffinity(rule, 'Positive'));
  const groupOf = new Map<number, string>();
  const join = (rule: string, vmids: readonly number[]) => {
    const joined = new Set(vmids.flatMap((vmid) => groupOf.get(vmid) ?? []));
    const [name = rule] = joined;
    for (const vmid of vmids) groupOf.set(vmid, name);
    for (const [vmid, group] of groupOf) if (joined.has(group)) groupOf.set(vmid, name);
  };
  for (const { name, vmids } of policyRules) join(`rule '${name}'`, vmids);
  for (const { name, vmids } of haRules) join(`HA rule '${name}'`, vmids);
  return groupOf;
}
