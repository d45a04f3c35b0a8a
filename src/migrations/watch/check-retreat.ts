import { likelyCopiedBytes } from '../../balancing/constraints/volumes.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import {
  type Cluster,
  type Guest,
  isInRequestedMaintenance,
  onlineNodes,
} from '../../balancing/model/cluster.ts';
import type { ExaminedGuest } from '../../balancing/model/guest-examination.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { LookContext } from './guest-finding.ts';
import type { RetreatCheck } from './retreats.ts';
import { isHarmed, type ListedGuest } from './watch-record.ts';

/** Reads whether a container that is stopped on its target could be migrated back to its source, and started there. */
export async function checkRetreat(context: LookContext, guest: ListedGuest): Promise<RetreatCheck> {
  const { proxmox, signal } = context;
  const { vmid, type, node, source: target = '' } = guest;
  const inventory = await ifNodeResponds(context.readInventory());
  const reading = await ifNodeResponds(proxmox.examineGuest({ vmid, type, node, target }, signal));
  const examination = reading?.kind === 'Examined' ? reading : undefined;
  const storedRefusal = isHarmed(guest) ? guest.refusal : undefined;
  const refusal = examination
    ? examination.refusals.find((each) => each.node === target)?.reasons.join(', and ')
    : storedRefusal;
  // After a Bulk Shutdown, somebody relies on guests staying down.
  if (inventory?.bulkShutdown) return { retreat: 'Ended', refusal };
  const mayStart = await ifNodeResponds(proxmox.mayStartGuest(vmid, signal));
  if (mayStart === false) return { retreat: 'Forbidden', refusal };
  const isDue = mayStart && !refusal && inventory && examination && hasRoom(guest, examination, inventory);
  return { retreat: isDue ? 'Due' : 'Blocked', refusal };
}

/** Reads only whether the credentials rule out a retreat. Undefined if they do not, or if that is unknown. */
export async function checkStranding(
  { proxmox, signal }: LookContext,
  guest: ListedGuest,
): Promise<RetreatCheck | undefined> {
  const mayStart = await ifNodeResponds(proxmox.mayStartGuest(guest.vmid, signal));
  const refusal = isHarmed(guest) ? guest.refusal : undefined;
  return mayStart === false ? { retreat: 'Forbidden', refusal } : undefined;
}

/** Whether the source is online and has room. No margin stays free, because the container was there a moment ago. */
function hasRoom(
  { vmid, source = '', startTime }: ListedGuest,
  examination: ExaminedGuest,
  { cluster, quorate, proxmoxTime }: Inventory,
): boolean {
  const guest = cluster.guests.find((each) => each.vmid === vmid);
  const sourceNode = cluster.nodes.find(({ name }) => name === source);
  // HA's maintenance mode concerns only HA's guests.
  const isOnline = sourceNode?.availability === 'Online' || isInRequestedMaintenance(sourceNode);
  if (!guest || !quorate || !isOnline) return false;
  if (!hasMemoryFor(guest, source, cluster, proxmoxTime - Date.parse(startTime))) return false;
  const storage = (name: string) => cluster.storages.find((each) => each.name === name);
  const copies = likelyCopiedBytes([{ ...guest, examination }], { storage });
  return [...copies].every(([name, bytes]) => bytes <= freeBytes(storage(name), source));
}

/**
 * Whether the container's start cannot run its source out of memory. Its room is still there unless a guest has arrived
 * or started since it left. A stopped container shows no usage, so in that case its limit has to fit.
 */
function hasMemoryFor(container: Guest, source: string, cluster: Cluster, awayMs: number): boolean {
  const hasNewGuest = cluster.guests.some(
    ({ node, status, uptimeSeconds }) =>
      node === source && status === 'running' && uptimeSeconds * 1_000 < awayMs,
  );
  if (!hasNewGuest) return true;
  // What is likely a ZFS cache counts as free too, because the container is down, and rarely needs its whole limit.
  const stats = onlineNodes(accountMemory(cluster, {})).find(({ name }) => name === source)?.stats;
  return stats !== undefined && container.memoryMaxBytes <= stats.memoryTotalBytes - stats.memoryUsedBytes;
}

/** Returns 0 for a storage that the node does not report. */
function freeBytes(storage: Cluster['storages'][number] | undefined, node: string): number {
  const fill = storage?.fills?.find((each) => each.node === node);
  return fill ? fill.totalBytes - fill.usedBytes : 0;
}
