import type {
  MaintainedNode,
  NodeMaintenanceSpec,
  NodeMaintenanceStatus,
} from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { endsDrain, rebootsNodes, returnsAllGuests } from '../../api/maintenance-actions.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { ascending, indexBy } from '../../lib/collections.ts';
import type { Displacement } from '../../migrations/record/migration-record.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { nodeIn } from '../state/node-entries.ts';

/**
 * The one record of where the guests of a maintenance belong (docs/development/decisions/guest-homes.md). Only `homesOf`
 * and `withHomes` know how a status stores it. This module does no I/O.
 */

/**
 * A guest's home is the node to which it is tied, or else its node before the maintenance moved it. `ties` are the ties
 * that its absence breaks, and is empty for most guests.
 */
export interface GuestHome extends Displacement {
  /** Whether the guest returns at the end of this turn even with `afterwards: Stay`. */
  readonly isPromised?: boolean;
}

/** The homes by VMID. */
export type Homes = ReadonlyMap<number, GuestHome>;

/** How many homes the CRD accepts in a status. */
const MAX_HOMES_IN_OBJECT = 512;
/** How long a maintenance may stand still before it leaves the guests where users and policies have put them. */
export const MAX_AWAY_MS = 2 * 86_400_000;

/** Indexes homes by VMID. Of two homes of one guest, the later one counts. */
export function toHomes(entries: readonly GuestHome[]): Homes {
  return indexBy(entries, ({ vmid }) => vmid);
}

export function filterHomes(homes: Homes, isKept: (guest: GuestHome) => boolean): Homes {
  return toHomes([...homes.values()].filter(isKept));
}

export function isTied({ ties }: GuestHome): boolean {
  return ties.length > 0;
}

export function isTiedGuest(homes: Homes, vmid: number): boolean {
  return (homes.get(vmid)?.ties.length ?? 0) > 0;
}

export function tiedGuests(homes: Homes): readonly Displacement[] {
  return [...homes.values()].filter(isTied).map(({ vmid, home, ties }) => ({ vmid, home, ties }));
}

/** Reads the record. The status of an older release may have a guest's home only in `awayFrom`. */
export function homesOf(status: NodeMaintenanceStatus): Homes {
  const { homes = [], away = [], awayFrom, displaced = [] } = status;
  const lists = awayFrom === undefined ? homes : [{ node: awayFrom, guests: away }, ...homes];
  const untiedGuests = lists.flatMap(({ node, guests }) =>
    guests.map((vmid) => ({ vmid, home: node, ties: [] })),
  );
  return toHomes(
    [...untiedGuests, ...displaced].map((guest) =>
      away.includes(guest.vmid) ? { ...guest, isPromised: true } : guest,
    ),
  );
}

/** Writes the record: all homes to `homes`, the ties to `displaced`, and the promises to `away`. */
export function withHomes(stored: NodeMaintenanceStatus, homes: Homes): NodeMaintenanceStatus {
  const { away: _, awayFrom: __, displaced: ___, ...status } = stored;
  const vmidsOf = (guests: readonly GuestHome[]) => guests.map(({ vmid }) => vmid);
  const lists = [...Map.groupBy(homes.values(), ({ home }) => home)]
    .slice(-MAINTENANCE_LIMITS.homes)
    .map(([node, guests]) => ({
      node,
      guests: vmidsOf(guests).slice(-MAINTENANCE_LIMITS['homes[].guests']),
    }));
  const displaced = tiedGuests(homes).slice(0, MAINTENANCE_LIMITS.displaced);
  const away = vmidsOf([...homes.values()].filter(({ isPromised }) => isPromised));
  return {
    ...status,
    // An empty list stays, because the homes of a state file without the list are taken from its history.
    ...((lists.length > 0 || status.homes) && { homes: lists }),
    ...(displaced.length > 0 && { displaced }),
    ...(away.length > 0 && { away: away.slice(0, MAINTENANCE_LIMITS.away) }),
  };
}

/** Returns the status update that changes the record. */
export function updateHomes(change: (homes: Homes) => Homes): StatusUpdate<NodeMaintenanceStatus> {
  return (status) => withHomes(status, change(homesOf(status)));
}

/** Drops the first homes of untied guests if there are more than a NodeMaintenance accepts. A state file has no limit. */
export function withHomesForObject(status: NodeMaintenanceStatus): NodeMaintenanceStatus {
  const homes = [...homesOf(status).values()];
  if (homes.length <= MAX_HOMES_IN_OBJECT) return status;
  const tiedLast = homes.sort(ascending((guest) => Number(isTied(guest))));
  return withHomes(status, toHomes(tiedLast.slice(-MAX_HOMES_IN_OBJECT)));
}

/** Returns the guests that migrate home. With `afterwards: Stay`, these are only the tied and the promised guests. */
export function dueGuests(spec: NodeMaintenanceSpec, homes: Homes): Homes {
  if (endsDrain(spec.action) || returnsAllGuests(spec)) return homes;
  return filterHomes(
    homes,
    (guest) => rebootsNodes(spec.action) && (isTied(guest) || guest.isPromised === true),
  );
}

/** Like `dueGuests`, for a stored maintenance. */
export function guestsDueToReturn({ spec, status = {} }: Pick<Maintenance, 'spec' | 'status'>): Homes {
  return dueGuests(spec, homesOf(status));
}

/** Returns the node of an action `Return` that has ended with guests away. A retry repeats that return. */
export function unfinishedReturn({
  spec,
  status = {},
}: Pick<Maintenance, 'spec' | 'status'>): MaintainedNode | undefined {
  return endsDrain(spec.action) && homesOf(status).size > 0 ? nodeIn(status, 'Done') : undefined;
}

/** A guest that is not on its home node. A guest that could not be read has only some of the facts. */
export interface AbsentGuest extends GuestHome {
  readonly name: string;
  readonly node: string | undefined;
  readonly isStopped: boolean;
}

/** Returns the guests that the cluster has on another node than their home, sorted by VMID. */
export function absentGuests(homes: Homes, cluster: Cluster): readonly AbsentGuest[] {
  return [...cluster.guests, ...cluster.unreadable]
    .flatMap((guest) => {
      const { vmid, name = 'guest', node } = guest;
      const entry = homes.get(vmid);
      const isStopped = 'status' in guest && guest.status === 'stopped';
      return entry === undefined || entry.home === node ? [] : [{ ...entry, name, node, isStopped }];
    })
    .sort(ascending(({ vmid }) => vmid));
}

/** Forgets the guests that are back. A user may then move such a guest, and it must stay there. */
export function withoutReturnedGuests(homes: Homes, { guests, unreadable }: Cluster): Homes {
  const places = indexBy([...guests, ...unreadable], ({ vmid }) => vmid);
  return filterHomes(homes, ({ vmid, home }) => places.get(vmid)?.node !== home);
}

/** Ends the promises of a turn. The next turn makes its own. */
export function withoutPromises(homes: Homes): Homes {
  return toHomes([...homes.values()].map(({ isPromised: _, ...guest }) => guest));
}

/** Whether the node's tied guests are away, so that they have to return if it is not rebooted in this window. */
export function hasAbsentTiedGuests(homes: Homes, node: string, cluster: Cluster): boolean {
  return absentGuests(homes, cluster).some((guest) => isTied(guest) && guest.home === node);
}
