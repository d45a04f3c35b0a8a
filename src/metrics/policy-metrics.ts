import { CONDITION } from '../api/conditions.ts';
import type { BalancePolicyStatus, MigrationEntry, MigrationState } from '../api/generated/balance-policy.ts';
import type { Condition } from '../api/generated/condition.ts';
import type { Clock } from '../lib/clock.ts';
import { conditionSamples } from './condition-metrics.ts';
import type { Sample, StatusGauges } from './read-gauge.ts';

const { Ready, Reconciling, Stalled, Balanced, Drained, DataComplete, SurvivesNodeLoss } = CONDITION;
export const POLICY_CONDITIONS = [
  Ready,
  Reconciling,
  Stalled,
  Balanced,
  Drained,
  DataComplete,
  SurvivesNodeLoss,
  CONDITION.GuestsDisplaced,
];

/**
 * The gauges for each policy's last evaluation. They are read from the status, so a new leader exposes them
 * immediately. Ratios have a precision of 0.1%, because the status stores rounded percentages.
 */
export const POLICY_GAUGES: StatusGauges<BalancePolicyStatus> = {
  pve_cslb_imbalance_ratio: {
    help: 'The imbalance at the last evaluation, as a ratio (0.2 is 20%). Compare it with the tolerance.',
    read: ({ imbalance }) => ratio(imbalance?.value),
  },
  pve_cslb_resource_spread_ratio: {
    help: 'The difference between the used fractions of the fullest and the emptiest node at the last evaluation, for the resource (cpu or memory), as a ratio (0.2 is 20 points). Only with the strategy Optimize.',
    labels: ['resource'],
    read: ({ imbalance }) =>
      (imbalance?.resources ?? []).map(({ name, spread }) => ({
        labels: { resource: name },
        value: ratio(spread),
      })),
  },
  pve_cslb_placement_unmet: {
    help: 'How many required rules were broken, plus how many guests were on drained nodes, at the last evaluation. Only with the strategy Optimize.',
    read: ({ imbalance }) => imbalance?.unmet,
  },
  pve_cslb_rule_conflict: {
    help: 'Is 1 if the last evaluation found that some rules or drained nodes cannot be met. Absent otherwise.',
    read: ({ conditions = [] }) => (conditions.some(isRuleConflict) ? 1 : undefined),
  },
  pve_cslb_tolerance_ratio: {
    help: 'The tolerance of the policy, as a ratio (0.2 is 20%).',
    read: ({ imbalance }) => ratio(imbalance?.tolerance),
  },
  pve_cslb_plan_predicted_imbalance_ratio: {
    help: 'The expected imbalance after the migrations of the last plan, as a ratio (0.2 is 20%).',
    read: ({ plan }) => ratio(plan?.predictedImbalance),
  },
  pve_cslb_plan_migrations: {
    help: 'How many migrations the plan of the last evaluation has. Is 0 when there is nothing to migrate.',
    read: ({ plan, lastEvaluationTime }) =>
      plan?.migrationCount ?? (lastEvaluationTime === undefined ? undefined : 0),
  },
  pve_cslb_plan_age_seconds: {
    help: 'How old the plan in the status is, in seconds. Absent without a plan. A plan without migrations says why guests stay.',
    read: ({ plan }, clock) => ageSeconds(plan?.time, clock),
  },
  pve_cslb_evaluation_age_seconds: {
    help: 'How long ago the operator evaluated the policy, in seconds. Absent before the first evaluation.',
    read: ({ lastEvaluationTime }, clock) => ageSeconds(lastEvaluationTime, clock),
  },
  pve_cslb_node_weight: {
    help: 'The load of the node as the strategy weighs it: 200 is twice as heavy as 100. Absent when it is unknown.',
    labels: ['node'],
    read: ({ nodes = [] }) => nodes.map(({ name, weight }) => ({ labels: { node: name }, value: weight })),
  },
  pve_cslb_node_load_ratio: {
    help: 'The used fraction of the resource (cpu or memory) of the node, as a ratio (0.2 is 20%).',
    labels: ['node', 'resource'],
    read: ({ nodes = [] }) =>
      nodes.flatMap(({ name, cpu, memory }) => [
        { labels: { node: name, resource: 'cpu' }, value: ratio(cpu) },
        { labels: { node: name, resource: 'memory' }, value: ratio(memory) },
      ]),
  },
  pve_cslb_node_pressure_ratio: {
    help: 'The fraction of time that tasks on the node waited for the resource (cpu or memory), as a ratio (0.2 is 20%). Absent if nothing waited, and before Proxmox VE 9, which reports it.',
    labels: ['node', 'resource'],
    read: ({ nodes = [] }) =>
      nodes.flatMap(({ name, cpuPressure, memoryPressure }) => [
        { labels: { node: name, resource: 'cpu' }, value: ratio(cpuPressure) || undefined },
        { labels: { node: name, resource: 'memory' }, value: ratio(memoryPressure) || undefined },
      ]),
  },
  pve_cslb_node_guests: {
    help: 'How many guests run on the node.',
    labels: ['node'],
    read: ({ nodes = [] }) => nodes.map(({ name, guests }) => ({ labels: { node: name }, value: guests })),
  },
  pve_cslb_blocked_guests: {
    help: 'How many guests stay for this reason, according to the last plan. Absent for none.',
    labels: ['reason'],
    read: ({ plan }) =>
      (plan?.blocked ?? []).map(({ reason, count }) => ({ labels: { reason }, value: count })),
  },
  pve_cslb_migrations_in_flight: {
    help: 'How many migrations of the policy are in flight, by state. Absent for none.',
    labels: ['state'],
    read: ({ migrations = [] }) => countByState(migrations, new Set(migrations.map(({ state }) => state))),
  },
  pve_cslb_policy_condition: {
    help: 'The status of a condition of the policy: 1 is True, 0 is False, -1 is Unknown. Absent while the policy does not have the condition.',
    labels: ['condition'],
    read: ({ conditions }) => conditionSamples(POLICY_CONDITIONS, conditions),
  },
};

export function isRuleConflict({ type, reason }: Condition): boolean {
  return type === CONDITION.Stalled && reason === 'RuleConflict';
}

export function countByState(
  migrations: readonly MigrationEntry[],
  states: Iterable<MigrationState>,
): readonly Sample[] {
  return [...states].map((state) => ({
    labels: { state },
    value: migrations.filter((entry) => entry.state === state).length,
  }));
}

/** Parses a percentage such as `23.4%` into 0.234. Returns undefined for any other text. */
function ratio(percent: string | undefined): number | undefined {
  const match = /^(\d+(?:\.\d+)?)%$/.exec(percent ?? '');
  // Round, because floating-point division may yield 0.28300000000000003.
  return match ? Number((Number(match[1]) / 100).toFixed(6)) : undefined;
}

function ageSeconds(time: string | undefined, clock: Clock): number | undefined {
  const milliseconds = clock.now() - Date.parse(time ?? '');
  return Number.isFinite(milliseconds) ? Math.max(0, Math.round(milliseconds / 1_000)) : undefined;
}
