import { untilEvent, untilTime, type Wait, type WayOut } from '../../api/wait.ts';
import { controlPlaneOf } from '../../balancing/constraints/control-planes.ts';
import { visibleTaskBlock } from '../../balancing/constraints/guest-block.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { describeDueBackup } from '../../balancing/model/guest-activity.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { SKIP_BACKUP_WAIT } from '../state/advice.ts';
import type { ReturnPlans } from './plan-return.ts';
import { isAbsent, type ReturnState } from './return-state.ts';

/** Decides which absent guests a return waits for, once its plan moves none. This module does no I/O. */

/** How long a return waits for the Nodes of a control plane. That outlasts their boot, whereas a cordon may last for days. */
const CONTROL_PLANE_WAIT_MS = 900_000;
const HUNG_BACKUP =
  'its backup has run for more than a day (if that task hangs, stop it in Proxmox, which loses that backup)';

/**
 * Returns the wait for guests that may be able to return soon, if there are any.
 *
 * @param startTime The start of the timer of `timeouts.drain`. Undefined while it stands still for a backup job.
 */
export function whyGuestsAwaited(
  state: ReturnState,
  plans: ReturnPlans,
  startTime: number | undefined,
  timeoutMs: number,
): Wait | undefined {
  const { homes, now } = state;
  const { cluster } = state.inventory;
  const { away } = plans;
  const reasons = reasonsToStay(cluster.guests, plans);
  const isAwaited = (guest: Guest) =>
    isBusyForNow(guest) || hasUnreadNode(cluster, [guest.node, homes.get(guest.vmid)?.home]);
  const unreadGuests = cluster.unreadable.filter((guest) => isAbsent(state, guest));
  const busyGuests = [...away.filter(isAwaited), ...unreadGuests].sort(byVmid);
  const wayOut = startTime === undefined ? afterBackup(away) : untilDeadline(startTime + timeoutMs);
  const memberDeadline = (startTime ?? now) + Math.min(timeoutMs, CONTROL_PLANE_WAIT_MS);
  const members = now < memberDeadline ? away.filter(awaitsControlPlane).sort(byVmid) : [];
  return whyBusy(busyGuests, reasons, wayOut) ?? whyBusy(members, reasons, untilDeadline(memberDeadline));
}

/** Returns why guests cannot return now, by VMID. A later entry is more exact, and replaces an earlier entry. */
export function reasonsToStay(
  guests: readonly Guest[],
  { away, running }: ReturnPlans,
): ReadonlyMap<number, string> {
  return new Map([
    // A plan gives no reason for a stopped guest.
    ...guests.flatMap(({ vmid, lock }) => (lock ? [[vmid, `locked (${lock})`] as const] : [])),
    ...running.plan.skipped.map(({ vmid, reason }) => [vmid, reason] as const),
    ...away.flatMap(({ vmid, dueBackup }) =>
      dueBackup ? [[vmid, describeDueBackup(dueBackup)] as const] : [],
    ),
    ...away.filter(isInHungBackup).map(({ vmid }) => [vmid, HUNG_BACKUP] as const),
  ]);
}

/** Whether the load of one of these nodes is not known. */
function hasUnreadNode({ nodes }: Cluster, names: readonly (string | undefined)[]): boolean {
  return nodes.some(({ name, availability }) => availability === 'Unknown' && names.includes(name));
}

/**
 * Whether a guest is worth waiting for, as during a nightly backup. A permanently locked guest could not have left its
 * node in the first place, unless a user has hibernated it since.
 */
function isBusyForNow(guest: Guest): boolean {
  const isLocked = guest.lock !== undefined && guest.lock !== 'suspended';
  return (isLocked || visibleTaskBlock(guest) !== undefined) && !isInHungBackup(guest);
}

/** Whether the guest is a running control-plane VM that may not move, because a Node is cordoned or not Ready. */
function awaitsControlPlane(guest: Guest): boolean {
  const isMember = controlPlaneOf(guest) !== undefined;
  return isMember && guest.status === 'running' && guest.kubernetesNode?.unfit !== undefined;
}

function isInHungBackup({ backup, lock, activeTask }: Guest): boolean {
  return backup === 'Hung' && (lock === 'backup' || activeTask === 'vzdump');
}

function afterBackup(guests: readonly Guest[]): WayOut {
  return {
    until: untilEvent('The return goes on after the backup job.'),
    advice: guests.some(({ dueBackup }) => dueBackup)
      ? SKIP_BACKUP_WAIT
      : 'If the job hangs, stop its task in Proxmox, which loses its remaining backups.',
  };
}

export function untilDeadline(deadline: number): WayOut {
  return {
    until: untilTime(deadline, (time) => `They are awaited until ${time}, and then stay where they are.`),
  };
}

function whyBusy(
  guests: readonly Parameters<typeof vmidAndName>[0][],
  reasons: ReadonlyMap<number, string>,
  wayOut: WayOut,
): Wait | undefined {
  if (guests.length === 0) return undefined;
  const details = guests.flatMap((guest) => {
    const reason = reasons.get(guest.vmid);
    return reason === undefined ? [] : [`${vmidAndName(guest)}: ${reason}`];
  });
  return {
    reason: 'NodeBusy',
    cause: `Guests cannot return yet, because they are busy or unreadable: ${abbreviateList(guests.map(({ vmid }) => vmid))}.`,
    ...wayOut,
    details: details.length === 0 ? undefined : asSentence(abbreviateList(details, 3, '; ')),
  };
}
