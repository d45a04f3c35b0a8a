import { likelyCopiedBytes } from '../../balancing/constraints/volumes.ts';
import {
  type Cluster,
  type Guest,
  isInRequestedMaintenance,
  onlineNodes,
} from '../../balancing/model/cluster.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import type { LookContext } from './guest-finding.ts';
import type { RetreatStage } from './retreats.ts';
import type { ListedGuest } from './watch-record.ts';

/** Reads whether a container that is stopped on its target could be migrated back to its source, and started there. */
export async function checkRetreat(context: LookContext, guest: ListedGuest): Promise<RetreatStage> {
  // After a Bulk Shutdown, somebody relies on guests staying down.
  if ((await ifNodeResponds(context.readInventory()))?.bulkShutdown) return 'Ended';
  const mayStart = await ifNodeResponds(context.proxmox.mayStartGuest(guest.vmid, context.signal));
  if (mayStart === false) return 'Forbidden';
  return mayStart && (await ifNodeResponds(readHasRoom(context, guest))) ? 'Due' : 'Blocked';
}

/** Whether the source is online and has room. No margin stays free, because the container was there a moment ago. */
async function readHasRoom(
  { proxmox, signal, readInventory }: LookContext,
  { vmid, type, node, source = '', startTime }: ListedGuest,
): Promise<boolean> {
  const { cluster, quorate, proxmoxTime } = await readInventory();
  const guest = cluster.guests.find((each) => each.vmid === vmid);
  const sourceNode = cluster.nodes.find(({ name }) => name === source);
  // HA's maintenance mode concerns only HA's guests.
  const isOnline = sourceNode?.availability === 'Online' || isInRequestedMaintenance(sourceNode);
  if (!guest || !quorate || !isOnline) return false;
  if (!hasMemoryFor(guest, source, cluster, proxmoxTime - Date.parse(startTime))) return false;
  const examination = await proxmox.examineGuest({ vmid, type, node, target: source }, signal);
  if (examination.kind !== 'Examined') return false;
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
  const stats = onlineNodes(cluster).find(({ name }) => name === source)?.stats;
  return stats !== undefined && container.memoryMaxBytes <= stats.memoryTotalBytes - stats.memoryUsedBytes;
}

/** Returns 0 for a storage that the node does not report. */
function freeBytes(storage: Cluster['storages'][number] | undefined, node: string): number {
  const fill = storage?.fills?.find((each) => each.node === node);
  return fill ? fill.totalBytes - fill.usedBytes : 0;
}
