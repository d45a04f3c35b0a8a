import type { HaGroup } from '../scenario/ha-document.ts';
import type { Scenario } from '../scenario/scenario.ts';
import type { Cluster } from '../world/cluster.ts';
import { serviceId } from '../world/guest.ts';
import type { Ha } from '../world/ha.ts';
import { agentRound } from './agent.ts';
import { compileRules } from './compiled-rules.ts';
import { managerRound } from './manager.ts';
import { findRuleErrors } from './rule-errors.ts';
import { ruleOfGroup } from './rules.ts';

const MANAGER_ROUND_MS = 10_000;
const AGENT_ROUND_MS = 5_000;

export function createHa(scenario: Scenario): Ha {
  const nodes = scenario.nodes.map(({ name }) => name);
  const groupsMigrated = scenario.nodes.every((node) => node.profile.features.has('haRules'));
  const groupRules = groupsMigrated
    ? []
    : scenario.ha.groups.map((group) => ruleOfGroup(group, membersOf(group, scenario)));
  const rules = [...scenario.ha.rules, ...groupRules];
  return {
    groupsMigrated,
    groups: scenario.ha.groups,
    rules,
    ruleErrors: findRuleErrors(rules, nodes.length),
    compiled: { all: compileRules(rules, nodes), groups: compileRules(groupRules, nodes) },
    master: scenario.nodes[0]?.name,
    requests: [],
    disarmed: undefined,
    unbalancedRounds: 0,
  };
}

function membersOf({ name }: HaGroup, { guests }: Scenario): readonly string[] {
  return guests.filter(({ ha }) => ha?.group === name).map(serviceId);
}

/**
 * Starts the HA control loops. One manager (CRM) makes the decisions for the cluster, and an agent (LRM) on
 * each node executes them.
 */
export function startHa(cluster: Cluster): void {
  repeat(cluster, MANAGER_ROUND_MS, () => managerRound(cluster));
  repeat(cluster, AGENT_ROUND_MS, () => {
    for (const node of cluster.nodes.values()) agentRound(cluster, node);
  });
}

function repeat(cluster: Cluster, periodMs: number, round: () => void): void {
  const next = () => {
    round();
    cluster.timeline.after(periodMs, next);
  };
  cluster.timeline.after(periodMs, next);
}
