import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { isUptimeSinceMigration } from '../../balancing/model/guest-activity.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { movedGuests } from '../record/companions.ts';
import { wasRunning } from '../record/migration-record.ts';

/**
 * A guest's start begins a cooldown for balancing, because a new guest may be gone again soon
 * (docs/development/decisions/other-actors.md#started-guests). It follows from the uptime, so nothing is stored.
 */

/** An uptime lags by some seconds. A cooldown ends on a full minute, so that every plan names the same time. */
const MINUTE_MS = 60_000;

export interface StartCooldownInput {
  readonly guests: readonly Guest[];
  /** The ended migrations of all owners. Proxmox lists only the last 25 tasks of a node, and a drain has more. */
  readonly ended: readonly HistoryEntry[];
  readonly cooldownMs: number;
  readonly proxmoxTime: number;
}

/** Maps the VMID of each guest that has started recently to the end of its cooldown, on the operator's clock. */
export function startCooldownEndTimes(
  { guests, ended, cooldownMs, proxmoxTime }: StartCooldownInput,
  now: number,
): ReadonlyMap<number, number> {
  const arrivals = ended
    // A container's restart by a failed migration starts no cooldown either. It has a backoff, which a retry can end.
    .filter(
      (entry) =>
        (entry.outcome === 'Succeeded' || (entry.outcome === 'Failed' && entry.type === 'lxc')) &&
        wasRunning(entry),
    )
    .flatMap((entry) => {
      const secondsAgo = (proxmoxTime - Date.parse(entry.endTime)) / 1_000;
      return movedGuests(entry).map(({ vmid }) => ({ vmid, secondsAgo }));
    });
  const byVmid = Map.groupBy(arrivals, ({ vmid }) => vmid);
  const isStartedByMigration = (guest: Guest) =>
    guest.arrivedLive ??
    guest.arrivedByRestart ??
    byVmid.get(guest.vmid)?.some(({ secondsAgo }) => isUptimeSinceMigration(guest, secondsAgo));
  const ends = new Map<number, number>();
  for (const guest of guests) {
    const remainingMs = cooldownMs - Math.max(0, guest.uptimeSeconds) * 1_000;
    if (guest.status !== 'running' || remainingMs <= 0 || isStartedByMigration(guest)) continue;
    ends.set(guest.vmid, Math.ceil((now + remainingMs) / MINUTE_MS) * MINUTE_MS);
  }
  return ends;
}

/** Returns a copy of the cluster with `startCooldownUntil` set on each guest that has started recently. */
export function markStartCooldowns(cluster: Cluster, ends: ReadonlyMap<number, number>): Cluster {
  if (ends.size === 0) return cluster;
  const guests = cluster.guests.map((guest) => {
    const end = ends.get(guest.vmid);
    return end === undefined ? guest : { ...guest, startCooldownUntil: formatTime(end) };
  });
  return { ...cluster, guests };
}
