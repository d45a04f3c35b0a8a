import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { endsDrain } from '../../api/maintenance-actions.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import {
  type AwayGuest,
  describeAwayGuests,
  guestsAwayByHa,
  summarizeAwayGuests,
} from '../homes/away-guests.ts';
import {
  type AbsentGuest,
  type Homes,
  updateHomes,
  withoutPromises,
  withoutReturnedGuests,
} from '../homes/guest-homes.ts';
import { whyJustFailed } from '../moves/failure-wait.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { inState } from '../state/node-entries.ts';
import { advance } from '../status/report.ts';
import { reasonsToStay } from './busy-guests.ts';
import type { ReturnPlans } from './plan-return.ts';
import { explainReturnObstacles } from './return-obstacle.ts';
import type { ReturnState } from './return-state.ts';

/** An absent guest with the reason why it cannot return, as a phrase. */
type StayingGuest = AbsentGuest & { readonly reason: string };

export function explainAbsence(
  context: MaintenanceContext,
  { absent, inventory }: ReturnState,
  plans: ReturnPlans,
) {
  const { running } = plans;
  const reasons = reasonsToStay(inventory.cluster.guests, plans);
  const obstacleTo = explainReturnObstacles(running.cluster, running.settings, {
    isResultStored: endsDrain(context.record.object.spec.action),
  });
  return absent.map((guest) => ({
    ...guest,
    reason: whyJustFailed(context, guest.vmid) ?? reasons.get(guest.vmid) ?? obstacleTo(guest),
  }));
}

/** Marks the node as done, and keeps the homes of the guests that stay away. If work is left for the next window, it only interrupts the return. */
export function finishReturn(
  context: MaintenanceContext,
  state: ReturnState,
  blockedGuests: readonly StayingGuest[],
): Promise<number> {
  const reason = 'somebody has moved it since its return failed';
  const absent = [...blockedGuests, ...state.movedGuests.map((guest) => ({ ...guest, reason }))];
  const { record, clock } = context;
  const {
    node,
    cause,
    returning,
    areAllHome,
    inventory: { cluster },
  } = state;
  if (cause === 'Release' || state.awaitsWindow)
    return interruptReturn(context, state, 'OutsideWindow', absent);
  // After a reboot, the entry outlasts later moves of these guests, so it tells only what has happened in this turn.
  const note =
    absent.length > 0 && summarizeAwayGuests(absent, cause === 'Reboot' ? 'LeftInTurn' : 'Staying');
  const stopNote = cause === 'Reboot' && describeReturnedStopped(record.status, returning, cluster.guests);
  const haGuests = guestsAwayByHa(node.name, cluster, record.status);
  const haNote = cause === 'Reboot' && haGuests.length > 0 && summarizeAwayGuests(haGuests);
  const guests = (cause === 'Request' ? absent : haGuests).map(({ vmid, name, reason }) => ({
    vmid,
    name,
    why: { message: reason },
  }));
  const entry = inState(node, 'Done', clock.now(), {
    guests,
    notes: present([node.message, note, haNote, stopNote]),
  });
  const result = areAllHome ? `All guests have returned to ${node.name}.` : `${node.name} is done.`;
  const event =
    absent.length === 0 ? result : `${node.name} is done, but ${summarizeAwayGuests(absent, 'Staying')}`;
  // A warning from the node's boot, such as an old kernel, belongs to the turn's last Event too.
  return advance(
    context,
    entry,
    present([event, node.message]).join(' '),
    updateHomes((homes) => withoutPromises(withoutReturnedGuests(homes, cluster))),
  );
}

/** Names the guests that were running when a reboot's drain moved them, and that have come home stopped. */
function describeReturnedStopped(
  { history = [] }: NodeMaintenanceStatus,
  homes: Homes,
  guests: readonly Guest[],
): string | undefined {
  const stoppedGuests = guests.filter(({ vmid, node, status }) => {
    const lastMove = history.find((entry) => entry.vmid === vmid);
    return status === 'stopped' && homes.get(vmid)?.home === node && lastMove?.target === node;
  });
  return stoppedGuests.length === 0
    ? undefined
    : `Back, but stopped: ${abbreviateList(stoppedGuests.map(vmidAndName))}.`;
}

/**
 * Releases the lock, so that policies go on. A rebooted node is marked as done, with the reason why its return is still to
 * come. A half-drained node waits for its next turn.
 *
 * @param staying The guests that were free to return, but could not.
 */
export function interruptReturn(
  context: MaintenanceContext,
  { node, cause }: ReturnState,
  reason: Reason,
  staying: readonly AwayGuest[] = [],
): Promise<number> {
  context.scratch.returnTimers.isOverUntilWindow = reason === 'OutsideWindow';
  const isRebooted = cause === 'Reboot';
  const entry: MaintainedNode = {
    ...node,
    state: isRebooted ? 'Done' : 'Waiting',
    since: formatTime(context.clock.now()),
    reason,
  };
  const event = isRebooted
    ? `${node.name} is rebooted. Its guests return once the maintenance goes on.`
    : `${node.name} is released until the maintenance goes on.`;
  return advance(context, entry, [event, ...describeAwayGuests(staying, 'Unreturned')].join(' '));
}
