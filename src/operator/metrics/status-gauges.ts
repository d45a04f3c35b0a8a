import { BLOCK_REASONS } from '../../api/block-reasons.ts';
import type { ConditionType } from '../../api/conditions.ts';
import type {
  BalancePolicyStatus,
  MigrationEntry,
  MigrationState,
  PlanStatus,
} from '../../api/generated/balance-policy.ts';
import type { Condition } from '../../api/generated/condition.ts';
import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { PveClusterStatus } from '../../api/generated/pve-cluster.ts';
import type { BlockKind } from '../../balancing/model/block.ts';
import type { Clock } from '../../lib/clock.ts';
import { unique } from '../../lib/collections.ts';
import { stillFailing } from '../../migrations/record/failing-targets.ts';
import { unrepairedStarts } from '../../migrations/watch/node-trust.ts';
import { guestsStillDown, openHarm } from '../../migrations/watch/watch-record.ts';
import type { Sample, StatusGauges } from './read-gauge.ts';

const KSTATUS = ['Ready', 'Reconciling', 'Stalled'] as const;
const CLUSTER_CONDITIONS = [...KSTATUS, 'Reachable', 'Authorized', 'Quorate'] as const;
const POLICY_CONDITIONS = [
  ...KSTATUS,
  'Balanced',
  'Drained',
  'DataComplete',
  'SurvivesNodeLoss',
  'GuestsDisplaced',
] as const;
const MAINTENANCE_CONDITIONS = [...KSTATUS, 'Complete', 'GuestsDisplaced'] as const;
const CONDITION_VALUES = { True: 1, False: 0, Unknown: -1 } as const;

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
    help: 'The load score of the node under Cslb: 100 is idle, and 200 half used. Absent when it is unknown.',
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
    read: ({ plan }) => [...blockedCounts(plan)].map(([reason, value]) => ({ labels: { reason }, value })),
  },
  pve_cslb_migrations_in_flight: {
    help: 'How many migrations of the policy are in flight, by state. Absent for none.',
    labels: ['state'],
    read: ({ migrations = [] }) => countByState(migrations, new Set(migrations.map(({ state }) => state))),
  },
  pve_cslb_target_failures: {
    help: 'How many migrations of the policy to the node have failed in a row. Absent after a success, after a retry of the nodes, and a day after the last failure.',
    labels: ['node'],
    // Only an evaluation removes an expired entry from the status, and a stalled policy is not evaluated. A scrape
    // does not know Proxmox's time, but a skew of the clocks matters little against a day.
    read: ({ failingTargets = [] }, clock) =>
      stillFailing(failingTargets, clock.now()).map(({ node, failures }) => ({
        labels: { node },
        value: failures,
      })),
  },
  pve_cslb_policy_condition: {
    help: 'The status of a condition of the policy: 1 is True, 0 is False, -1 is Unknown. Absent while the policy does not have the condition.',
    labels: ['condition'],
    read: ({ conditions }) => conditionSamples(POLICY_CONDITIONS, conditions),
  },
};

const STATES: readonly MigrationState[] = ['Pending', 'Running', 'Queued', 'Overdue'];

/** The gauges that `/metrics/detailed` has in place of those of the same name, with series for zero. */
export const DETAILED_POLICY_GAUGES: StatusGauges<BalancePolicyStatus> = {
  pve_cslb_rule_conflict: {
    help: 'Is 1 if the last evaluation found that some rules or drained nodes cannot be met, and 0 if not. Absent before the first evaluation.',
    read: ({ conditions = [], lastEvaluationTime }) =>
      lastEvaluationTime === undefined ? undefined : Number(conditions.some(isRuleConflict)),
  },
  pve_cslb_blocked_guests: {
    help: 'How many guests stay for this reason, according to the last plan.',
    labels: ['reason'],
    read: ({ plan }) =>
      plan &&
      // If this does not compile, add the new reason's meaning to `src/api/block-reasons.ts`.
      Object.keys(BLOCK_REASONS satisfies Record<BlockKind, string>).map((reason) => ({
        labels: { reason },
        value: blockedCounts(plan).get(reason) ?? 0,
      })),
  },
  pve_cslb_migrations_in_flight: {
    help: 'How many migrations of the policy are in flight, by state.',
    labels: ['state'],
    read: ({ migrations = [] }) => countByState(migrations, STATES),
  },
  pve_cslb_policy_condition: {
    help: 'With the label status: 1 if the condition of the policy has this status, and 0 if not. Without: 1 is True, 0 is False, -1 is Unknown.',
    labels: ['condition', 'status'],
    read: ({ conditions }) => conditionSamples(POLICY_CONDITIONS, conditions, 'Detailed'),
  },
};

