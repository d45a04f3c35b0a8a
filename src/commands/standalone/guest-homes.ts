import { GROUP } from '../../api/resource.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { ascending } from '../../lib/collections.ts';
import { parseFields } from '../../lib/fields.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';

/** Knows the node on which each guest was before a maintenance in a file moved it. This module does no I/O. */

/** The annotation with each moved guest's home, by VMID, as JSON. `status.history` keeps only the newest moves. */
const GUEST_HOMES = `${GROUP}/guest-homes`;

/** A guest that is not on its home node. A guest that could not be read has only some of the facts. */
export interface AbsentGuest {
  readonly vmid: number;
  readonly name: string;
  readonly node: string | undefined;
  readonly home: string;
  readonly isStopped: boolean;
}

/** Returns each moved guest's home by its VMID. Later sources are better, and a tie beats them all. */
function homesOf({ metadata, status = {} }: StoredMaintenance): ReadonlyMap<number, string> {
  const { history = [], migrations = [], away = [], awayFrom, displaced = [] } = status;
  const newestFirst = [...migrations, ...history];
  const stored = Object.entries(parseFields(metadata.annotations?.[GUEST_HOMES] ?? ''));
  return new Map([
    ...newestFirst.flatMap((entry) => movedGuests(entry).map(({ vmid }) => [vmid, entry.source] as const)),
    ...(awayFrom === undefined ? [] : away.map((vmid) => [vmid, awayFrom] as const)),
    ...stored.map(([vmid, home]) => [Number(vmid), String(home)] as const),
    ...displaced.map(({ vmid, home }) => [vmid, home] as const),
  ]);
}

/** Returns the maintenance with the homes of all guests that `source` knows. */
export function withGuestHomes(maintenance: StoredMaintenance, source = maintenance): StoredMaintenance {
  const { metadata } = maintenance;
  const homes = homesOf(source);
  if (homes.size === 0) return maintenance;
  const annotations = { ...metadata.annotations, [GUEST_HOMES]: JSON.stringify(Object.fromEntries(homes)) };
  return { ...maintenance, metadata: { ...metadata, annotations } };
}

/** Returns the guests that the maintenance has moved and that the cluster has on another node now. */
export function absentGuests(maintenance: StoredMaintenance, cluster: Cluster): readonly AbsentGuest[] {
  const homes = homesOf(maintenance);
  return [...cluster.guests, ...cluster.unreadable]
    .flatMap((guest) => {
      const { vmid, name = 'guest', node } = guest;
      const home = homes.get(vmid);
      const isStopped = 'status' in guest && guest.status === 'stopped';
      return home === undefined || home === node ? [] : [{ vmid, name, node, home, isStopped }];
    })
    .sort(ascending(({ vmid }) => vmid));
}
