import type { MaintainedNode, RebootIntent } from '../../api/generated/node-maintenance.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { formatDuration, parseDuration } from '../../lib/duration.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';

/** Finds out which guests run again after a reboot. This file does no I/O, and its times are on Proxmox's clock. */

/** Returns when the guest was started, if it runs since the request. Statistics from before show an earlier start. */
export function restartTimeOf(
  { status, uptimeSeconds }: Guest,
  { intentTime }: RebootIntent,
  proxmoxTime: number,
): number | undefined {
  const time = proxmoxTime - uptimeSeconds * 1_000;
  return status === 'running' && time > Date.parse(intentTime) ? time : undefined;
}

/** Returns the reboot with the guests that run again, and the node with their longest downtime. */
export function withRunningGuests(
  { downtime: known, ...node }: MaintainedNode,
  reboot: RebootIntent,
  { cluster, proxmoxTime }: Inventory,
): { readonly node: MaintainedNode; readonly reboot: RebootIntent } {
  const { guests = [], intentTime } = reboot;
  const hasStopped = (vmid: number) =>
    cluster.guests.some((guest) => guest.vmid === vmid && guest.status === 'stopped');
  const running = (reboot.running ?? []).filter((vmid) => !hasStopped(vmid));
  const startedGuests = cluster.guests
    .filter(({ vmid }) => guests.includes(vmid) && !running.includes(vmid))
    .flatMap((guest) => {
      const time = restartTimeOf(guest, reboot, proxmoxTime);
      return time === undefined ? [] : [{ vmid: guest.vmid, downMs: time - Date.parse(intentTime) }];
    });
  // Until a guest runs again, the entry's downtime is that of an earlier reboot.
  if (startedGuests.length + running.length === 0)
    return { node, reboot: { ...reboot, ...(reboot.running && { running }) } };
  const earlierMs = running.length === 0 ? 0 : (parseDuration(known ?? '') ?? 0);
  return {
    node: {
      ...node,
      downtime: formatDuration(Math.max(earlierMs, ...startedGuests.map(({ downMs }) => downMs))),
    },
    reboot: { ...reboot, running: [...running, ...startedGuests.map(({ vmid }) => vmid)] },
  };
}
