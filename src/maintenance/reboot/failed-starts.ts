import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { maxBy } from '../../lib/collections.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { allEntriesInFlight } from '../../migrations/record/in-flight.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import type { FailedStart } from '../../proxmox/tasks/failed-start.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { withDefect } from '../state/node-defects.ts';

/**
 * Finds the starts that a rebooted node has failed. HA or an owner may take such a guest away within seconds, so only
 * the node's tasks show the failure. This file does no I/O.
 */

/** Returns the new failures of HA's guests, and of the guests that the node's reboot has shut down. */
export function newFailedStarts(
  context: MaintenanceContext,
  { name, watchTime = '' }: MaintainedNode,
  { cluster, failedStarts }: Inventory,
): readonly FailedStart[] {
  const { spec, status = {} } = context.record.object;
  // A node that cannot start its guests is a reason for a drain, and must not stop it.
  if (!rebootsNodes(spec.action)) return [];
  const reboot = status.reboot?.node === name ? status.reboot : undefined;
  // Guests may have failed before the node was seen to run again.
  const since = reboot ? Date.parse(reboot.intentTime) - MAX_NODE_CLOCK_SKEW_MS : Date.parse(watchTime);
  const isExpected = (vmid: number) =>
    reboot?.guests?.includes(vmid) || cluster.guests.some((guest) => guest.vmid === vmid && guest.ha);
  return failedStarts.filter(
    (start) =>
      start.node === name && start.time > since && isExpected(start.vmid) && !isOwnArrival(context, start),
  );
}

/** Returns the entry with the newest failure as its defect, which outlasts whatever becomes of the guest. A refused start is no defect. */
export function withFailedStarts(node: MaintainedNode, failures: readonly FailedStart[]): MaintainedNode {
  const failure = maxBy(
    failures.filter(({ isRefused }) => !isRefused),
    ({ time }) => time,
  );
  if (!failure) return node;
  const { vmid, time } = failure;
  const watchTime = formatTime(Math.max(time, Date.parse(node.watchTime ?? '')));
  return withDefect(node, { kind: 'StartsFail', time: formatTime(time), vmid }, watchTime);
}

/** Whether the start belongs to one of our migrations, which reports its own failure. */
function isOwnArrival({ migrations }: MaintenanceContext, { vmid, node, time }: FailedStart): boolean {
  const { status } = migrations.record;
  const others = migrations.others();
  const endedEntries = [...(status.history ?? []), ...others.history].filter(
    ({ endTime }) => Date.parse(endTime) > time - MAX_NODE_CLOCK_SKEW_MS,
  );
  return [...allEntriesInFlight(status, others), ...endedEntries].some(
    (entry) => entry.target === node && movedGuests(entry).some((guest) => guest.vmid === vmid),
  );
}
