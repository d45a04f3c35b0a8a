import { MAX_CONDITION_MESSAGE_LENGTH } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { interruptedReturn } from '../state/node-entries.ts';
import {
  type AbsentGuest,
  guestsDueToReturn,
  type Homes,
  homesOf,
  withHomes,
  withoutReturnedGuests,
} from './guest-homes.ts';
import { returnCommand } from './guests-left-behind.ts';
import { isRoundOver } from './last-round.ts';

/** Follows the guests that are still away once the last node is done. This module does no I/O. */

const MAX_NAMED_GUESTS = 8;
const MAX_LISTED_VMIDS = 50;

type StoredFacts = Pick<Maintenance, 'spec'> & { readonly status: NodeMaintenanceStatus };

/** Each return forgets the homes of the guests that are back, so the remaining homes are those of absent guests. */
function unreturnedGuests(maintenance: StoredFacts): Homes {
  return isRoundOver(maintenance.status) ? guestsDueToReturn(maintenance) : new Map();
}

/** Forgets the guests that a user or a policy has brought home since the last turn. */
export function withoutLateReturns(maintenance: StoredFacts, cluster: Cluster): NodeMaintenanceStatus {
  const { status } = maintenance;
  if (unreturnedGuests(maintenance).size === 0) return status;
  return withHomes(status, withoutReturnedGuests(homesOf(status), cluster));
}

/** Names the guests that are still away. The status has no name or place for a guest that has left its history. */
export function describeUnreturnedGuests(maintenance: StoredFacts): string | undefined {
  const { history = [], places } = maintenance.status;
  const named = [...unreturnedGuests(maintenance).values()].sort(byVmid).map(({ vmid, home }) => {
    const guest = history.flatMap(movedGuests).find((each) => each.vmid === vmid) ?? { vmid };
    const place = places?.guests.find((each) => each.vmid === vmid);
    return `${vmidAndName(guest)}${place ? ` on ${place.node}` : ''} (from ${home})`;
  });
  if (named.length === 0) return undefined;
  const outlook = interruptedReturn(maintenance.status)
    ? 'They return once the maintenance goes on.'
    : 'To have them back, migrate them yourself.';
  return `Guests that have not returned: ${abbreviateList(named, MAX_NAMED_GUESTS)}. ${outlook}`;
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
  const reasonOf = ({ vmid }: AbsentGuest) => entry.guests?.find((each) => each.vmid === vmid)?.reason;
  const moveOf = ({ vmid, home }: AbsentGuest) => {
    const guest = cluster.guests.find((each) => each.vmid === vmid);
    return guest ? `\`${returnCommand(guest, home)}\`` : `migrate ${vmid} to ${home}`;
  };
  for (let count = Math.min(absent.length, MAX_NAMED_GUESTS); ; count -= 1) {
    const groups = [...Map.groupBy(absent.slice(0, count), reasonOf)].map(([reason, guests]) => {
      const fact = present([`${guests.map(vmidAndName).join(', ')} did not return`, reason]).join(': ');
      return `${fact}. To move back: ${guests.map(moveOf).join(', ')}.`;
    });
    const others = abbreviateList(
      absent.slice(count).map(({ vmid }) => vmid),
      MAX_LISTED_VMIDS,
    );
    const rest = others && `Also away: ${others}. Their commands follow here once the guests above are back.`;
    const message = present([...groups, rest, `To try again after a repair: ${retry}.`]).join(' ');
    if (message.length <= MAX_CONDITION_MESSAGE_LENGTH || count <= 1) return message;
  }
}
