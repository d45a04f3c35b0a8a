import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import type { HarmedGuest, ListedRun, WatchedGuest } from '../api/generated/pve-cluster.ts';
import type { StatusUpdate } from '../api/status-store.ts';
import type { Wait } from '../api/wait.ts';
import type { GuestMove } from './record/companions.ts';
import type { WatchRecord } from './watch/watch-record.ts';

/** How the owner of a plan uses the watch of its physical cluster. */
export interface GuestWatch {
  /** Returns the lists of the whole physical cluster. */
  lists(): WatchRecord;
  /** Changes the lists that the owner adds to. Retries until the change is written. */
  store(change: StatusUpdate<WatchRecord>): Promise<void>;
  /** Returns what the last look at a watched guest has shown. Undefined if this process has not looked yet. */
  sightingOf(guest: WatchedGuest): Sighting | undefined;
  /** Returns the wait for the selected guests, or undefined if there are none. By default, they are those that stop all work. */
  harmWait(select?: (lists: WatchRecord) => readonly HarmedGuest[]): Wait | undefined;
  /** The history that a PveCluster keeps beside its lists. A command's state file has none. */
  readonly history?: HistoryWriter & HistoryReader;
}

/** How the owner of a plan adds to the history of its PveCluster. */
export interface HistoryWriter {
  /** Lists the owner's run, unless the first of these moves is listed already. A failed write stops nothing. */
  listRun(moves: readonly GuestMove[], proxmoxTime: number): Promise<void>;
  /** Adds a migration, and begins to watch its guests in the same write. Retries until that is written. */
  addEnded(entry: HistoryEntry, watchedGuests: readonly WatchedGuest[]): Promise<void>;
}

/** What the history of its PveCluster tells the owner of a plan about objects that no longer exist. */
export interface HistoryReader {
  /** Returns the runs whose policy or maintenance was deleted, and which may still have a migration in flight. */
  abandonedRuns(): readonly ListedRun[];
  /** Returns when the recorded migrations ended, in Proxmox time. */
  endTimes(): readonly number[];
}

/** What a process remembers between two looks at a guest. Losing it only costs another look. */
export interface Sighting {
  /** The entry's `startTime`. A sighting of an earlier watch of the same guest does not count. */
  readonly startTime: string;
  /** The monotonic time of the next look. */
  readonly nextLookAt: number;
  /** The VM's last heartbeat, in Proxmox time. */
  readonly heartbeatTime: number | undefined;
  /** When the guest's process started, in Proxmox time. Undefined unless the guest was well. */
  readonly wellProcessStart: number | undefined;
  /** Since when the guest has looked harmed, in Proxmox time. */
  readonly suspectSince: number | undefined;
  /** Since when a harmed guest has been stopped by a user, in Proxmox time. */
  readonly stoppedSince?: number | undefined;
  /** Whether the target of the guest's failed migration seems to be down. */
  readonly doubtsTarget?: boolean | undefined;
}

/** The sightings of one list of guests, by VMID. */
export type Sightings = Map<number, Sighting>;

export function sightingIn(
  sightings: Sightings,
  { vmid, startTime }: Pick<WatchedGuest, 'vmid' | 'startTime'>,
): Sighting | undefined {
  const sighting = sightings.get(vmid);
  return sighting?.startTime === startTime ? sighting : undefined;
}
