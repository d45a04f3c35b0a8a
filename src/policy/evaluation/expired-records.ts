import { normalizeCooldowns } from '../../migrations/record/cooldowns.ts';
import { liveCounts } from '../../migrations/record/daily-migrations.ts';
import { liveDepartures } from '../../migrations/record/departures.ts';
import type { PolicyUpdate } from '../policy.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { Findings } from './verdict.ts';

/** Drops what has expired from the record of migrations, and gives a new record its counts. */
export function expireRecords(context: EvaluationContext, findings: Findings, now: number): PolicyUpdate {
  const { record, limits } = context;
  const { guests } = findings.livePlan.cluster;
  return (status) => ({
    ...status,
    inFlight: status.migrations?.length ?? 0,
    // Trim the history, because `historyLimit` may have been lowered since the entries were stored.
    ...(status.history && { history: status.history.slice(0, record.policy.spec.historyLimit) }),
    ...(status.cooldowns && { cooldowns: normalizeCooldowns(status, guests, limits().cooldownMs, now) }),
    ...(status.dailyMigrations && { dailyMigrations: liveCounts(status.dailyMigrations, now) }),
    ...(status.exemptMigrations && { exemptMigrations: liveCounts(status.exemptMigrations, now) }),
    ...(status.departures && { departures: liveDepartures(status, now) }),
    ...(status.failingTargets && { failingTargets: findings.failingTargets }),
    totals: status.totals ?? { succeeded: 0, failed: 0 },
  });
}
