import { CLUSTER_LIMITS } from '../../api/generated/status-limits.ts';
import type { StatusStore } from '../../api/status-store.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { type WatchContext, watchGuests } from '../../migrations/watch/watch-guests.ts';
import {
  combinedRecord,
  isGuestListed,
  unacceptedGuests,
  type WatchRecord,
} from '../../migrations/watch/watch-record.ts';
import { clusterKeyOf, type StoredCluster } from '../../resources/kinds.ts';
import type { ReachableCluster } from './cluster-directory.ts';
import type { ClusterSource } from './find-cluster.ts';
import type { GuestWatches } from './guest-watches.ts';
import { formatHarmCopy, type HarmCopy, lostHarm, parseHarmCopy, selectHarm } from './harm-copy.ts';

/**
 * Lists harmed guests again in a PveCluster that was deleted and created again. This process remembers them, and
 * each policy and maintenance stores a copy for later processes
 * (docs/development/decisions/guest-watch.md#copies-of-harm).
 */
export type HarmKeeper = ReturnType<typeof createHarmKeeper>;

type KeeperContext = Pick<WatchContext, 'leadership' | 'clock' | 'logger' | 'signal' | 'graceSignal'> &
  Pick<ReachableCluster, 'identity' | 'formerIdentities' | 'proxmox'>;

export function createHarmKeeper(
  watches: GuestWatches,
  { cluster: cachedCluster, policies, maintenances }: Omit<ClusterSource, 'directory'>,
) {
  /** The harm of the deleted PveClusters, by their keys. */
  const remembered = new Map<string, HarmCopy>();

  async function restore(
    context: KeeperContext,
    cluster: StoredCluster,
    copy: HarmCopy | undefined,
  ): Promise<void> {
    const { identity } = context;
    const key = objectKey(cluster);
    const lost = missingFrom(watches.recordOf(key, identity).lists, lostHarm(copy, cluster, context));
    if (unacceptedGuests(lost).length === 0) return;
    const harm = await afterOneLook(context, lost);
    await watches.store(key, identity, {
      lists: (record) => withOlderHarm(record, missingFrom(record, harm)),
    });
  }

  /** Restores the harm that this process remembers. */
  async function restoreRemembered(context: KeeperContext, cluster: StoredCluster): Promise<void> {
    const key = objectKey(cluster);
    const copy = remembered.get(key);
    // The object is the deleted one, if it has gone during the caller's reconcile.
    if (copy?.clusterUid === cluster.metadata.uid) return;
    await restore(context, cluster, copy);
    if (remembered.get(key) === copy) remembered.delete(key);
  }

  return {
    restoreRemembered,

    /** Returns the physical cluster that the copies of a PveCluster's harm are about, if there are any. */
    identityOfCopies(key: string): string | undefined {
      const owners = [...policies(), ...maintenances()].filter((owner) => clusterKeyOf(owner) === key);
      const copies = [remembered.get(key), ...owners.map(({ status }) => parseHarmCopy(status?.harmCopy))];
      return copies.find((copy) => copy !== undefined)?.identity;
    },

    rememberDeleted(cluster: StoredCluster): void {
      const { status = {}, metadata } = cluster;
      const { identity } = status;
      if (identity === undefined || unacceptedGuests(status).length === 0) return;
      remembered.set(objectKey(cluster), { clusterUid: metadata.uid, identity, lists: selectHarm(status) });
    },

    /** Restores lost harm before a policy or a maintenance starts anything, and then brings its copy up to date. */
    async keep<S extends { readonly harmCopy?: string }>(
      context: KeeperContext,
      key: string,
      record: StatusStore<S>,
      limits: { readonly harmCopy: number },
    ): Promise<void> {
      const { identity } = context;
      const cluster = cachedCluster(key);
      if (!cluster) return;
      await restoreRemembered(context, cluster);
      const { harmCopy: storedText } = record.status;
      const storedCopy = parseHarmCopy(storedText);
      if (storedText !== undefined && !storedCopy)
        context.logger.warn(
          { harmCopy: storedText },
          'Replacing a copy of the harmed guests that cannot be read',
        );
      await restore(context, cluster, storedCopy);
      const clusterUid = cluster.metadata.uid;
      // The lists are empty if the PveCluster has been deleted during the look.
      if (cachedCluster(key)?.metadata.uid !== clusterUid) return;
      const lists = watches.recordOf(key, identity).lists;
      const harmCopy = formatHarmCopy({ clusterUid, identity, lists }, limits.harmCopy);
      if (harmCopy !== record.status.harmCopy) await record.store((status) => ({ ...status, harmCopy }));
    },
  };
}

function missingFrom(record: WatchRecord, harm: WatchRecord): WatchRecord {
  return selectHarm(harm, ({ vmid }) => !isGuestListed(record, vmid));
}

function withOlderHarm(record: WatchRecord, harm: WatchRecord): WatchRecord {
  const { harmedGuests = [], possiblyHarmedGuests = [], incidents = [] } = combinedRecord([harm, record]);
  return {
    ...record,
    harmedGuests: harmedGuests.slice(-CLUSTER_LIMITS.harmedGuests),
    possiblyHarmedGuests: possiblyHarmedGuests.slice(-CLUSTER_LIMITS.possiblyHarmedGuests),
    incidents: incidents.slice(-CLUSTER_LIMITS.incidents),
  };
}

/** Looks at the guests once, so that a guest that was repaired meanwhile raises no alert. An unreadable guest stays. */
async function afterOneLook(context: KeeperContext, harm: WatchRecord): Promise<WatchRecord> {
  let record = harm;
  const ignore = () => undefined;
  await watchGuests({
    ...context,
    lists: () => record,
    async store(change) {
      record = change(record);
    },
    sightings: new Map(),
    isMigrating: () => false,
    isMaintaining: () => false,
    isFromBalancing: () => false,
    mayStartContainers: false,
    announce: { harmed: ignore, possiblyHarmed: ignore, recovered: ignore, restarted: ignore },
  });
  return record;
}
