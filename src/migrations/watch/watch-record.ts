import type {
  HarmedGuest,
  Incident,
  PveClusterStatus,
  WatchedGuest,
} from '../../api/generated/pve-cluster.ts';
import { CLUSTER_LIMITS } from '../../api/generated/status-limits.ts';
import { unique } from '../../lib/collections.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import type { GuestHarm } from './harm-messages.ts';
import { type HarmState, harmStateOf, suspectedNode } from './watch-state.ts';

const LISTS = ['harmedGuests', 'possiblyHarmedGuests', 'watchedGuests', 'provenNodes', 'incidents'] as const;

/**
 * The lists of the guests that are watched after a migration or a reboot, and of those that were harmed. They
 * belong to the cluster, so that they outlive a policy or a maintenance (docs/development/decisions/guest-watch.md).
 * This file does no I/O, and all its times are on the Proxmox clock.
 */
export type WatchRecord = Pick<PveClusterStatus, (typeof LISTS)[number]>;

/** An entry of any list of guests. */
export type ListedGuest = WatchedGuest | HarmedGuest;

/** How long a guest has to run before it, and the node that has received it, count as healthy. */
export const PROOF_MS = 90_000;
/** How long a guest is watched. */
export const WATCH_MS = 600_000;

/** Returns only the lists of a status, without the empty ones. */
export function watchRecordOf(status: WatchRecord): WatchRecord {
  return Object.fromEntries(LISTS.flatMap((name) => (status[name]?.length ? [[name, status[name]]] : [])));
}

/** Returns the status with the record's lists in place of its own. */
export function withWatchRecord(status: PveClusterStatus, record: WatchRecord): PveClusterStatus {
  const otherFields = Object.entries(status).filter(([name]) => !LISTS.some((list) => list === name));
  return { ...Object.fromEntries(otherFields), ...watchRecordOf(record) };
}

/** Returns one record with the entries of several. */
export function combinedRecord(records: readonly WatchRecord[]): WatchRecord {
  return Object.fromEntries(
    LISTS.map((name) => [name, records.flatMap((record): readonly object[] => record[name] ?? [])]),
  );
}

/** Whether the entry is that of a harmed or possibly harmed guest, and not of a watched one. */
export function isHarmed(guest: ListedGuest): guest is HarmedGuest {
  return 'state' in guest;
}

const STOPS_ALL_WORK: Readonly<Record<HarmState, boolean>> = {
  Harmed: true,
  Retreating: true,
  LostTarget: true,
  RunsElsewhere: false,
  Accepted: false,
};

/** Returns the harmed guests that stop all work, oldest first. */
export function openHarm({ harmedGuests = [] }: WatchRecord): readonly HarmedGuest[] {
  return harmedGuests.filter((guest) => STOPS_ALL_WORK[harmStateOf(guest)]);
}

/** Returns the harmed guests that no user has accepted, oldest first. Some of them may run elsewhere. */
export function unacceptedHarm({ harmedGuests = [] }: WatchRecord): readonly HarmedGuest[] {
  return harmedGuests.filter((guest) => harmStateOf(guest) !== 'Accepted');
}

/** Returns the possibly harmed guests that have not been started again. */
export function guestsStillDown({ possiblyHarmedGuests = [] }: WatchRecord): readonly HarmedGuest[] {
  return possiblyHarmedGuests.filter(({ state }) => state !== 'Restarted');
}

/** Returns the harmed and possibly harmed guests that no user has accepted. */
export function unacceptedGuests(record: WatchRecord): readonly HarmedGuest[] {
  return [...unacceptedHarm(record), ...(record.possiblyHarmedGuests ?? [])];
}

/** Returns the watched guests that have not run for `PROOF_MS` yet. */
export function unprovenGuests({ watchedGuests = [] }: WatchRecord): readonly WatchedGuest[] {
  return watchedGuests.filter(({ proven }) => !proven);
}

export function listedGuests(record: WatchRecord): readonly ListedGuest[] {
  const { harmedGuests = [], possiblyHarmedGuests = [], watchedGuests = [] } = record;
  return [...harmedGuests, ...possiblyHarmedGuests, ...watchedGuests];
}

export function isGuestListed(record: WatchRecord, vmid: number): boolean {
  return listedGuests(record).some((each) => each.vmid === vmid);
}

/** Begins to watch guests, or begins anew. A guest whose harm is still open keeps that entry. */
export function withWatched(record: WatchRecord, guests: readonly WatchedGuest[]): WatchRecord {
  const harmedVmids = new Set(openHarm(record).map(({ vmid }) => vmid));
  const newEntries = guests
    .filter(({ vmid }) => !harmedVmids.has(vmid))
    .map((guest) => ({ ...guest, name: shorten(guest.name, CLUSTER_LIMITS['watchedGuests[].name']) }));
  const rest = withoutGuests(record, newEntries);
  // A full list loses its oldest entries, which have run for the longest time.
  const watchedGuests = [...(rest.watchedGuests ?? []), ...newEntries].slice(-CLUSTER_LIMITS.watchedGuests);
  return { ...rest, watchedGuests };
}

