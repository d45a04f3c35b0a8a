import type {
  MaintainedNode,
  NodeMaintenanceStatus,
  RebootIntent,
  TurnRecord,
} from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { baselineOf, readBaseline } from './baseline.ts';

/**
 * Keeps `status.turn`, which has all that is needed to follow a boot that the maintenance has not requested
 * (docs/development/decisions/foreign-boots.md). While a reboot is followed, `status.reboot` takes its place.
 */

/** Stores the record of a node before its first guest leaves. Throws if the node's baseline cannot be read. */
export async function beginTurn(
  context: MaintenanceContext,
  node: string,
  inventory: Inventory,
): Promise<void> {
  const { record } = context;
  const turn = await readTurn(context, node, inventory);
  await record.store((status) => withTurn(status, turn));
}

/** Stores the record of a turn that has begun without one. A boot since the drain began is still found. */
export async function recordBegunTurn(
  context: MaintenanceContext,
  { name, since, drainTime = since }: MaintainedNode,
  inventory: Inventory,
): Promise<void> {
  const { record, clock } = context;
  const { kernel, ...present } = await readTurn(context, name, inventory);
  const ageMs = clock.now() - Date.parse(drainTime);
  const uptimeSeconds = inventory.cluster.nodes.find((node) => node.name === name)?.uptimeSeconds ?? 0;
  const turn =
    uptimeSeconds * 1_000 < ageMs
      ? { ...present, time: formatTime(inventory.proxmoxTime - ageMs) }
      : { ...present, ...(kernel !== undefined && { kernel }) };
  await record.store((status) => withTurn(status, turn));
}

async function readTurn(
  context: MaintenanceContext,
  node: string,
  inventory: Inventory,
): Promise<TurnRecord> {
  const time = formatTime(inventory.proxmoxTime);
  // A drain is for a repair, which may change the node, so the node is not compared with before.
  if (!rebootsNodes(context.record.object.spec.action))
    return withPresentGuests({ node, time, storages: [] }, inventory);
  const [baseline, kernels] = await Promise.all([
    readBaseline(context, node, inventory.cluster),
    ifNodeResponds(context.proxmox.readKernels(node, context.signal)),
  ]);
  return withPresentGuests(
    { node, time, ...baseline, ...(kernels && { kernel: kernels.running }) },
    inventory,
  );
}

/** Returns the record with the guests that run on the node now. A guest in an unknown state stays as recorded. */
export function withPresentGuests(turn: TurnRecord, { cluster, proxmoxTime }: Inventory): TurnRecord {
  const { node, guests: known = [] } = turn;
  const runningGuests = cluster.guests.filter(
    (guest) =>
      guest.node === node &&
      (guest.status === 'unknown' ? known.includes(guest.vmid) : guest.status !== 'stopped'),
  );
  const guests = [...runningGuests, ...cluster.unreadable.filter(({ vmid }) => known.includes(vmid))]
    .map(({ vmid }) => vmid)
    .sort((one, other) => one - other)
    .slice(0, MAINTENANCE_LIMITS['reboot.guests']);
  return guests.join() === known.join() ? turn : { ...turn, time: formatTime(proxmoxTime), guests };
}

/** Returns the record of a node that has booted, and was last known to be up at `time`. */
export function turnAfter(reboot: RebootIntent, time: string): TurnRecord {
  return { ...turnBefore(reboot), time, hasBooted: true };
}

/** Returns the record of a node whose reboot has not taken place. */
export function turnBefore(reboot: RebootIntent): TurnRecord {
  const { node, intentTime: time, guests } = reboot;
  return { node, time, ...baselineOf(reboot), ...(guests && { guests }) };
}

/**
 * Returns the status with the record. A request that never arrived keeps only its count, because the status has
 * no room for two baselines.
 */
export function withTurn(
  { reboot, ...status }: NodeMaintenanceStatus,
  turn: TurnRecord,
): NodeMaintenanceStatus {
  if (!reboot) return { ...status, turn };
  const { node, identity, intentTime, requests } = reboot;
  return { ...status, turn, reboot: { node, identity, intentTime, requests, storages: [] } };
}

export function withoutTurn({ turn: _, ...status }: NodeMaintenanceStatus): NodeMaintenanceStatus {
  return status;
}
