import type { HaRule, NodeAffinity, ResourceAffinity } from '../scenario/ha-document.ts';

/** A group of guests that must run on the same node, with the names of the rules that require this. */
export interface AffinityGroup {
  readonly rules: readonly string[];
  readonly resources: ReadonlySet<string>;
}

/**
 * Returns the errors of each invalid HA rule, keyed by rule name. HA does not enforce an invalid rule
 * (docs/development/proxmox-api.md §10.2). However, invalid rules still take part in validation: a rule that
 * conflicts with an invalid rule becomes invalid too.
 *
 * @param nodeCount The number of nodes in the cluster, including offline ones.
 */
export function findRuleErrors(
  rules: readonly HaRule[],
  nodeCount: number,
): ReadonlyMap<string, readonly string[]> {
  const enabled = rules.filter(({ disabled }) => !disabled);
  const nodeAffinityRules = enabled.filter((rule) => rule.type === 'node-affinity');
  const resourceRules = enabled.filter((rule) => rule.type === 'resource-affinity');
  const negative = resourceRules.filter(({ affinity }) => affinity === 'negative');
  const together = affinityGroups(resourceRules);
  const errors = new Map<string, string[]>();
  const report = (names: readonly string[], error: string) => {
    for (const name of names) errors.set(name, [...(errors.get(name) ?? []), error]);
  };

  for (const [sid, names] of rulesByResource(nodeAffinityRules)) {
    if (names.length > 1) report(names, `resource '${sid}' is in several node affinity rules`);
  }
  for (const { name, resources } of resourceRules) {
    if (new Set(resources).size < 2) report([name], 'rule has less than two resources');
  }
  for (const { name, resources } of negative) {
    if (new Set(resources).size > nodeCount) report([name], 'rule has more resources than there are nodes');
  }
  for (const group of together) {
    for (const { name, resources } of negative) {
      if (common(resources, group.resources).length > 1)
        report([name, ...group.rules], 'resources are to be together and apart');
    }
    const nodeRules = rulesWith(nodeAffinityRules, group.resources);
    if (nodeRules.length > 1)
      report([...group.rules, ...namesOf(nodeRules)], 'resources are in several node affinity rules');
  }
  for (const { name, resources } of resourceRules) {
    const nodeRules = rulesWith(nodeAffinityRules, new Set(resources));
    if (nodeRules.some(hasPriorities))
      report([name, ...namesOf(nodeRules)], 'resources are in node affinity rules with multiple priorities');
  }
  for (const { name, resources } of negative) {
    const nodeRules = rulesWith(nodeAffinityRules, new Set(resources));
    const located = new Set(nodeRules.flatMap((rule) => common(resources, new Set(rule.resources))));
    const nodes = new Set(nodeRules.flatMap((rule) => [...rule.nodes.keys()]));
    if (nodes.size < located.size)
      report([name, ...namesOf(nodeRules)], 'resources are restricted to less nodes than they need');
  }
  return errors;
}

/**
 * Merges positive affinity rules that share guests into groups, as HA does. The rules are processed in the
 * order of their lowest resource ID. Each rule joins the first group with which it shares a guest. If a rule
 * shares guests with two groups, those groups remain separate.
 */
export function affinityGroups(rules: readonly ResourceAffinity[]): readonly AffinityGroup[] {
  const lowest = ({ resources }: ResourceAffinity) => [...resources].sort()[0] ?? '';
  const groups: { readonly rules: string[]; readonly resources: Set<string> }[] = [];
  const positive = rules
    .filter(({ affinity }) => affinity === 'positive')
    .sort((left, right) => compare(lowest(left), lowest(right)) || compare(left.name, right.name));
  for (const { name, resources } of positive) {
    const group = groups.find((each) => common(resources, each.resources).length > 0);
    if (!group) {
      groups.push({ rules: [name], resources: new Set(resources) });
      continue;
    }
    group.rules.push(name);
    for (const sid of resources) group.resources.add(sid);
  }
  return groups;
}

function compare(left: string, right: string): number {
  if (left === right) return 0;
  return left < right ? -1 : 1;
}

function common(resources: readonly string[], others: ReadonlySet<string>): readonly string[] {
  return [...new Set(resources)].filter((sid) => others.has(sid));
}

function rulesWith(rules: readonly NodeAffinity[], resources: ReadonlySet<string>): readonly NodeAffinity[] {
  return rules.filter((rule) => common(rule.resources, resources).length > 0);
}

function hasPriorities({ nodes }: NodeAffinity): boolean {
  return new Set(nodes.values()).size > 1;
}

function namesOf(rules: readonly HaRule[]): readonly string[] {
  return rules.map(({ name }) => name);
}

function rulesByResource(rules: readonly HaRule[]): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  for (const { name, resources } of rules) {
    for (const sid of new Set(resources)) found.set(sid, [...(found.get(sid) ?? []), name]);
  }
  return found;
}
