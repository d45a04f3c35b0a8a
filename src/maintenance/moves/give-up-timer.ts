import { continueGracePeriod, type GracePeriod } from '../../migrations/grace-period.ts';
import type { MigrationContext } from '../../migrations/migration-context.ts';
import { dropRun } from '../../migrations/run/run.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';

/** The timer after which a return gives up. It runs only while every step finds that no further guest can return. */

/** How long every reading must say that no further guest can return. That outlasts a restart of a node's services. */
const GIVE_UP_MS = 120_000;

type TimerContext = Pick<MaintenanceContext, 'scratch'>;

/** Stops the timer, and returns it if it was running for this maintenance, and not for an earlier one of its name. */
export function takeGiveUpTimer({ scratch, record }: MaintenanceContext): GracePeriod | undefined {
  const timer = scratch.returnTimers.giveUp;
  stopGiveUpTimer({ scratch });
  return timer?.uid === record.object.metadata.uid ? timer.period : undefined;
}

/** Continues the timer that the step has taken, or starts one. Returns when it ends, or undefined if it has ended. */
export function continueGiveUpTimer(
  { scratch, record, clock }: MaintenanceContext,
  earlier: GracePeriod | undefined,
): number | undefined {
  const period = continueGracePeriod(earlier, GIVE_UP_MS, clock);
  if (period.hasEnded) return undefined;
  scratch.returnTimers.giveUp = { uid: record.object.metadata.uid, period };
  return period.dueTime;
}

export function stopGiveUpTimer({ scratch }: TimerContext): void {
  scratch.returnTimers.giveUp = undefined;
}

/** Drops the migrations that have not started. What the return has found before such an event no longer counts. */
export function dropPendingMoves(
  context: TimerContext & { readonly migrations: Pick<MigrationContext, 'scratch' | 'announce'> },
  reason: string,
): void {
  dropRun(context.migrations, reason);
  stopGiveUpTimer(context);
}
