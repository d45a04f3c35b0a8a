import { belongsToPlan } from '../../migrations/record/migration-record.ts';
import type { EvaluationContext } from './evaluation-context.ts';

/** Reports, once, the migrations that an earlier operator process had yet to start. Only that process had their run. */
export function announceLostRun({ record, scratch, announce }: EvaluationContext): void {
  const { activity, plan, migrations = [], history = [], departures = [] } = record.status;
  if (activity !== 'Migrating' || plan === undefined || scratch.knownRun === plan.id) return;
  scratch.knownRun = plan.id;
  const started = [
    ...migrations,
    ...history.filter((entry) => belongsToPlan(entry, plan.id)),
    // The history may be too short for the whole plan.
    ...departures.filter(({ time }) => Date.parse(time) >= Date.parse(plan.time)),
  ];
  const lost = plan.migrations.filter(({ vmid }) => !started.some((entry) => entry.vmid === vmid));
  if (lost.length > 0)
    announce.dropped(
      lost.length,
      `the operator has restarted during plan ${plan.id}, and plans again for the present load`,
    );
}
