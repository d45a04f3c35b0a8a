import type { HistoryEntry, MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { ListedMigration } from '../../proxmox/inventory/listed-migrations.ts';
import { HA_USER, parseUpid } from '../../proxmox/responses/upid.ts';
import { type GuestMove, guestMovesOf } from './companions.ts';
import { hasDeparture, hasForgotten, mergeDepartures } from './departures.ts';
import { allEntriesInFlight } from './in-flight.ts';
import type { MigrationRecord } from './migration-record.ts';

/** What tells our migrations from those of somebody else. */
export interface OwnWork {
  /** Our Proxmox user. A snapshot may not name it. */
  readonly user: string | undefined;
  /** The record as it was stored, before this evaluation has added other users' departures. */
  readonly status: MigrationRecord;
  /** The migrations of the other policies and of maintenances, in flight and ended. */
  readonly others: { readonly entries: readonly MigrationEntry[]; readonly history: readonly HistoryEntry[] };
  /** The time on the operator's clock. */
  readonly now: number;
}

/**
 * Returns the migrations that a user has asked for, but no policy, maintenance or command. Admins work as root too, so
 * only our records tell root's migrations apart. Those that an earlier evaluation has recorded may be left out.
 */
export function foreignMoves(
  { listedMigrations, proxmoxTime }: Pick<Inventory, 'listedMigrations' | 'proxmoxTime'>,
  { user, status, others, now }: OwnWork,
): readonly ListedMigration[] {
  const inFlight = allEntriesInFlight(status, others).flatMap(guestMovesOf);
  // A migration also counts as failed if its task has succeeded, but the guest is unwell.
  const pastMoves = [...(status.history ?? []), ...others.history]
    .filter(({ outcome }) => outcome === 'Succeeded' || outcome === 'Failed')
    .flatMap((entry) => guestMovesOf(entry).map((move) => ({ ...move, endTime: Date.parse(entry.endTime) })));

  function isOurMove(move: ListedMigration): boolean {
    const { vmid, source, startTime } = move;
    const isSame = (each: GuestMove) => each.vmid === vmid && each.source === source;
    if (inFlight.some(isSame) || pastMoves.some((each) => isSame(each) && each.endTime >= startTime))
      return true;
    if (move.user !== user) return false;
    // A task of our user counts as ours, unless that user is root (`HA_USER`), whom admins use too.
    if (user !== HA_USER) return true;
    const time = startTime - proxmoxTime + now;
    return hasDeparture(status, { vmid, node: source }, time) || hasForgotten(status, time);
  }

  return listedMigrations.filter(
    (move) => (move.cause === 'User' || move.cause === 'Companion') && !isOurMove(move),
  );
}

/** Returns the node on which our migration has left its guest. Somebody else has moved a guest that is elsewhere. */
export function nodeAfter({ outcome, source, target }: HistoryEntry): string {
  return outcome === 'Succeeded' ? target : source;
}

/**
 * Records what a command's maintenance has migrated as root, so that it counts as ours once the maintenance is gone.
 * Such a command usually runs on a node, so Proxmox's times stand in for its own.
 */
export function withRootDepartures<S extends MigrationRecord>(
  status: S,
  { history = [] }: MigrationRecord = {},
): S {
  const departures = history
    .filter(({ outcome, upid = '' }) => outcome === 'Succeeded' && parseUpid(upid)?.user === HA_USER)
    .flatMap((entry) =>
      guestMovesOf(entry).map(({ vmid, source }) => ({ vmid, node: source, time: entry.endTime })),
    );
  return departures.length === 0 ? status : mergeDepartures(status, departures);
}
