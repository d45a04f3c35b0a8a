import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { HarmedGuest } from '../../api/generated/pve-cluster.ts';
import { CLUSTER_LIMITS } from '../../api/generated/status-limits.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { belongsToPlan, type MigrationEnd, type MigrationRecord } from '../record/migration-record.ts';
import { type ListedGuest, type WatchRecord, withChangedEntry } from './watch-record.ts';

/**
 * Keeps the stage of each retreat in the list of harmed guests. A retreat takes a container that did not start on its
 * target back to its source (docs/development/decisions/retreats.md). This file does no I/O.
 */

/** The stage that a retreat has reached, and why Proxmox does not let the container go back, if it has said so. */
export interface RetreatCheck {
  readonly retreat: NonNullable<HarmedGuest['retreat']>;
  readonly refusal?: string | undefined;
}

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

export function withStage(
  { refusal: _, ...guest }: HarmedGuest,
  { retreat, refusal }: RetreatCheck,
): HarmedGuest {
  const limit = CLUSTER_LIMITS['harmedGuests[].refusal'];
  return { ...guest, retreat, ...(refusal && { refusal: shorten(refusal, limit) }) };
}

export function withRetreat(record: WatchRecord, vmid: number, check: RetreatCheck): WatchRecord {
  const guest = record.harmedGuests?.find((each) => each.vmid === vmid);
  return guest ? withChangedEntry(record, withStage(guest, check)) : record;
}

/** Notes the end of a retreat's migration. Only one that has never started is requested again. */
export function withEndedRetreat(
  record: WatchRecord,
  { vmid, target }: MigrationEntry,
  { outcome, message, endTime }: MigrationEnd,
): WatchRecord {
  const guest = record.harmedGuests?.find((each) => each.vmid === vmid);
  if (!guest || outcome === 'NotStarted') return record;
  if (outcome === 'Succeeded')
    return withChangedEntry(record, {
      ...guest,
      retreat: 'Arrived',
      node: target,
      startTime: formatTime(endTime),
    });
  const refusal = outcome === 'Refused' || outcome === 'Failed' ? message : undefined;
  return withRetreat(record, vmid, { retreat: 'Ended', refusal });
}
