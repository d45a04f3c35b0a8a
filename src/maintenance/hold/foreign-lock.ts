import { untilEvent, type Wait } from '../../api/wait.ts';
import { TARGET_UPTIME_SECONDS } from '../../balancing/constraints/target-block.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { present } from '../../lib/text/listing.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { parseLock, REBOOT_POOL, type RebootHolder } from '../../proxmox/nodes/reboot-lock.ts';

/**
 * Evaluates a reboot lock that another maintenance holds, and formats the commands to clean up an abandoned
 * lock. The lock is a Proxmox pool whose comment field names the holder. This module does no I/O.
 */

export const LEASE_TIMEOUT_MS = 30 * 60_000;
/**
 * The age at which a lock counts as abandoned, as a multiple of this maintenance's reboot timeout. The margin
 * is generous because the lock holder's own timeout is unknown.
 */
const MAX_REBOOT_TIMEOUTS = 3;
const UNTIL_RELEASED = untilEvent('This maintenance waits until that lock is released.');
const MAX_COMMENT_LENGTH = 200;
/** The maximum number of VMIDs in a command, which keeps the message within its length limit. */
const MAX_GUESTS_IN_COMMAND = 16;

/**
 * Whether the lock has expired, so that any operator may remove it. During a drain, the lock is a lease that
 * expires unless its holder renews it. During a reboot, the lock never expires.
 */
export function isExpired({ isLease, time }: RebootHolder, proxmoxTime: number): boolean {
  return isLease === true && proxmoxTime - Date.parse(time) > LEASE_TIMEOUT_MS;
}

/** Returns the reason to wait for a lock. The wait is stalled if no operator is going to remove the lock. */
export function assessLock(
  comment: string,
  inventory: Pick<Inventory, 'cluster' | 'proxmoxTime'>,
  rebootTimeoutMs: number,
): Wait {
  const reason = 'ClusterHeld';
  const { cluster } = inventory;
  const holder = parseLock(comment);
  if (holder?.isLease) {
    const cause = `The maintenance '${holder.name}' works on ${holder.node} and holds the pool ${REBOOT_POOL} as its lock.`;
    return { reason, cause, until: UNTIL_RELEASED };
  }
  if (!holder || !isAbandoned(holder, inventory, rebootTimeoutMs)) {
    const cause = `The pool ${REBOOT_POOL} says that another node reboots: '${shorten(comment, MAX_COMMENT_LENGTH)}'.`;
    if (holder) return { reason, cause, until: UNTIL_RELEASED };
    return {
      reason,
      cause,
      advice: `If that is over, remove it: ${unlockCommands(cluster)}.`,
      stalled: true,
    };
  }
  const downVmids = holder.guests.filter(
    (vmid) => !cluster.guests.some((guest) => guest.vmid === vmid && guest.status === 'running'),
  );
  const cause = `The maintenance '${holder.name}' did not finish the reboot of ${holder.node} that it requested at ${holder.time}.`;
  const advice = present([
    downVmids.length > 0 &&
      `Guests are still down. Start them first: ${startCommand(holder.node, downVmids)}.`,
    `Remove its lock: ${unlockCommands(cluster)}.`,
  ]).join(' ');
  return { reason, cause, advice, stalled: true };
}

function isAbandoned(
  { node, time }: RebootHolder,
  { cluster, proxmoxTime }: Pick<Inventory, 'cluster' | 'proxmoxTime'>,
  rebootTimeoutMs: number,
): boolean {
  const ageMs = proxmoxTime - Date.parse(time);
  const uptimeMs = (cluster.nodes.find(({ name }) => name === node)?.uptimeSeconds ?? 0) * 1_000;
  const settlingMs = rebootTimeoutMs + TARGET_UPTIME_SECONDS * 1_000;
  const isEvacuating = cluster.guests.some((guest) => guest.node === node && guest.ha?.state === 'migrate');
  if (isEvacuating && uptimeMs > ageMs) return false;
  return Math.min(ageMs, uptimeMs) > settlingMs || ageMs > MAX_REBOOT_TIMEOUTS * settlingMs;
}

export function startCommand(node: string, vmids: readonly number[]): string {
  const namedVmids = vmids.slice(0, MAX_GUESTS_IN_COMMAND);
  const more = vmids.length > namedVmids.length ? ` (and ${vmids.length - namedVmids.length} more)` : '';
  return `\`pvesh create /nodes/${node}/startall --force 1 --vms ${namedVmids.join(',')}\`${more}`;
}

export function unlockCommands({ guests }: Pick<Cluster, 'guests'>): string {
  const path = `/pools/${REBOOT_POOL}`;
  const members = guests.filter(({ pool }) => pool === REBOOT_POOL).map(({ vmid }) => vmid);
  // Remove any guests from the pool first, because Proxmox deletes only empty pools.
  const emptyCommand =
    members.length === 0 ? '' : `\`pvesh set ${path} --delete 1 --vms ${members.join(',')}\`, then `;
  return `${emptyCommand}\`pvesh delete ${path}\``;
}
