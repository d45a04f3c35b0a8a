import type { PveClusterStatus, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { objectKey, parseKey } from '../../kubernetes/client/kubernetes-object.ts';
import { persistStatusChange, statusEquals } from '../../kubernetes/runtime/status-writer.ts';
import { orAborted, withTimeout } from '../../lib/abort.ts';
import { messageOf } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import { runOwnerOf, withOwners } from '../../maintenance/status/owner-histories.ts';
import {
  type GuestWatch,
  type HistoryReader,
  type HistoryWriter,
  type Sightings,
  sightingIn,
} from '../../migrations/guest-watch.ts';
import {
  type HistoryRecord,
  historyRecordOf,
  isInRun,
  runOf,
  withEnded,
  withHistoryRecord,
  withRun,
} from '../../migrations/record/cluster-history.ts';
import { acceptHarmCommand, harmWait } from '../../migrations/watch/harm-messages.ts';
import {
  combinedRecord,
  openHarm,
  unprovenGuests,
  type WatchRecord,
  watchRecordOf,
  withWatched,
  withWatchRecord,
} from '../../migrations/watch/watch-record.ts';
import { withHarmInHistory } from '../../migrations/watch/watched-migrations.ts';
import type { ClusterIdentity } from '../../proxmox/access/identity.ts';
import { clusterKeyOf, FIELD_MANAGER, PVE_CLUSTERS, type StoredCluster } from '../../resources/kinds.ts';
import { fitStatus, type RecordServices } from '../../resources/status-record.ts';
import type { ClusterDirectory } from './cluster-directory.ts';
import { isSameCluster, type Peer } from './peers.ts';

/** Keeps each PveCluster's lists of watched and harmed guests in its status, and its history in the same writes. */
export type GuestWatches = ReturnType<typeof createGuestWatches>;

interface GuestWatchOptions extends RecordServices {
  readonly logger: Logger;
  readonly directory: ClusterDirectory;
  readonly cached: { get(key: string): StoredCluster | undefined; list(): readonly StoredCluster[] };
  /** Returns the policies and maintenances of all PveClusters. */
  owners(): readonly Peer[];
}

/** The part of a PveCluster's status that is written here. */
interface ClusterRecord {
  readonly lists: WatchRecord;
  readonly history: HistoryRecord;
}

/** A change of either part, or of both in one write. */
type RecordChange = { readonly [Part in keyof ClusterRecord]?: StatusUpdate<ClusterRecord[Part]> };

/** What this process knows about one PveCluster's watch. */
interface WatchScratch {
  readonly identity: string;
  readonly sightings: Sightings;
  /** The record as last written. The cache may not show that write yet. */
  written?: ClusterRecord;
  /** Settles when the last write has ended. Writes go one at a time. */
  writing: Promise<unknown>;
}

type ChangeHandler = (key: string, mattersToOwners: boolean) => void;

/** How long a migration waits for its run to be listed. A longer wait would outdate its preflight check. */
const LIST_RUN_TIMEOUT_MS = 5_000;

export function createGuestWatches(options: GuestWatchOptions) {
  const { cached, directory, owners, client, clock, random, logger, graceSignal } = options;
  const scratches = new Map<string, WatchScratch>();
  const handlers: ChangeHandler[] = [];

  function scratchOf(key: string, identity: string): WatchScratch {
    const knownScratch = scratches.get(key);
    if (knownScratch?.identity === identity) return knownScratch;
    const scratch = { identity, sightings: new Map(), writing: Promise.resolve() };
    scratches.set(key, scratch);
    return scratch;
  }

  function recordOf(key: string, identity: string): ClusterRecord {
    const scratch = scratches.get(key);
    return (scratch?.identity === identity && scratch.written) || recordIn(cached.get(key)?.status);
  }

  function withOwnersOf(key: string, history: HistoryRecord): HistoryRecord {
    return withOwners(
      history,
      owners().filter((owner) => clusterKeyOf(owner) === key),
    );
  }

  async function write(key: string, identity: string, change: RecordChange): Promise<void> {
    const oldRecord = recordOf(key, identity);
    const object = cached.get(key);
    const nextStatus = (status: PveClusterStatus = {}, { lists, history }: ClusterRecord) => {
      const statusWithLists = withWatchRecord(status, change.lists?.(lists) ?? lists);
      const fullHistory = withOwnersOf(key, history);
      const wholeStatus = withHistoryRecord(statusWithLists, change.history?.(fullHistory) ?? fullHistory);
      return fitStatus(PVE_CLUSTERS, withHarmInHistory(wholeStatus, wholeStatus.harmedGuests ?? []));
    };
    let status = nextStatus(object?.status, oldRecord);
    const isStored = (record: ClusterRecord) => statusEquals(record, recordIn(object?.status));
    if (isStored(oldRecord) && isStored(recordIn(status))) return;
    if (object) {
      await persistStatusChange({
        client,
        clock,
        random,
        logger,
        object,
        kind: PVE_CLUSTERS,
        fieldManager: FIELD_MANAGER,
        signal: graceSignal,
        change(currentObject) {
          const { lists, history } = recordIn(currentObject.status);
          // A part is empty if a user has removed the status, or has created the object again.
          status = nextStatus(currentObject.status, {
            lists: statusEquals(lists, {}) ? oldRecord.lists : lists,
            history: statusEquals(history, {}) ? oldRecord.history : history,
          });
          return status;
        },
      });
    }
    const newRecord = recordIn(status);
    scratchOf(key, identity).written = newRecord;
    if (statusEquals(newRecord.lists, oldRecord.lists) && statusEquals(status.runs, oldRecord.history.runs))
      return;
    for (const handler of handlers) handler(key, mattersToOwners(oldRecord.lists, newRecord.lists));
  }

  function store(key: string, identity: string, change: RecordChange): Promise<void> {
    const scratch = scratchOf(key, identity);
    const result = scratch.writing.then(() => write(key, identity, change));
    scratch.writing = result.catch(() => undefined);
    return result;
  }

  function historyWriter(key: string, identity: string, owner: Peer): HistoryWriter {
    const runOwner = runOwnerOf(owner);
    const fullHistory = () => withOwnersOf(key, recordOf(key, identity).history);
    return {
      async listRun(moves, proxmoxTime) {
        if (isInRun(fullHistory(), runOwner, moves[0])) return;
        const writing = store(key, identity, {
          history: (history) => withRun(history, runOwner, moves, proxmoxTime),
        });
        const limit = { clock, milliseconds: LIST_RUN_TIMEOUT_MS };
        await withTimeout(limit, graceSignal, (signal) => orAborted(writing, signal)).catch(
          (error: unknown) => {
            graceSignal.throwIfAborted();
            logger.warn({ object: key, error: messageOf(error) }, 'Could not list a run in the PveCluster');
          },
        );
      },
      async addEnded(entry, watched) {
        const add = (history: HistoryRecord) => withEnded(history, runOwner, entry);
        // A drain of many stopped guests would take a write for each. The run's next write copies their entries instead.
        const goesOn = runOf(add(fullHistory()), runOwner) !== undefined;
        if (owner.kind === 'NodeMaintenance' && watched.length === 0 && goesOn) return;
        await store(key, identity, { lists: (lists) => withWatched(lists, watched), history: add });
      },
    };
  }

  function historyReader(key: string, identity: string): HistoryReader {
    const record = () => recordOf(key, identity).history;
    const exists = (uid: string) =>
      owners().some(({ metadata }) => metadata.uid === uid && metadata.deletionTimestamp === undefined);
    return {
      abandonedRuns: () => (record().runs ?? []).filter(({ ownerUid }) => !exists(ownerUid)),
      endTimes: () => (record().history ?? []).map(({ endTime }) => Date.parse(endTime) || 0),
    };
  }

  /** Returns the keys of the PveClusters that point to the same physical cluster as `key`, including that key. */
  function twinsOf(key: string, physical: ClusterIdentity): readonly string[] {
    const isTwin = (object: StoredCluster) => {
      const state = directory.get(objectKey(object));
      const other =
        state?.kind === 'Ready' ? state : (state?.reachable ?? { identity: object.status?.identity });
      return isSameCluster({ ...physical, ...parseKey(key) }, { ...other, ...object.metadata }, state);
    };
    const others = cached
      .list()
      .filter((object) => hasLists(object) && objectKey(object) !== key && isTwin(object));
    return [key, ...others.map(objectKey)];
  }

  function hasLists({ status = {}, metadata }: StoredCluster): boolean {
    return !statusEquals(scratches.get(objectKey({ metadata }))?.written?.lists ?? watchRecordOf(status), {});
  }

  return {
    recordOf,
    store,
    sightingsOf: (key: string, identity: string) => scratchOf(key, identity).sightings,
    forget: (key: string) => void scratches.delete(key),
    /** Calls `handler` with a PveCluster's key after its lists or its runs have changed. */
    onChange: (handler: ChangeHandler) => void handlers.push(handler),

    /** Returns the watch for a policy or a maintenance. */
    of(owner: Peer, physical: ClusterIdentity): GuestWatch {
      const key = clusterKeyOf(owner);
      const { identity } = physical;
      const keys = twinsOf(key, physical);
      return {
        lists: () => combinedRecord(keys.map((each) => recordOf(each, identity).lists)),
        store: (change) => store(key, identity, { lists: change }),
        history: { ...historyWriter(key, identity, owner), ...historyReader(key, identity) },
        sightingOf: (guest) =>
          keys.flatMap((each) => sightingIn(scratches.get(each)?.sightings ?? new Map(), guest) ?? []).at(0),
        harmWait(select = openHarm) {
          for (const each of keys) {
            const guests = select(recordOf(each, identity).lists);
            if (guests.length > 0) return harmWait(guests, acceptHarmCommand(parseKey(each), guests));
          }
          return undefined;
        },
      };
    },
  };
}

/** Whether the harmed guests have changed, or a wait for a guest has ended. */
function mattersToOwners(oldLists: WatchRecord, newLists: WatchRecord): boolean {
  const harmLists = ({ watchedGuests: _, provenNodes: __, ...lists }: WatchRecord) => lists;
  const isAwaited = (guest: WatchedGuest) => unprovenGuests(newLists).some(({ vmid }) => vmid === guest.vmid);
  return (
    !statusEquals(harmLists(newLists), harmLists(oldLists)) || !unprovenGuests(oldLists).every(isAwaited)
  );
}

function recordIn(status: PveClusterStatus = {}): ClusterRecord {
  return { lists: watchRecordOf(status), history: historyRecordOf(status) };
}
