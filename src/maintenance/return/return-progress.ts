import { untilEvent, type Wait } from '../../api/wait.ts';
import { countOf } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { PROOF_MS } from '../../migrations/watch/watch-record.ts';
import { type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';
import { COST_OF_STOPPING } from '../state/stall.ts';
import type { ReturnState } from './return-state.ts';

/** Says what a return that is under way waits for, for `Ready` and for the commands. This module does no I/O. */

/** Returns the stall for a migration that has outlasted `timeouts.drain`. The return goes on once it has ended. */
export function whyMigrationHangs({ record, migrations, clock }: MaintenanceContext): Wait | undefined {
  const now = clock.monotonic();
  const trackedMs = (id: string) => now - (migrations.scratch.entries.get(id)?.trackedSince ?? now);
  const timeoutMs = timeoutOf(record.object.spec, 'drain');
  const migration = record.status.migrations?.find(({ id }) => trackedMs(id) > timeoutMs);
  return (
    migration && {
      reason: 'GuestsLeft',
      cause: `The return of guest ${migration.vmid} has taken longer than timeouts.drain.`,
      advice: `Wait for its migration. If that task hangs, stop it on ${migration.source}, ${COST_OF_STOPPING}.`,
      stalled: true,
    }
  );
}

/** Returns why the plan's next migration does not start, unless a migration of the return is in flight. */
export function whyRunWaits({ record, migrations }: MaintenanceContext): Wait | undefined {
  const { run } = migrations.scratch;
  if (!run || record.status.migrations?.length) return undefined;
  const firstGuest = migrations.guestWatch
    .lists()
    .watchedGuests?.find(({ vmid }) => run.awaitedGuests?.includes(vmid));
  const outlook = firstGuest && `That should be at ${formatTime(Date.parse(firstGuest.since) + PROOF_MS)}.`;
  const explanation = run.wait ??
    run.obstacle ?? {
      cause: 'Other migrations are in flight.',
      until: untilEvent('The return goes on once they have ended.'),
    };
  return { ...explanation, reason: 'Maintaining', details: outlook };
}

/** Returns the wait for statistics that show the last migration, without which nothing is decided. */
export function statisticsWait({ absent, areAllHome }: ReturnState): Wait {
  const result = areAllHome ? 'All guests are home.' : 'No further guest has to return.';
  return {
    reason: 'Maintaining',
    cause: absent.length === 0 ? result : `The return has ${countOf(absent.length, 'guest')} left.`,
    until: untilEvent("The maintenance goes on once the cluster's statistics show the last migration."),
  };
}
