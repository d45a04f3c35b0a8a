import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import { frozenPlan } from '../controllers/balance-policy/evaluation/approval.ts';
import type { StoredMaintenance, StoredPolicy } from '../controllers/resources.ts';
import { policyOf } from '../controllers/stored-policy.ts';
import { formatTime } from '../lib/timestamp.ts';
import { isOfPlan } from '../migrations/record/migration-record.ts';
import type { HistoryView, PlanView, StepView } from './cluster-view.ts';
import { concerns, wayBack } from './guest-in-policy.ts';

/** The present plan with what has become of each migration. Undefined when nothing is planned or under way. */
export function viewPlan(
  policy: StoredPolicy,
  maintenances: readonly StoredMaintenance[],
  now: number,
): PlanView | undefined {
  const { plan, migrations: own = [], history = [], imbalance } = policy.status ?? {};
  const migrations = [...own, ...maintenances.flatMap(({ status }) => status?.migrations ?? [])];
  const planned = plan?.migrations ?? [];
  const ended = plan === undefined ? [] : history.filter((entry) => isOfPlan(entry, plan.id));
  // Some migrations under way are of no plan that is known: their record was lost, or the plan is an earlier one.
  const others = migrations.filter((entry) => !planned.some(({ vmid }) => vmid === entry.vmid));
  const steps: readonly StepView[] = [
    ...others,
    ...planned.map((entry) => {
      const isSame = ({ vmid }: Pick<HistoryEntry, 'vmid'>) => vmid === entry.vmid;
      const running = migrations.find(isSame);
      return running
        ? { ...entry, ...running, reason: entry.reason }
        : { ...entry, state: stateAfter(ended.find(isSame)) };
    }),
  ];
  if (steps.length === 0) return undefined;
  const frozen = policy.spec.suspend ? undefined : frozenPlan(policyOf(policy), now);
  const { predictedImbalance: after } = plan ?? {};
  const before = imbalance?.value;
  return {
    count: Math.max(steps.length, (plan?.migrationCount ?? 0) + others.length),
    effect: before === undefined || after === undefined ? undefined : `${before} → ${after}`,
    steps,
    approvable: frozen && { id: frozen.plan.id, expires: formatTime(frozen.expires) },
  };
}

function stateAfter(ended: HistoryEntry | undefined): StepView['state'] {
  if (ended === undefined) return 'Waiting';
  return ended.outcome === 'Succeeded' ? 'Succeeded' : 'Failed';
}

export function viewHistory(policy: StoredPolicy): HistoryView {
  const { history = [], totals } = policy.status ?? {};
  const counted = history.filter(({ outcome }) => ['Succeeded', 'Failed', 'Refused'].includes(outcome));
  const succeeded = history.filter(({ outcome }) => outcome === 'Succeeded');
  return {
    entries: history.map((entry) => {
      const isLast = succeeded.find((other) => concerns(entry.vmid, other)) === entry;
      return isLast ? { ...entry, undo: wayBack(entry, policy) } : entry;
    }),
    forgotten: Math.max(0, (totals?.succeeded ?? 0) + (totals?.failed ?? 0) - counted.length),
  };
}
