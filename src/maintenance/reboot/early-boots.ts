import { type ConditionUpdate, findCondition, isComplete } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { ascending, unique } from '../../lib/collections.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import { readDeletedVmids } from '../../migrations/deleted-guest.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { UnseenBoot } from '../../proxmox/nodes/shutdowns.ts';
import { listedBootTime } from '../../proxmox/responses/node-status.ts';
import { isRoundOver } from '../homes/last-round.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { describeGuestsDownByNode } from './guests-down.ts';

/**
 * Names the guests that stay down because somebody has rebooted a node outside its turn. The maintenance does not start
 * them, because it did not hold the node, and a user may be working on it.
 */

/** Finds the guests that a boot has left down while the node was waiting. Call it when the node stops waiting. */
export async function recordEarlyBoot(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<void> {
  const { record, clock } = context;
  // The boot of a node that has been given back in its turn is followed like a reboot.
  if (!rebootsNodes(record.object.spec.action) || record.status.turn?.node === node.name) return;
  const { cluster, proxmoxTime } = inventory;
  // HA starts its own guests.
  const guests = cluster.guests.filter((guest) => guest.node === node.name && !guest.template && !guest.ha);
  const startTime = bootsCountFrom(record.status, node);
  if (guests.length === 0 || startTime === undefined) return;
  const since = proxmoxTime - (clock.now() - startTime);
  const runningVmids = (record.status.preview?.guests ?? [])
    .filter(({ vmid, outcome }) => outcome !== 'Offline' && guests.some((guest) => guest.vmid === vmid))
    .map(({ vmid }) => vmid);
  const { uptimeSeconds = 0 } = cluster.nodes.find(({ name }) => name === node.name) ?? {};
  const bootTime = listedBootTime(uptimeSeconds, proxmoxTime) ?? proxmoxTime;
  // If the node's tasks cannot be read, each guest that ran at the preview counts, unless it runs now.
  const presumedDown = bootTime > since ? runningVmids : [];
  const leftDown = await ifNodeResponds(
    readLeftDown(context, node.name, { guests, running: runningVmids, since }),
  );
  const foundVmids = leftDown ?? presumedDown;
  if (foundVmids.length > 0) await reportInterruptedGuests(context, inventory, foundVmids);
}

/** Like `recordEarlyBoot`, for all nodes that await their turn or have had it. It asks only nodes that have booted since. */
export async function recordOutsideBoots(context: MaintenanceContext, inventory: Inventory): Promise<void> {
  const { record, clock } = context;
  for (const node of record.status.nodes ?? []) {
    const hasHadTurn = node.state === 'Done' && node.doneTime !== undefined;
    if (node.state !== 'Waiting' && !hasHadTurn) continue;
    const { uptimeSeconds } = inventory.cluster.nodes.find(({ name }) => name === node.name) ?? {};
    const startTime = bootsCountFrom(record.status, node);
    if (!uptimeSeconds || startTime === undefined) continue;
    const hasBootedSince = uptimeSeconds * 1_000 < clock.now() - startTime;
    if (hasBootedSince) await recordEarlyBoot(context, node, inventory);
  }
}

/**
 * Returns the time from which a node's boots count, on our clock: when it began to wait or was done, but not before the
 * present round. Undefined between two rounds, because the nodes of a complete maintenance are their users' again.
 */
function bootsCountFrom(status: NodeMaintenanceStatus, node: MaintainedNode): number | undefined {
  // The condition is Unknown while the cluster cannot be reached, as when a user reboots the endpoint's node.
  const isUnknown = findCondition(status.conditions, 'Complete')?.status === 'Unknown';
  const isBetweenRounds = isComplete(status) || (isUnknown && isRoundOver(status));
  if (isBetweenRounds) return undefined;
  return Math.max(Date.parse(node.since), Date.parse(status.roundTime ?? node.since));
}

/** Asks the node's tasks. Throws if the node does not respond. */
async function readLeftDown(
  { proxmox, signal }: MaintenanceContext,
  node: string,
  { guests, running, since }: Pick<UnseenBoot, 'guests' | 'running' | 'since'>,
): Promise<readonly number[]> {
  const { bootTime, shutdowns } = await proxmox.readPower(node, since, signal);
  if (bootTime <= since) return [];
  const vmids = await proxmox.readInterruptedGuests({ guests, running, since, shutdowns, bootTime }, signal);
  const hitGuests = guests.filter(({ vmid }) => vmids.includes(vmid));
  const shutdown = { node, guests: hitGuests, since: bootTime, mayAwaitOnboot: true };
  const restarts = await proxmox.readRestarts(shutdown, signal);
  const stateOf = ({ vmid }: Pick<Guest, 'vmid'>) => restarts.get(vmid)?.kind;
  // Just after its boot, the node has yet to start the guests that have `onboot`.
  const startingGuests = hitGuests.filter((guest) => stateOf(guest) === 'Starting');
  const queuedVmids = await proxmox.startingWithNode(startingGuests, signal);
  const downGuests = hitGuests.filter(
    (guest) => stateOf(guest) !== 'LeftAlone' && !queuedVmids.includes(guest.vmid),
  );
  return downGuests.map(({ vmid }) => vmid);
}

/**
 * Brings `status.interrupted` and its condition up to date. It asks Proxmox only if a listed guest is missing.
 *
 * @param found The VMIDs of further guests that are down.
 */
export async function reportInterruptedGuests(
  context: MaintenanceContext,
  inventory: Inventory,
  found: readonly number[] = [],
): Promise<void> {
  const { record, announce } = context;
  const { cluster, quorate } = inventory;
  const { interrupted: known = [], conditions } = record.status;
  const isReported = findCondition(conditions, 'GuestsInterrupted') !== undefined;
  // A drain uses the same condition for the guests that it could not start.
  if (!quorate || !rebootsNodes(record.object.spec.action)) return;
  if (known.length + found.length === 0 && !isReported) return;
  // Just after a boot, the statistics of a node's guests may still be those from before.
  const isStale = ({ node }: Guest) =>
    cluster.nodes.some(({ name, availability }) => name === node && availability === 'Unknown');
  const listedGuests = cluster.guests
    .filter(({ vmid }) => known.includes(vmid) || found.includes(vmid))
    .sort(ascending(({ vmid }) => vmid));
  const downGuests = listedGuests.filter((guest) => guest.status !== 'running' || isStale(guest));
  const descriptions = describeGuestsDownByNode(downGuests, {
    guests: downGuests.filter((guest) => !isStale(guest)),
  });
  const message = ['A boot outside this maintenance has stopped guests.', ...descriptions].join(' ');
  const deletedVmids = await readDeletedVmids(context, inventory, known);
  const unreadVmids = known.filter(
    (vmid) => !deletedVmids.includes(vmid) && !listedGuests.some((guest) => guest.vmid === vmid),
  );
  const vmids = unique([...downGuests.map(({ vmid }) => vmid), ...unreadVmids]);
  const interrupted = vmids.slice(0, MAINTENANCE_LIMITS.interrupted);
  const condition: ConditionUpdate =
    downGuests.length === 0
      ? { type: 'GuestsInterrupted', status: 'Absent' }
      : { type: 'GuestsInterrupted', status: 'True', reason: 'NodeUnavailable', message };
  await record.storeConditions([condition], ({ interrupted: _, ...status }) =>
    interrupted.length === 0 ? status : { ...status, interrupted },
  );
  const hasNewGuest = downGuests.some(({ vmid }) => !known.includes(vmid));
  if (hasNewGuest) announce.leftDown(message);
}
