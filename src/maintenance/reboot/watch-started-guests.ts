import type { RebootIntent } from '../../api/generated/node-maintenance.ts';
import type { WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { formatTime } from '../../lib/timestamp.ts';
import {
  isGuestListed,
  isHarmed,
  listedGuests,
  WATCH_MS,
  withWatched,
} from '../../migrations/watch/watch-record.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import type { FailedStart } from '../../proxmox/tasks/failed-start.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { restartTimeOf } from './running-guests.ts';

/** Hands the guests that have started on a rebooted node, or have failed to, over to the cluster's watch. */

interface Handover {
  readonly guest: WatchedGuest;
  /** Identifies the start for which the guest is watched. */
  readonly occasion: string;
}

/**
 * Hands over the guests that a reboot has shut down, each once it has been started. The same goes for the guests that
 * HA brings back to the node by itself.
 *
 * @param down The guests that were started, and may be down again. The watch finds out whether a user stopped them.
 */
export async function watchStartedGuests(
  context: MaintenanceContext,
  reboot: RebootIntent,
  { cluster, proxmoxTime }: Inventory,
  down: readonly number[],
): Promise<void> {
  const { node: target, guests = [], heartbeats = [], intentTime } = reboot;
  const startTime = formatTime(Date.parse(intentTime) - MAX_NODE_CLOCK_SKEW_MS);
  const lists = context.migrations.guestWatch.lists();
  const handovers = cluster.guests
    .filter(
      ({ vmid, node, ha }) =>
        (guests.includes(vmid) || ha !== undefined) && node === target && !isGuestListed(lists, vmid),
    )
    .flatMap((guest): readonly Handover[] => {
      const { vmid, type, name, node, status } = guest;
      const restartTime = restartTimeOf(guest, reboot, proxmoxTime);
      const since = restartTime ?? proxmoxTime;
      const isNew = restartTime === undefined ? down.includes(vmid) : proxmoxTime - since < WATCH_MS;
      const heartbeat = heartbeats.includes(vmid) && { heartbeat: true };
      const entry = { vmid, type, name, node, target, startTime, since: formatTime(since), ...heartbeat };
      return isNew ? [{ guest: entry, occasion: `${status} after ${reboot.startTime ?? intentTime}` }] : [];
    });
  await handOverOnce(context, handovers);
}

/** Hands over HA's guests whose start on a rebooted node has failed, wherever they are now. */
export async function watchFailedHaStarts(
  context: MaintenanceContext,
  failures: readonly FailedStart[],
  { cluster, proxmoxTime }: Inventory,
): Promise<void> {
  const entries = listedGuests(context.migrations.guestWatch.lists());
  const handovers = failures.flatMap(({ vmid, node, time }): readonly Handover[] => {
    const guest = cluster.guests.find((each) => each.vmid === vmid && each.ha !== undefined);
    const isCovered = entries.some(
      (entry) => entry.vmid === vmid && (isHarmed(entry) || entry.target === node),
    );
    if (!guest || isCovered) return [];
    const { type, name } = guest;
    const times = { startTime: formatTime(time), since: formatTime(proxmoxTime) };
    return [{ guest: { vmid, type, name, node, target: node, ...times }, occasion: `failed at ${time}` }];
  });
  await handOverOnce(context, handovers);
}

/** The watch releases a guest that a user has stopped. Handing it over again would trigger one reconcile after another. */
async function handOverOnce(
  { migrations, scratch }: MaintenanceContext,
  handovers: readonly Handover[],
): Promise<void> {
  const keyOf = ({ guest, occasion }: Handover) => `${guest.vmid} ${occasion}`;
  const newHandovers = handovers.filter((handover) => !scratch.handovers?.includes(keyOf(handover)));
  if (newHandovers.length === 0) return;
  const guests = newHandovers.map(({ guest }) => guest);
  await migrations.guestWatch.store((record) => withWatched(record, guests));
  scratch.handovers = [...(scratch.handovers ?? []), ...newHandovers.map(keyOf)];
}
