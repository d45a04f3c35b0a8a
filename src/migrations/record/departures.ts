import type { Departure } from '../../api/generated/balance-policy.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { PastMove } from './cooldowns.ts';
import type { MigrationRecord } from './migration-record.ts';

/**
 * Maintains `status.departures`, the nodes that guests have left in the last day. Optimize does not move a
 * guest back just to balance load. If the list is full, the oldest entry is dropped. Times use the operator's
 * clock.
 */

const REMEMBERED_MS = 86_400_000;
/** The CRD's bound. */
const MOST_DEPARTURES = 64;
/** Proxmox's clock and ours drift, so the same migration may seem to have ended a little later at the next evaluation. */
const SAME_MS = 60_000;

export function liveDepartures(
  { departures = [] }: Pick<MigrationRecord, 'departures'>,
  now: number,
): readonly Departure[] {
  return departures.filter(({ time }) => now - Date.parse(time) < REMEMBERED_MS);
}

/** Returns the status with a departure added for each move that is not recorded yet. */
export function withDepartures<S extends MigrationRecord>(
  status: S,
  moves: readonly PastMove[],
  now: number,
): S {
  const known = liveDepartures(status, now);
  const more = moves.flatMap(({ vmid, source: node, millisecondsAgo }): readonly Departure[] => {
    if (node === undefined || millisecondsAgo >= REMEMBERED_MS) return [];
    const time = now - Math.max(0, millisecondsAgo);
    const isKnown = known.some(
      (each) => each.vmid === vmid && each.node === node && Date.parse(each.time) >= time - SAME_MS,
    );
    return isKnown ? [] : [{ vmid, node, time: formatTime(time) }];
  });
  if (more.length === 0) return status;
  const others = known.filter(
    ({ vmid, node }) => !more.some((each) => each.vmid === vmid && each.node === node),
  );
  return { ...status, departures: [...more, ...others].slice(0, MOST_DEPARTURES) };
}
