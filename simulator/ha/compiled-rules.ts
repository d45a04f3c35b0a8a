import type { HaRule, NodeAffinity } from '../scenario/ha-document.ts';
import type { CompiledRules } from '../world/ha.ts';
import { affinityGroups, findRuleErrors } from './rule-errors.ts';

/** The priority of the fallback nodes, which a non-strict node affinity rule allows but does not prefer. */
const FALLBACK_PRIORITY = -1;

/**
 * Drops invalid HA rules and derives the implied rules (docs/development/proxmox-api.md §10.2). For example,
 * if guests A and B must run together, A's node affinity also applies to B. If guest C must run apart from A,
 * then C must also run apart from B.
 */
export function compileRules(rules: readonly HaRule[], nodes: readonly string[]): CompiledRules {
  const errors = findRuleErrors(rules, nodes.length);
  const active = rules.filter(({ name, disabled }) => !disabled && !errors.has(name));
  const resourceRules = active.filter((rule) => rule.type === 'resource-affinity');
  const groups = affinityGroups(resourceRules).map(({ resources }) => resources);
  const negative = resourceRules.filter(({ affinity }) => affinity === 'negative');
  const priorities = new Map<string, ReadonlyMap<string, number>>();
  const together = new Map<string, Set<string>>();
  const apart = new Map<string, Set<string>>();

  for (const group of groups) relate(together, group, group);
  for (const { resources } of negative) relate(apart, resources, resources);
  for (const group of groups) {
    for (const { resources } of negative) {
      if (!resources.some((sid) => group.has(sid))) continue;
      const others = resources.filter((sid) => !group.has(sid));
      relate(apart, group, others);
      relate(apart, others, group);
    }
  }
  for (const rule of active) {
    if (rule.type !== 'node-affinity') continue;
    const effective = prioritiesOf(rule, nodes);
    const sharing = groups.filter((group) => rule.resources.some((sid) => group.has(sid)));
    for (const sid of [...rule.resources, ...sharing.flatMap((group) => [...group])]) {
      priorities.set(sid, effective);
    }
  }
  return { priorities, together, apart };
}

function relate(relation: Map<string, Set<string>>, sids: Iterable<string>, others: Iterable<string>): void {
  for (const sid of sids) {
    const related = relation.get(sid) ?? new Set();
    for (const other of others) if (other !== sid) related.add(other);
    relation.set(sid, related);
  }
}

function prioritiesOf(rule: NodeAffinity, nodes: readonly string[]): ReadonlyMap<string, number> {
  const unlisted = nodes.filter((node) => !rule.nodes.has(node));
  const [wanted, others] =
    rule.affinity === 'positive'
      ? [rule.nodes, unlisted]
      : [new Map(unlisted.map((node) => [node, 0])), [...rule.nodes.keys()]];
  return new Map([
    ...wanted,
    ...(rule.strict ? [] : others.map((node) => [node, FALLBACK_PRIORITY] as const)),
  ]);
}
