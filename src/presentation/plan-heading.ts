import type { PlanStatus } from '../api/generated/balance-policy.ts';
import { isSuspended } from '../api/suspension.ts';
import { present } from '../lib/text/listing.ts';
import type { PolicyFacts } from './cluster-facts.ts';
import type { PlanView } from './cluster-view.ts';
import { approvalState } from './readiness.ts';
import { formatRoundedDuration } from './relative-time.ts';

interface ShownPlan {
  readonly name: string;
  readonly policy: PolicyFacts;
  readonly plan: PlanStatus;
  readonly view: PlanView;
  /** When the plan or its approval expires, in epoch milliseconds. Undefined if neither applies. */
  readonly expires: number | undefined;
  /** Whether the operator has stopped updating the status. */
  readonly isStale: boolean;
}

/** Returns the lines above a plan's table: the plan's state, and its effect. */
export function planHeading(shown: ShownPlan, now: number): readonly string[] {
  const { name, plan, expires } = shown;
  const times = present([
    `made ${formatRoundedDuration(now - Date.parse(plan.time))} ago`,
    expires !== undefined && `expires in ${formatRoundedDuration(expires - now)}`,
  ]);
  return present([
    `Plan ${plan.id} for ${name} ${describeState(shown)} (${times.join(', ')}).`,
    describeEffect(shown),
  ]);
}

function describeState({ policy, isStale }: ShownPlan): string {
  const { metadata, status = {} } = policy;
  if (isStale) return 'may be outdated';
  if (isSuspended(policy)) return 'is suspended';
  if (status.activity === 'Migrating') return 'is running';
  if (status.activity === 'Settling') return 'has ended';
  if (status.observedGeneration !== undefined && status.observedGeneration !== metadata?.generation)
    return 'predates a policy change';
  const approval = approvalState(policy);
  if (approval) return approval === 'Approved' ? 'is approved' : 'awaits approval';
  return status.activity === 'DryRun' ? 'is a dry run' : 'is on hold';
}

function describeEffect({ policy, plan, view }: ShownPlan): string | undefined {
  if (view.migrations.some(({ state }) => state === 'Failed')) return `Migrations: ${view.summary}.`;
  const { value, tolerance = policy.spec.tolerance } = policy.status?.imbalance ?? {};
  if (value === undefined) return undefined;
  return `Imbalance: ${present([value, plan.predictedImbalance]).join(' → ')} (tolerance ${Number.parseFloat(tolerance)}%)`;
}
