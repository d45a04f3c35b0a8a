import { Registry } from 'prom-client';
import { BLOCK_REASONS } from '../api/block-reasons.ts';
import type { BalancePolicyStatus, MigrationState } from '../api/generated/balance-policy.ts';
import type { Clock } from '../lib/clock.ts';
import type { StoredCluster, StoredPolicy } from '../resources/kinds.ts';
import { clusterGauges, conditionSamples } from './condition-metrics.ts';
import { registerMigrationMetrics } from './migration-metrics.ts';
import { countByState, isRuleConflict, POLICY_CONDITIONS } from './policy-metrics.ts';
import { registerProxmoxClientMetrics } from './proxmox-client-metrics.ts';
import { registerStatusGauges, type StatusGauges } from './read-gauge.ts';

/** Obsolete `reason` labels of `pve_cslb_blocked_guests`, kept because existing alerts may refer to them. */
const RETIRED_REASONS = ['OlderVersion'];
const STATES: readonly MigrationState[] = ['Pending', 'Running', 'Queued', 'Overdue'];

/**
 * Creates the registry of `/metrics/detailed`: everything in `/metrics`, plus the series omitted there to
 * limit cardinality. Alerts and dashboards written for the first release need those series
 * (docs/development/decisions/detailed-metrics.md).
 */
export function createDetailedMetrics(
  base: Registry,
  policies: () => readonly StoredPolicy[],
  clusters: () => readonly StoredCluster[],
  clock: Clock,
) {
  const registry = new Registry();
  registerStatusGauges(registry, 'policy', policies, clock, POLICY_GAUGES);
  registerStatusGauges(registry, 'cluster', clusters, clock, clusterGauges('Detailed'));
  const migrations = registerMigrationMetrics(registry, policies, 'FromStart');
  const proxmoxClient = registerProxmoxClientMetrics(registry, 'ByEndpoint');
  for (const { name } of base.getMetricsAsArray()) {
    const metric = base.getSingleMetric(name);
    if (metric && !registry.getSingleMetric(name)) registry.registerMetric(metric);
  }
  return { registry, migrations, proxmoxClient };
}

const POLICY_GAUGES: StatusGauges<BalancePolicyStatus> = {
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
      [...Object.keys(BLOCK_REASONS), ...RETIRED_REASONS].map((reason) => ({
        labels: { reason },
        value: plan.blocked?.find((entry) => entry.reason === reason)?.count ?? 0,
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
