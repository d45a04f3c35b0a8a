import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { HarmedGuest } from '../../api/generated/pve-cluster.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { belongsToPlan, type MigrationEnd, type MigrationRecord } from '../record/migration-record.ts';
import { type ListedGuest, type WatchRecord, withChangedEntry } from './watch-record.ts';

/**
 * Keeps the stage of each retreat in the list of harmed guests. A retreat takes a container that did not start on its
 * target back to its source (docs/development/decisions/retreats.md). This file does no I/O.
 */

export type RetreatStage = NonNullable<HarmedGuest['retreat']>;

/** Stands in for the ID of a plan, because a retreat's migration has none. */
export const RETREAT_PLAN_ID = 'retreat';

export function isRetreat(entry: Pick<MigrationEntry, 'id'>): boolean {
  return belongsToPlan(entry, RETREAT_PLAN_ID);
}

/** Whether the guest's failed migration is in this record. A policy may keep no history, but it has the guest's backoff. */
export function isOwnFailure(
  { history = [], cooldowns = [] }: MigrationRecord,
  { vmid, migration }: ListedGuest,
): boolean {
  return (
    history.some(({ id }) => id === migration) ||
    cooldowns.some((cooldown) => cooldown.vmid === vmid && cooldown.failures > 0)
  );
}

export function withRetreat(record: WatchRecord, vmid: number, retreat: RetreatStage): WatchRecord {
  const guest = record.harmedGuests?.find((each) => each.vmid === vmid);
  return guest ? withChangedEntry(record, { ...guest, retreat }) : record;
}

/** Notes the end of a retreat's migration. Only one that has never started is requested again. */
export function withEndedRetreat(
  record: WatchRecord,
  { vmid, target }: MigrationEntry,
  { outcome, endTime }: MigrationEnd,
): WatchRecord {
  const guest = record.harmedGuests?.find((each) => each.vmid === vmid);
  if (!guest || outcome === 'NotStarted') return record;
  const arrival = { retreat: 'Arrived', node: target, startTime: formatTime(endTime) } as const;
  return withChangedEntry(record, {
    ...guest,
    ...(outcome === 'Succeeded' ? arrival : { retreat: 'Ended' }),
  });
}
