import { findCondition } from '../../api/condition-updates.ts';
import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { describeWait } from '../../api/wait.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import type { GuestWatch } from '../../migrations/guest-watch.ts';
import { belongsToPlan } from '../../migrations/record/migration-record.ts';
import { correctedOutcome } from '../../migrations/watch/watched-migrations.ts';
import { planReport } from '../plan/plan-report.ts';
import type { RunRecord } from '../state/run-record.ts';
import type { BalanceProgress } from './balance-progress.ts';
import { needsAnotherRun } from './later-runs.ts';

export type BalanceResult = ReturnType<typeof balanceResult>;

/** Derives the result of `cslb balance` from the final status: a success flag and a summary message. */
export function balanceResult(
  { status, watch }: Pick<RunRecord, 'status' | 'watch'>,
  progress: BalanceProgress,
  canPrompt: boolean,
) {
  const ended = endedMigrations(progress, watch).filter(
    (end, at, all) => !isRepeated(end, all.slice(at + 1)),
  );
  const { migrations = [], conditions } = status;
  const succeeded = ended.filter(({ outcome }) => outcome === 'Succeeded').length;
  const hasFailed = succeeded < ended.length;
  const result = (isGood: boolean, detail: string | false | undefined) => {
    const summary = ended.length > 0 && `${succeeded} of ${countOf(ended.length, 'migration')} succeeded.`;
    return { isGood: isGood && !hasFailed, message: present([summary, detail]).join(' ') };
  };
  const harmed = watch.harmWait();
  const harm = harmed ? describeWait(harmed) : watch.describeNewHarm();
  if (harm !== undefined) return result(false, harm);
  if (migrations.length > 0) {
    const isOverdue = migrations.some(({ state }) => state === 'Overdue');
    const [they, them] = migrations.length === 1 ? ['it', 'it'] : ['they', 'them'];
    const why = isOverdue ? `, longer than ${they} should be` : '';
    const inFlight = `${countOf(migrations.length, 'migration')} in flight${why}`;
    return result(!isOverdue, `${inFlight}; the next run follows ${them}.`);
  }
  if (status.activity === 'Migrating') {
    const hasStarted = ended.some(({ entry }) => status.plan && belongsToPlan(entry, status.plan.id));
    return result(hasStarted, !hasStarted && 'None of the planned migrations could be started.');
  }
  if (status.activity === 'AwaitingApproval')
    return result(
      true,
      canPrompt
        ? 'The plan was not approved, so none of its migrations started.'
        : 'The plan needs your approval, so nothing was migrated.',
    );
  const ready = findCondition(conditions, 'Ready');
  return result(ready?.status === 'True', ready?.message);
}

/** Whether a migration did not start, and a later one has taken its place. */
function isRepeated(
  { entry, outcome }: BalanceProgress['ended'][number],
  later: BalanceProgress['ended'],
): boolean {
  return outcome === 'NotStarted' && later.some((each) => each.entry.vmid === entry.vmid);
}

/** Returns the migrations that have ended in this run. One whose guest was harmed afterwards has failed. */
function endedMigrations({ ended }: BalanceProgress, watch: GuestWatch): BalanceProgress['ended'] {
  const { harmedGuests = [] } = watch.lists();
  return ended.map((end) => ({ ...end, ...correctedOutcome({ ...end.entry, ...end }, harmedGuests) }));
}

/**
 * Returns the output of `--output json`. The `plan` field has the same format as the output of `cslb plan`,
 * and is null if there was nothing to migrate.
 */
export function balanceReport(
  { policy, status, watch }: RunRecord,
  progress: BalanceProgress,
  { isGood, message }: BalanceResult,
): object {
  const { plan } = progress;
  return {
    good: isGood,
    message: present([message, progress.ended.length === 0 && status.evaluation?.unmatchedExclusions]).join(
      ' ',
    ),
    dryRun: policy.spec.mode === 'DryRun',
    found: status.evaluation?.result ?? null,
    plan: plan === undefined ? null : { ...planReport(plan), leavesWork: needsAnotherRun(plan) },
    migrations: [
      ...endedMigrations(progress, watch).map(({ entry, outcome, message, downtime }) => ({
        ...reportOf(entry),
        outcome,
        message,
        ...(downtime && { downtimeSeconds: downtime.milliseconds / 1_000 }),
      })),
      ...(status.migrations ?? []).map((entry) => ({
        ...reportOf(entry),
        outcome: null,
        message: entry.state,
      })),
    ],
  };
}

/** Returns the output of `--output json` if another run holds the cluster's lock. */
export function skippedReport(message: string, dryRun: boolean): object {
  return { good: true, message, dryRun, found: null, plan: null, migrations: [] };
}

function reportOf({ vmid, type, name, source, target }: MigrationEntry): object {
  return { vmid, type, name, source, target };
}