export function withoutGuests(
  record: WatchRecord,
  guests: readonly { readonly vmid: number }[],
): WatchRecord {
  const vmids = new Set(guests.map(({ vmid }) => vmid));
  const isKept = ({ vmid }: ListedGuest) => !vmids.has(vmid);
  const { harmedGuests = [], possiblyHarmedGuests = [], watchedGuests = [] } = record;
  return {
    ...record,
    harmedGuests: harmedGuests.filter(isKept),
    possiblyHarmedGuests: possiblyHarmedGuests.filter(isKept),
    watchedGuests: watchedGuests.filter(isKept),
  };
}

/** Replaces the entry of a harmed or possibly harmed guest. */
export function withChangedEntry(record: WatchRecord, entry: HarmedGuest): WatchRecord {
  const replaceIn = (list: readonly HarmedGuest[] = []) =>
    list.map((each) => (each.vmid === entry.vmid ? entry : each));
  return {
    ...record,
    harmedGuests: replaceIn(record.harmedGuests),
    possiblyHarmedGuests: replaceIn(record.possiblyHarmedGuests),
  };
}

/** Returns the entry with what is wrong with the guest now. */
export function withState({ locked: _, detail: __, ...guest }: HarmedGuest, harm: GuestHarm): HarmedGuest {
  const { state, locked, detail } = harm;
  return {
    ...guest,
    state,
    ...(locked && { locked }),
    ...(detail && { detail: shorten(detail, CLUSTER_LIMITS['harmedGuests[].detail']) }),
  };
}

/**
 * Accepts the harm that was listed until a time. Later harm stays open, because the user has not seen it. An
 * entry is kept only so that its node accepts no guests. A node that has stranded a container opens at once if that
 * container has left it, and no maintenance is stalled by harm. Otherwise its user may only want the work to go on,
 * without a repair, so the node stays closed for a day from now.
 */
export function withAcceptance(
  record: WatchRecord,
  cutoffTime: number,
  now: number,
  isMaintenanceStalled: boolean,
): WatchRecord {
  // A time in the future would accept harm before it happens.
  if (cutoffTime > now + MAX_NODE_CLOCK_SKEW_MS) return record;
  const openedRecord = withoutStranding(record, cutoffTime);
  const { harmedGuests: listedGuests = [] } = isMaintenanceStalled ? record : openedRecord;
  const isUnrepaired = ({ vmid, node }: Incident) =>
    isMaintenanceStalled || listedGuests.some((guest) => guest.vmid === vmid && guest.node === node);
  const unrepairedIncidents = (record.incidents ?? [])
    .filter((incident) => hasStrandedBy(incident, cutoffTime) && isUnrepaired(incident))
    .map(({ stranded: _, ...incident }) => ({ ...incident, acceptedTime: formatTime(now) }));
  const harmedGuests = listedGuests.flatMap((guest) => {
    if (harmStateOf(guest) === 'Accepted' || !isAcceptedBy(guest, cutoffTime)) return [guest];
    return suspectedNode(guest) === undefined ? [] : [{ ...guest, acceptedTime: formatTime(now) }];
  });
  const possiblyHarmedGuests = (record.possiblyHarmedGuests ?? []).filter(
    (each) => !isAcceptedBy(each, cutoffTime),
  );
  const incidents = [...(openedRecord.incidents ?? []), ...unrepairedIncidents];
  return { ...record, harmedGuests, possiblyHarmedGuests, incidents };
}

/** Returns the guests that an acceptance until this time concerns. A stranded container's incident may outlive its entry. */
export function vmidsToAccept(record: WatchRecord, cutoffTime: number): readonly number[] {
  const guests = unacceptedGuests(record).filter((guest) => isAcceptedBy(guest, cutoffTime));
  const incidents = (record.incidents ?? []).filter((incident) => hasStrandedBy(incident, cutoffTime));
  return unique([...guests, ...incidents].map(({ vmid }) => vmid));
}

/**
 * Opens the nodes that have stranded a container until a time. A container that is still down stays listed as harmed,
 * but without its retreat, so that its later start on another node does not close the target again.
 */
export function withoutStranding(record: WatchRecord, cutoffTime = Number.POSITIVE_INFINITY): WatchRecord {
  const harmedGuests = (record.harmedGuests ?? []).flatMap((guest) => {
    const { retreat, ...rest } = guest;
    if (retreat !== 'Forbidden' || !isAcceptedBy(guest, cutoffTime)) return [guest];
    return STOPS_ALL_WORK[harmStateOf(guest)] ? [rest] : [];
  });
  const incidents = (record.incidents ?? []).filter((incident) => !hasStrandedBy(incident, cutoffTime));
  return { ...record, harmedGuests, incidents };
}

function hasStrandedBy({ stranded, time }: Incident, cutoffTime: number): boolean {
  return stranded === true && Date.parse(time) <= cutoffTime;
}

export function isAcceptedBy({ harmTime }: HarmedGuest, cutoffTime: number): boolean {
  return Date.parse(harmTime) <= cutoffTime;
}

/** Whether an entry that no longer stops work has kept guests off its node for a day. */
export function hasExpired(guest: HarmedGuest, now: number): boolean {
  if (STOPS_ALL_WORK[harmStateOf(guest)]) return false;
  const since = guest.acceptedTime ?? (guest.startTime > guest.harmTime ? guest.startTime : guest.harmTime);
  return Math.abs(now - Date.parse(since)) > DAY_MS;
}
