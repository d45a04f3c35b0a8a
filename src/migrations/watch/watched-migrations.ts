import type { HistoryEntry, MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { HarmedGuest, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { movedGuests } from '../record/companions.ts';
import {
  type MigrationEnd,
  type MigrationPurpose,
  type MigrationRecord,
  migrationStartTime,
  wasRunning,
} from '../record/migration-record.ts';
import { describeOutcome } from './harm-messages.ts';

/** Connects an owner's migrations with the watch of the cluster. This file does no I/O. */

/**
 * Returns the guests to watch after a migration. A request that Proxmox never acted on has touched none. A stopped
 * guest is listed only after a failure, so that its target is checked.
 *
 * @param arrivals When HA's guests were first seen on the target. A VM runs from then on, but a container starts later.
 */
export function watchedAfter(
  entry: MigrationEntry,
  end: Pick<MigrationEnd, 'outcome' | 'endTime' | 'arrived' | 'metPassingQuorumLoss'>,
  purpose: MigrationPurpose,
  arrivals: ReadonlyMap<number, number> = new Map(),
): readonly WatchedGuest[] {
  const { outcome, endTime, arrived = [] } = end;
  // Before it misses the quorum, a task may have shut its container down. A node with HA guests may also reset itself.
  const hasFailed = outcome === 'Failed' || (end.metPassingQuorumLoss === true && entry.upid !== undefined);
  if (!hasFailed && (outcome === 'Refused' || outcome === 'NotStarted')) return [];
  const wasStopped = !wasRunning(entry);
  if (wasStopped && !hasFailed) return [];
  const { id: migration, source, target } = entry;
  const isOnTarget = (vmid: number) => outcome === 'Succeeded' || arrived.includes(vmid);
  return movedGuests(entry).map((guest) => ({
    ...guest,
    // A guest that is elsewhere is found at the first look.
    node: isOnTarget(guest.vmid) ? target : source,
    source,
    target,
    migration,
    startTime: formatTime(migrationStartTime(entry)),
    since: formatTime(
      Math.min(
        endTime,
        (guest.type === 'qemu' && isOnTarget(guest.vmid) && arrivals.get(guest.vmid)) || endTime,
      ),
    ),
    ...(wasStopped && { wasStopped }),
    ...(purpose === 'Balancing' && { balancing: true }),
    // A migration succeeds only if its guests have been seen running on the target, or have had time to run unseen.
    ...(purpose === 'Balancing' && outcome === 'Succeeded' && { hasRun: true }),
    ...(entry.heartbeat && guest.vmid === entry.vmid && { heartbeat: true }),
    ...(hasFailed && !wasStopped && guest.type === 'lxc' && { restart: 'Allowed' as const }),
  }));
}

/** Whether the guest is in flight again, in another migration than the one for which it is listed. */
export function isMigratingAgain(
  { vmid, migration }: Pick<WatchedGuest, 'vmid' | 'migration'>,
  inFlight: readonly MigrationEntry[],
): boolean {
  return inFlight.some(
    (entry) => entry.id !== migration && movedGuests(entry).some((each) => each.vmid === vmid),
  );
}

/** Returns the true outcome of a successful migration whose guest was harmed afterwards, and otherwise undefined. */
export function correctedOutcome(
  { id, outcome, companions }: Pick<HistoryEntry, 'id' | 'outcome' | 'companions'>,
  harms: readonly HarmedGuest[],
) {
  const guest = harms.find(({ migration }) => migration === id);
  if (!guest || outcome !== 'Succeeded') return undefined;
  const prefix = companions ? `Guest ${guest.vmid}: ` : '';
  const message = shorten(`${prefix}${describeOutcome(guest)}`, POLICY_LIMITS['history[].message']);
  return { outcome: 'Failed', message } as const;
}

/** Turns the successful migrations whose guests were harmed afterwards into failed ones. */
export function withHarmInHistory<S extends MigrationRecord>(status: S, harms: readonly HarmedGuest[]): S {
  const { history = [], totals } = status;
  const nextHistory = history.map((entry): HistoryEntry => {
    const correction = correctedOutcome(entry, harms);
    return correction ? { ...entry, ...correction } : entry;
  });
  const count = nextHistory.filter((entry, at) => entry !== history[at]).length;
  if (count === 0) return status;
  return {
    ...status,
    history: nextHistory,
    ...(totals && {
      totals: { succeeded: Math.max(0, totals.succeeded - count), failed: totals.failed + count },
    }),
  };
}
