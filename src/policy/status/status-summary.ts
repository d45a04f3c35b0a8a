import { findCondition } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { present } from '../../lib/text/listing.ts';
import { shorten } from '../../lib/text/shortened-text.ts';

/**
 * Sets `status.summary` from the other fields. `kubectl describe` sorts fields by name, so the summary comes after
 * the long lists, on the screen that a user sees last.
 */
export function withSummary(status: BalancePolicyStatus): BalancePolicyStatus {
  const { conditions, imbalance, lastEvaluationTime, migrations = [], totals, history: [last] = [] } = status;
  const states = (['Ready', 'Balanced'] as const).flatMap((type) => findCondition(conditions, type) ?? []);
  const summary = present([
    ...states.map(({ type, status: value, reason }) => `${type} is ${value} (${reason}).`),
    imbalance?.value &&
      lastEvaluationTime &&
      `The imbalance was ${imbalance.value} at ${lastEvaluationTime}; ${imbalance.tolerance} is tolerated.`,
    totals &&
      `Migrations: ${migrations.length} in flight, ${totals.succeeded} succeeded, ${totals.failed} failed.`,
    last &&
      `Last: ${last.type}/${last.vmid} ${last.source} → ${last.target}, ${last.outcome} at ${last.endTime}.`,
    'For the nodes, the plan and what can move, run: kubectl cslb status',
  ]);
  return { ...status, summary: summary.map((line) => shorten(line, POLICY_LIMITS['summary[]'])) };
}
