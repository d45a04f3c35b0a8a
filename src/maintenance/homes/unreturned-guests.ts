import { MAX_CONDITION_MESSAGE_LENGTH } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { interruptedReturn } from '../state/node-entries.ts';
import { type AwayGuest, describeAwayGuests, returnCommand, summarizeAwayGuests } from './away-guests.ts';
import { type AbsentGuest, guestsDueToReturn } from './guest-homes.ts';
import { isRoundOver } from './last-round.ts';

/** Names the guests that are still away once the last node is done. This module does no I/O. */

const MAX_NAMED_GUESTS = 8;
const MAX_LISTED_VMIDS = 50;

/** Names the guests that are still away. The status has no name or place for a guest that has left its history. */
export function describeUnreturnedGuests(
  maintenance: Pick<Maintenance, 'spec'> & { readonly status: NodeMaintenanceStatus },
): string | undefined {
  const { history = [], places } = maintenance.status;
  // Each return forgets the guests that are back, so the remaining homes are those of absent guests.
  const guests = [...guestsDueToReturn(maintenance).values()].sort(byVmid).map(({ vmid, home }) => ({
    vmid,
    home,
    name: history.flatMap(movedGuests).find((each) => each.vmid === vmid)?.name,
    node: places?.guests.find((each) => each.vmid === vmid)?.node,
  }));
  if (guests.length === 0 || !isRoundOver(maintenance.status)) return undefined;
  const outlook = interruptedReturn(maintenance.status)
    ? 'They return once the maintenance goes on.'
    : 'To have them back, migrate them yourself.';
  return `Guests that have not returned: ${summarizeAwayGuests(guests)} ${outlook}`;
}

/**
 * Names the guests that stay away after the action `Return`, with their reasons and commands. The guests for which a
 * condition has no room get only their VMIDs.
 *
 * @param retry The command that repeats the return.
 */
export function describeStayingAway(
  absent: readonly AbsentGuest[],
  entry: MaintainedNode,
  cluster: Cluster,
  retry: string,
): string {
  const guests = absent.map((each): AwayGuest => {
    const guest = cluster.guests.find(({ vmid }) => vmid === each.vmid);
    const reason = entry.guests?.find(({ vmid }) => vmid === each.vmid)?.reason;
    return { ...each, reason, command: guest && returnCommand(guest, each.home) };
  });
  for (let count = Math.min(absent.length, MAX_NAMED_GUESTS); ; count -= 1) {
    const groups = describeAwayGuests(guests.slice(0, count), 'Unreturned');
    const otherVmids = abbreviateList(
      absent.slice(count).map(({ vmid }) => vmid),
      MAX_LISTED_VMIDS,
    );
    const restNote =
      otherVmids && `Also away: ${otherVmids}. Their commands follow here once the guests above are back.`;
    const message = present([...groups, restNote, `To try again after a repair: ${retry}.`]).join(' ');
    if (message.length <= MAX_CONDITION_MESSAGE_LENGTH || count <= 1) return message;
  }
}
