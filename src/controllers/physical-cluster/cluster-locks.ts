import type { ObjectMeta } from '../../kubernetes/client/kubernetes-object.ts';
import type { Peer } from './peers.ts';

/**
 * Ensures that only one object acts on a physical cluster at a time. The holder is derived from the stored
 * objects. The in-memory state only covers the delay until the cache shows a new migration.
 */
export interface ClusterLocks {
  /**
   * Acquires the cluster for `own`, or returns the holder's key. The holder is the oldest peer with
   * migrations in flight, or else the oldest that could start one. Every peer gets the same result.
   */
  acquire(identity: string, own: Peer, others: readonly Peer[], now: number): string | undefined;
  /** Releases the cluster held by the peer with this key. */
  release(key: string): void;
}

export function createClusterLocks(): ClusterLocks {
  const held = new Map<string, string>();
  return {
    acquire(identity, own, others, now) {
      const byAge = [own, ...others].sort((one, other) => compareAge(one.metadata, other.metadata));
      const holder =
        byAge.find(
          ({ key, record }) =>
            held.get(key) === identity || record.migrations?.some((entry) => entry.identity === identity),
        ) ??
        // The caller has already checked that it could start migrations.
        byAge.find((peer) => peer === own || peer.couldStart(now));
      if (holder !== undefined && holder !== own) return holder.key;
      held.set(own.key, identity);
      return undefined;
    },
    release(key) {
      held.delete(key);
    },
  };
}

/** Sorts the oldest object first. The UID breaks ties, so that all peers see the same order. */
export function compareAge(left: ObjectMeta, right: ObjectMeta): number {
  const age = ({ creationTimestamp = '', uid }: ObjectMeta) => `${creationTimestamp} ${uid}`;
  return age(left) < age(right) ? -1 : 1;
}
