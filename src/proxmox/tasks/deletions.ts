import { MAX_NODE_CLOCK_SKEW_MS } from '../responses/clock-skew.ts';
import type { GuestOnNode } from '../responses/guest-responses.ts';
import type { BoundReader } from '../responses/reader.ts';
import { readTaskList } from './tasks.ts';

export const DELETE_TASK_TYPES = ['qmdestroy', 'vzdestroy'];

/**
 * Whether a guest with this VMID has been deleted on this node.
 *
 * @param since Proxmox time, in milliseconds since the epoch. Another node's clock may have given it.
 */
export async function wasDeleted(reader: BoundReader, guest: GuestOnNode, since: number): Promise<boolean> {
  const { entries } = await readTaskList(reader, guest);
  const earliestTime = since - MAX_NODE_CLOCK_SKEW_MS;
  return entries.some(
    ({ id, type, starttime }) =>
      id === String(guest.vmid) && DELETE_TASK_TYPES.includes(type) && starttime * 1_000 >= earliestTime,
  );
}
