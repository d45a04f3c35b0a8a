import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { endsDrain } from '../../api/maintenance-actions.ts';
import type { Wait } from '../../api/wait.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { guestLabel, vmidAndName } from '../../balancing/model/guest-name.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { GracePeriod } from '../../migrations/grace-period.ts';
import {
  type AbsentGuest,
  type Homes,
  updateHomes,
  withoutPromises,
  withoutReturnedGuests,
} from '../homes/guest-homes.ts';
import { whyJustFailed } from '../moves/failure-wait.ts';
import { continueGiveUpTimer } from '../moves/give-up-timer.ts';
import { type MaintenanceContext, pollDelayUntil } from '../state/maintenance-context.ts';
import { inState } from '../state/node-entries.ts';
import { advance, report } from '../status/report.ts';
import { reasonsToStay, untilDeadline } from './busy-guests.ts';
import type { ReturnPlans } from './plan-return.ts';
import { explainReturnObstacles } from './return-obstacle.ts';
import type { ReturnState } from './return-state.ts';

/**
 * Finishes the return if no guest is away, or if the remaining guests have been unable to return for a while. Otherwise
 * reports the wait.
 */
export async function finishAfterGracePeriod(
  context: MaintenanceContext,
  state: ReturnState,
  plans: ReturnPlans,
  timer: GracePeriod | undefined,
): Promise<number> {
  const reasonOf = explainAbsence(context, state, plans);
  const cause = describeAbsent(state.absent, reasonOf, () => 'cannot return now');
  if (cause === undefined) return await finishReturn(context, state, reasonOf);
  const deadline = continueGiveUpTimer(context, timer);
  if (deadline === undefined) return await finishReturn(context, state, reasonOf);
  const why: Wait = { reason: 'Maintaining', cause, ...untilDeadline(deadline) };
  const requeueMs = pollDelayUntil(deadline, context.clock.now());
  return await report(context, { node: state.node.name, why, requeueMs });
}

/** Returns a function that says why a guest cannot return, as a phrase. */
function explainAbsence(context: MaintenanceContext, { inventory }: ReturnState, plans: ReturnPlans) {
  const { running } = plans;
  const reasons = reasonsToStay(inventory.cluster.guests, plans);
  const obstacleTo = explainReturnObstacles(running.cluster, running.settings, {
    isResultStored: endsDrain(context.record.object.spec.action),
  });
  return (guest: AbsentGuest): string =>
    whyJustFailed(context, guest.vmid) ?? reasons.get(guest.vmid) ?? obstacleTo(guest);
}

/** Marks the node as done, and keeps the homes of the guests that stay away. */
export function finishReturn(
  context: MaintenanceContext,
  { node, cause, returning, absent, inventory: { cluster } }: ReturnState,
  reasonOf: (guest: AbsentGuest) => string,
): Promise<number> {
  const { record, clock } = context;
  const staying = describeAbsent(absent, reasonOf, (guest) => `stays on ${guest.node || 'another node'}`);
  // After a reboot, the entry outlasts later moves of these guests, so it tells only what has happened in this turn.
  const note =
    cause === 'Reboot' ? describeAbsent(absent, reasonOf, () => 'could not return in this turn') : staying;
  const stopped = cause === 'Reboot' && describeReturnedStopped(record.status, returning, cluster.guests);
  const guests =
    cause === 'Request' ? absent.map((guest) => ({ ...guest, why: { message: reasonOf(guest) } })) : [];
  const entry = inState(node, 'Done', clock.now(), { guests, notes: present([node.message, note, stopped]) });
  const event =
    staying === undefined
      ? `All guests have returned to ${node.name}.`
      : `${node.name} is done, but ${staying}`;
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
  const stopped = guests.filter(({ vmid, node, status }) => {
    const last = history.find((entry) => entry.vmid === vmid);
    return status === 'stopped' && homes.get(vmid)?.home === node && last?.target === node;
  });
  return stopped.length === 0 ? undefined : `Back, but stopped: ${abbreviateList(stopped.map(vmidAndName))}.`;
}

/** @param factOf Returns the phrase that follows a guest's name. */
function describeAbsent(
  absent: readonly AbsentGuest[],
  reasonOf: (guest: AbsentGuest) => string,
  factOf: (guest: AbsentGuest) => string,
): string | undefined {
  const listed = [...Map.groupBy(absent, reasonOf)].map(([reason, guests]) => {
    const names = guests.map((guest) => `${guestLabel(guest)} ${factOf(guest)}`);
    return `${abbreviateList(names)}: ${reason}`;
  });
  return listed.length === 0 ? undefined : `${abbreviateList(listed, 2, '; ')}.`;
}
