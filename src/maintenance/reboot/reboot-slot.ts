/**
 * Serialises node reboots if the credentials lack the privilege to take the cluster-wide reboot lock. Each
 * node gets a recurring time slot. Slots use Proxmox's clock, so all operators agree on them. A reboot
 * request is sent only in the first half of a slot, so that the shutdown is visible before the next node's
 * preflight check starts. This module does no I/O.
 */

const SLOT_MS = 60_000;
const OPEN_MS = 30_000;
/** How late in a slot a preflight check may start. After that, the node waits for its next slot. */
const MAX_START_DELAY_MS = 15_000;

/** A node's time slot, in Proxmox time. */
export interface RebootSlot {
  /** The earliest start of the preflight check. */
  readonly opens: number;
  /** The deadline for sending the reboot request. */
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
