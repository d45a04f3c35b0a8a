import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { TrackingContext } from '../migration-context.ts';
import { type MigrationEnd, wasRunning } from '../record/migration-record.ts';
import type { GuestFindings } from './evaluate-guest.ts';

/** Decides what a migration that has failed for the lack of a quorum means (docs/development/decisions/status.md#lost-quorums). */

/** How often in a row a guest's migration is repeated. After that, the migrations themselves may be what costs the quorum. */
const MAX_REPEATS = 2;

/**
 * Returns the end of a migration whose error says that the quorum was lost. If its guests are unlocked on their source,
 * and repeats are left, the outcome becomes `NotStarted`, so that the run tries again.
 *
 * @param guests The guests after the task. Empty if Proxmox has refused the request.
 */
export function endAfterLostQuorum(
  context: TrackingContext,
  entry: MigrationEntry,
  end: MigrationEnd,
  guests: readonly GuestFindings[] = [],
): MigrationEnd {
  const onSource = guests.flatMap(({ source }) => (source.kind === 'Present' ? [source] : []));
  if (onSource.length < guests.length) return end;
  const isTransient = !keepsLosingQuorum(context);
  const lockedGuest = onSource.find(({ lock }) => lock !== undefined);
  const excusedEnd = { ...end, ...(isTransient && { metPassingQuorumLoss: true as const }) };
  if (lockedGuest) {
    const message = `The quorum was lost during the migration. The guest stayed on its source node (${lockedGuest.status}, locked).`;
    return { ...excusedEnd, message };
  }
  const wasShutDown = entry.type === 'lxc' && wasRunning(entry) && guests.length > 0;
  const fate = wasShutDown ? 'The container was shut down, and stays' : 'The guest stays';
  const message = `The quorum was lost${isTransient ? '' : ' again'} as the migration began. ${fate} on its source.`;
  return { ...excusedEnd, outcome: isTransient ? 'NotStarted' : end.outcome, message };
}

/** Whether a guest has used up its repeats since the last success. The history outlasts a restart, but may be too short. */
function keepsLosingQuorum({ record, scratch }: TrackingContext): boolean {
  const { history = [] } = record.status;
  const lastSuccess = history.findIndex(({ outcome }) => outcome === 'Succeeded');
  const storedVmids = (lastSuccess === -1 ? history : history.slice(0, lastSuccess))
    .filter(({ outcome }) => outcome === 'NotStarted')
    .map(({ vmid }) => vmid);
  return [storedVmids, scratch.repeatedVmids ?? []].some((vmids) =>
    [...Map.groupBy(vmids, (vmid) => vmid).values()].some(({ length }) => length >= MAX_REPEATS),
  );
}
