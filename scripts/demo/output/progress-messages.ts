import { findCondition } from '../../../src/api/condition-updates.ts';
import type {
  BalancePolicyStatus,
  HistoryEntry,
  MigrationEntry,
} from '../../../src/api/generated/balance-policy.ts';
import type { Observation } from '../../../src/commands/terminal/dashboard.ts';
import { printable } from '../../../src/commands/terminal/table.ts';
import { durationOf } from '../../../src/presentation/relative-time.ts';

/** Describes what changed between two observations, one line for each change. */
export function progressMessages(before: Observation | undefined, after: Observation): string[] {
  const old = before?.status ?? {};
  const { status } = after;
  return [
    ...trouble(old, status),
    ...ended(old, status),
    ...evaluation(before, after),
    ...begun(old, status),
  ];
}

function trouble(old: BalancePolicyStatus, { conditions }: BalancePolicyStatus): string[] {
  const ready = findCondition(conditions, 'Ready');
  const known = findCondition(old.conditions, 'Ready');
  if (ready?.status !== 'False' || (ready.reason === known?.reason && ready.message === known.message))
    return [];
  return [`Not ready (${ready.reason}): ${printable(ready.message)}`];
}

function evaluation(before: Observation | undefined, after: Observation): string[] {
  if (after.imbalances.length === (before?.imbalances.length ?? 0)) return [];
  const { nodes = [], imbalance } = after.status;
  const loads = nodes.map(({ name, memory }) => `${printable(name)} ${memory ?? '-'}`).join(', ');
  return [`Imbalance ${imbalance?.value}, tolerated ${imbalance?.tolerance}; memory: ${loads}`];
}

function begun(old: BalancePolicyStatus, { migrations = [] }: BalancePolicyStatus): string[] {
  return migrations.flatMap((entry) => {
    const known = old.migrations?.find(({ id }) => id === entry.id);
    // Every migration is briefly Pending, so that state is not reported.
    return entry.state === 'Pending' || known?.state === entry.state
      ? []
      : [`${nameOf(entry)}: ${entry.state}`];
  });
}

function ended(old: BalancePolicyStatus, { history = [] }: BalancePolicyStatus): string[] {
  const known = new Set(old.history?.map(({ id }) => id));
  return history
    .filter(({ id }) => !known.has(id))
    .toReversed()
    .map((entry) => {
      const why = entry.outcome === 'Succeeded' ? '' : `: ${printable(entry.message ?? '')}`;
      return `${nameOf(entry)}: ${[entry.outcome, durationOf(entry)].join(' ').trim()}${why}`;
    });
}

function nameOf({ type, vmid, name, source, target }: MigrationEntry | HistoryEntry): string {
  return `${type}/${vmid} ${printable(name)} ${source} → ${target}`;
}