/** Returns when a node of the PveCluster with this `namespace/name` has booted. Undefined if that is unknown. */
export type BootTimeOf = (cluster: string, node: string) => number | undefined;

/** Returns the gauges for the conditions, the harmed guests and the token of each PveCluster. */
export const clusterGauges = (
  bootTimeOf: BootTimeOf | undefined,
  detail?: 'Detailed',
): StatusGauges<PveClusterStatus> => ({
  pve_cslb_cluster_condition: {
    help: 'The status of a condition of the PveCluster: 1 is True, 0 is False, -1 is Unknown. Absent while the PveCluster does not have the condition.',
    labels: detail ? ['condition', 'status'] : ['condition'],
    read: ({ conditions }) => conditionSamples(CLUSTER_CONDITIONS, conditions, detail),
  },
  pve_cslb_cluster_harmed_guests: {
    help: 'How many guests were harmed by a migration or a reboot, and stop all work. Absent for none.',
    read: (status) => openHarm(status).length || undefined,
  },
  pve_cslb_cluster_possibly_harmed_guests: {
    help: 'How many guests stopped or froze after a policy had migrated them, perhaps by themselves, and are still down. Absent for none.',
    read: (status) => guestsStillDown(status).length || undefined,
  },
  pve_cslb_cluster_node_failed_start: {
    help: 'Set to 1 for a node that has failed to start a guest, and has not rebooted, run that guest or been retried since. It ends after a day, unless the token could not move a container back.',
    labels: ['node'],
    read(status, clock, key) {
      const starts = unrepairedStarts(status, clock.now(), (node) => bootTimeOf?.(key, node));
      return unique(starts.map(({ node }) => node)).map((node) => ({ labels: { node }, value: 1 }));
    },
  },
  pve_cslb_cluster_token_remaining_seconds: {
    help: 'The seconds until the token expires; negative afterwards. Absent if it never does, or if that is unknown.',
    read: ({ tokenExpirationTime: time }, clock) =>
      time === undefined ? undefined : (Date.parse(time) - clock.now()) / 1_000,
  },
});

/** The gauges for the conditions of each NodeMaintenance. */
export const MAINTENANCE_GAUGES: StatusGauges<NodeMaintenanceStatus> = {
  pve_cslb_maintenance_condition: {
    help: 'The status of the condition of the NodeMaintenance: 1 is True, 0 is False, -1 is Unknown; absent if the condition is not set. Stalled is also 1 for a deleted maintenance that needs a manual cleanup.',
    labels: ['condition'],
    read: ({ conditions }) => conditionSamples(MAINTENANCE_CONDITIONS, conditions),
  },
};

/**
 * Returns one sample for each condition that the object has. The condition's status is encoded in the value
 * rather than in a label, so the series continues when the status changes.
 *
 * With `Detailed`, each condition type also gets three samples with a `status` label (True, False, Unknown).
 * The sample for the current status is 1, and the other two are 0.
 */
function conditionSamples(
  types: readonly ConditionType[],
  conditions: readonly Condition[] = [],
  detail?: 'Detailed',
): readonly Sample[] {
  return types.flatMap((condition): readonly Sample[] => {
    const present = conditions.find(({ type }) => type === condition)?.status;
    const byStatus = Object.keys(CONDITION_VALUES).map((status) => ({
      labels: { condition, status },
      value: Number(status === present),
    }));
    return [
      { labels: { condition }, value: present && CONDITION_VALUES[present] },
      ...(detail ? byStatus : []),
    ];
  });
}

function isRuleConflict({ type, reason }: Condition): boolean {
  return type === 'Stalled' && reason === 'RuleConflict';
}

function countByState(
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

/** Counts the guests that a plan leaves in place, by reason. Like the other gauges, it ignores a dry run's forecast. */
function blockedCounts(plan: PlanStatus | undefined): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { reason, count } of [...(plan?.blocked ?? []), ...(plan?.laterPrediction?.unblocked ?? [])])
    counts.set(reason, (counts.get(reason) ?? 0) + count);
  return counts;
}
