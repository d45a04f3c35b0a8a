import type { WatchedGuest } from '../../api/generated/pve-cluster.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { objectKey, parseKey } from '../../kubernetes/client/kubernetes-object.ts';
import { persistStatusChange, statusEquals } from '../../kubernetes/runtime/status-writer.ts';
import type { Logger } from '../../lib/logger.ts';
import { type GuestWatch, type Sightings, sightingIn } from '../../migrations/guest-watch.ts';
import { acceptHarmCommand, harmWait } from '../../migrations/record/harm-messages.ts';
import {
  combinedRecord,
  openHarm,
  unprovenGuests,
  type WatchRecord,
  watchRecordOf,
  withWatchRecord,
} from '../../migrations/record/watch-record.ts';
import type { ClusterIdentity } from '../../proxmox/access/identity.ts';
import { FIELD_MANAGER, PVE_CLUSTERS, type StoredCluster } from '../../resources/kinds.ts';
import type { RecordServices } from '../../resources/status-record.ts';
import type { ClusterDirectory } from './cluster-directory.ts';
import { isSameCluster } from './peers.ts';

/** Keeps each PveCluster's lists of watched and harmed guests in its status. */
export type GuestWatches = ReturnType<typeof createGuestWatches>;

interface GuestWatchOptions extends RecordServices {
  readonly logger: Logger;
  readonly directory: ClusterDirectory;
  readonly cached: { get(key: string): StoredCluster | undefined; list(): readonly StoredCluster[] };
}

/** What this process knows about one PveCluster's watch. */
interface WatchScratch {
  readonly identity: string;
  readonly sightings: Sightings;
  /** The lists as last written. The cache may not show that write yet. */
  written?: WatchRecord;
  /** Settles when the last write has ended. Writes go one at a time. */
  writing: Promise<unknown>;
}

/** @param mattersToOwners Whether the harmed guests have changed, or a wait for a guest has ended. */
type ChangeHandler = (key: string, mattersToOwners: boolean) => void;

export function createGuestWatches(options: GuestWatchOptions) {
  const { cached, directory, client, clock, random, logger, graceSignal } = options;
  const scratches = new Map<string, WatchScratch>();
  const handlers: ChangeHandler[] = [];

  function scratchOf(key: string, identity: string): WatchScratch {
    const known = scratches.get(key);
    if (known?.identity === identity) return known;
    const scratch = { identity, sightings: new Map(), writing: Promise.resolve() };
    scratches.set(key, scratch);
    return scratch;
  }

  function listsOf(key: string, identity: string): WatchRecord {
    const scratch = scratches.get(key);
    return (scratch?.identity === identity && scratch.written) || storedLists(cached.get(key), identity);
  }

  async function write(key: string, identity: string, change: StatusUpdate<WatchRecord>): Promise<void> {
    const before = listsOf(key, identity);
    const object = cached.get(key);
    let written = watchRecordOf(change(before));
    if (statusEquals(written, before) && statusEquals(before, storedLists(object, identity))) return;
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
        change(current) {
          const stored = storedLists(current, identity);
          // No list is left if a user has removed the status, or has created the object again.
          written = watchRecordOf(change(statusEquals(stored, {}) ? before : stored));
          return withWatchRecord(current.status ?? {}, written);
        },
      });
    }
    scratchOf(key, identity).written = written;
    if (statusEquals(written, before)) return;
    const isAwaited = (guest: WatchedGuest) =>
      unprovenGuests(written).some(({ vmid }) => vmid === guest.vmid);
    const mattersToOwners =
      !statusEquals(harmOf(written), harmOf(before)) || !unprovenGuests(before).every(isAwaited);
    for (const handler of handlers) handler(key, mattersToOwners);
  }

  function store(key: string, identity: string, change: StatusUpdate<WatchRecord>): Promise<void> {
    const scratch = scratchOf(key, identity);
    const result = scratch.writing.then(() => write(key, identity, change));
    scratch.writing = result.catch(() => undefined);
    return result;
  }

  /** Returns the keys of the PveClusters that point to the same physical cluster as `key`, including that key. */
  function twinsOf(key: string, physical: ClusterIdentity): readonly string[] {
    const isTwin = (object: StoredCluster) => {
      const state = directory.get(objectKey(object));
      const other =
        state?.kind === 'Ready' ? state : (state?.reachable ?? { identity: object.status?.identity });
      return isSameCluster({ ...physical, ...parseKey(key) }, { ...other, ...object.metadata });
    };
    const others = cached
      .list()
      .filter((object) => hasLists(object) && objectKey(object) !== key && isTwin(object));
    return [key, ...others.map(objectKey)];
  }

  function hasLists({ status = {}, metadata }: StoredCluster): boolean {
    return !statusEquals(watchRecordOf(scratches.get(objectKey({ metadata }))?.written ?? status), {});
  }

  return {
    listsOf,
    store,
    sightingsOf: (key: string, identity: string) => scratchOf(key, identity).sightings,
    forget: (key: string) => void scratches.delete(key),
    /** Calls `handler` with a PveCluster's key after its lists have changed. */
    onChange: (handler: ChangeHandler) => void handlers.push(handler),

    /** Returns the watch for a policy or a maintenance that refers to the PveCluster `key`. */
    of(key: string, physical: ClusterIdentity): GuestWatch {
      const { identity } = physical;
      const keys = twinsOf(key, physical);
      return {
        lists: () => combinedRecord(keys.map((each) => listsOf(each, identity))),
        store: (change) => store(key, identity, change),
        sightingOf: (guest) =>
          keys.flatMap((each) => sightingIn(scratches.get(each)?.sightings ?? new Map(), guest) ?? []).at(0),
        harmWait() {
          for (const each of keys) {
            const guests = openHarm(listsOf(each, identity));
            if (guests.length > 0) return harmWait(guests, acceptHarmCommand(parseKey(each), guests));
          }
          return undefined;
        },
      };
    },
  };
}

function harmOf({ watchedGuests: _, provenNodes: __, ...harm }: WatchRecord): WatchRecord {
  return harm;
}

/** The lists of a PveCluster that has pointed to another physical cluster are about other guests. */
function storedLists(object: StoredCluster | undefined, identity: string): WatchRecord {
  const { status = {} } = object ?? {};
  return (status.identity ?? identity) === identity ? watchRecordOf(status) : {};
}
