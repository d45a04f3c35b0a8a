import { belongsToPlan } from '../../migrations/record/migration-record.ts';
import type { EvaluationContext } from './evaluation-context.ts';

/**
 * Reports, once, the remaining migrations of a plan that the status shows as running, but this process does not run.
 * The cause is unknown: a restart, a new leader, or a lost response to the write that began the run.
 */
export function announceLostRun({ record, scratch, announce }: EvaluationContext): void {
  const { activity, plan, migrations = [], history = [], departures = [] } = record.status;
  if (activity !== 'Migrating' || plan === undefined || scratch.knownRun === plan.id) return;
  scratch.knownRun = plan.id;
  const startedMoves = [
    ...migrations,
    ...history.filter((entry) => belongsToPlan(entry, plan.id)),
    // The history may be too short for the whole plan.
    ...departures.filter(({ time }) => Date.parse(time) >= Date.parse(plan.time)),
  ];
  const lostMoves = plan.migrations.filter(({ vmid }) => !startedMoves.some((entry) => entry.vmid === vmid));
  if (lostMoves.length > 0)
    announce.dropped(
      lostMoves.length,
      `plan ${plan.id} was interrupted, and the operator plans again for the present load`,
    );
}
