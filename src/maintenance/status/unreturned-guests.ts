import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { ascending } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { guestsDueToReturn, type Homes, withoutHomesOf } from '../state/guest-homes.ts';
import { isRoundOver } from '../state/last-round.ts';
import type { Maintenance } from '../state/maintenance.ts';

/** Follows the guests that are still away after the last node's turn. This module does no I/O. */

const MAX_NAMED_GUESTS = 8;

type StoredFacts = Pick<Maintenance, 'spec'> & { readonly status: NodeMaintenanceStatus };

/** Each return forgets the homes of the guests that are back, so the remaining homes are those of absent guests. */
function unreturnedGuests(maintenance: StoredFacts): Homes {
  return isRoundOver(maintenance.status) ? guestsDueToReturn(maintenance) : new Map();
}

/** Forgets the guests that a user or a policy has brought home since the last turn. */
export function withoutLateReturns(maintenance: StoredFacts, { guests }: Cluster): NodeMaintenanceStatus {
  const homes = unreturnedGuests(maintenance);
  const returned = guests.filter(({ vmid, node }) => homes.get(vmid) === node).map(({ vmid }) => vmid);
  return returned.length === 0 ? maintenance.status : withoutHomesOf(maintenance.status, returned);
}

/** Names the guests that are still away. The status has no name or place for a guest that has left its history. */
export function describeUnreturnedGuests(maintenance: StoredFacts): string | undefined {
  const { history = [], places } = maintenance.status;
  const named = [...unreturnedGuests(maintenance)].sort(ascending(([vmid]) => vmid)).map(([vmid, home]) => {
    const guest = history.flatMap(movedGuests).find((each) => each.vmid === vmid) ?? { vmid };
    const place = places?.guests.find((each) => each.vmid === vmid);
    return `${vmidAndName(guest)}${place ? ` on ${place.node}` : ''} (from ${home})`;
  });
  if (named.length === 0) return undefined;
  return `Guests that have not returned: ${abbreviateList(named, MAX_NAMED_GUESTS)}. To have them back, migrate them yourself.`;
}
