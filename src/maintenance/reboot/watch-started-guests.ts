import type { RebootIntent } from '../../api/generated/node-maintenance.ts';
import type { WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { isGuestListed, WATCH_MS, withWatched } from '../../migrations/record/watch-record.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { restartTimeOf } from './running-guests.ts';

/**
 * Hands the guests that a reboot has shut down over to the cluster's watch, each once it has been started. The same
 * goes for the guests that HA brings back to the node by itself.
 *
 * @param down The guests that were started, and may be down again. The watch finds out whether a user stopped them.
 */
export async function watchStartedGuests(
  { migrations: { guestWatch } }: MaintenanceContext,
  reboot: RebootIntent,
  { cluster, proxmoxTime }: Inventory,
  down: readonly number[],
): Promise<void> {
  const { node: target, guests = [], heartbeats = [], intentTime } = reboot;
  const startTime = formatTime(Date.parse(intentTime) - MAX_NODE_CLOCK_SKEW_MS);
  const lists = guestWatch.lists();
  const started = cluster.guests
    .filter(
      ({ vmid, node, ha }) =>
        (guests.includes(vmid) || ha !== undefined) && node === target && !isGuestListed(lists, vmid),
    )
    .flatMap((guest): readonly WatchedGuest[] => {
      const { vmid, type, name, node } = guest;
      const restartTime = restartTimeOf(guest, reboot, proxmoxTime);
      const since = restartTime ?? proxmoxTime;
      const isNew = restartTime === undefined ? down.includes(vmid) : proxmoxTime - since < WATCH_MS;
      const heartbeat = heartbeats.includes(vmid) && { heartbeat: true };
      return isNew
        ? [{ vmid, type, name, node, target, startTime, since: formatTime(since), ...heartbeat }]
        : [];
    });
  if (started.length > 0) await guestWatch.store((record) => withWatched(record, started));
}
