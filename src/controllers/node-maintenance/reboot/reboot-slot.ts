/**
 * Serialises reboots if the credentials cannot take the lock. Each node gets a time slot by Proxmox's clock,
 * which all operators share. A request is sent only in the first half of the slot, so the shutdown is visible
 * before the next node's preflight check starts. Pure.
 */

const SLOT_MS = 60_000;
const OPEN_MS = 30_000;
/** How late in a slot a preflight check may start. After that, the node waits for its next slot. */
const MAX_START_DELAY_MS = 15_000;

/** A node's time slot, in Proxmox time. */
export interface RebootSlot {
  /** The earliest start of the preflight check. */
  readonly opens: number;
  /** The deadline for the request. */
  readonly closes: number;
}

/**
 * The node's current slot if enough of it is left, otherwise its next one.
 *
 * @param members All nodes of the cluster, including offline ones.
 */
export function nextSlot(node: string, members: readonly string[], proxmoxTime: number): RebootSlot {
  const periodMs = members.length * SLOT_MS;
  const offsetMs = members.filter((name) => name < node).length * SLOT_MS;
  const opens = Math.ceil((proxmoxTime - MAX_START_DELAY_MS - offsetMs) / periodMs) * periodMs + offsetMs;
  return { opens, closes: opens + OPEN_MS };
}
