import type { HistoryEntry } from '../../../api/generated/balance-policy.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';
import type { LeavingGuest } from '../state/next-step.ts';
import type { WaitReason } from '../state/obstacles.ts';

/** Stops a drain if another balancer, another maintenance or a user keeps moving guests back to the node. */

/** The maximum number of times that a guest is migrated off the node within `timeouts.drain`. */
const MAX_DEPARTURES = 2;

/**
 * Records in memory which guests have just migrated off the node. `status.history` cannot be used to count
 * these migrations, because it keeps too few entries for a node with many guests.
 *
 * @param before The history at the start of this reconcile.
 */
export function countDepartures(
  context: MaintenanceContext,
  node: string,
  before: readonly HistoryEntry[],
): void {
  const { record, memory, clock } = context;
  const added = (record.status.history ?? [])
    .filter(
      ({ id, source, outcome }) =>
        source === node && outcome === 'Succeeded' && !before.some((each) => each.id === id),
    )
    .map(({ vmid }) => ({ vmid, at: clock.monotonic() }));
  memory.departures = [...recentDepartures(context), ...added];
}

/** Why the drain has to stop; undefined if no guest has come back too often. */
export function whyUndone(
  context: MaintenanceContext,
  node: string,
  guests: readonly LeavingGuest[],
): WaitReason | undefined {
  const byGuest = Map.groupBy(recentDepartures(context), ({ vmid }) => vmid);
  const back = guests.filter(({ vmid }) => (byGuest.get(vmid)?.length ?? 0) >= MAX_DEPARTURES);
  if (back.length === 0) return undefined;
  const message = `Guests keep coming back to ${node}: ${abbreviateList(back.map(({ vmid }) => String(vmid)))}. Stop whatever migrates them there: \`pvesh get /cluster/tasks\` shows its user.`;
  return { reason: 'NodeFailed', message };
}

function recentDepartures({ memory, clock, record }: MaintenanceContext) {
  const since = clock.monotonic() - timeoutOf(record.object.spec, 'drain');
  return memory.departures.filter(({ at }) => at > since);
}
