import type { ObjectMeta } from '../kubernetes/client/kubernetes-object.ts';
import type { Peer } from './peers.ts';

/**
 * Ensures that only one BalancePolicy or NodeMaintenance acts on a Proxmox cluster at a time. The objects
 * that share a cluster are called peers. The lock holder is derived from the peers' specs and statuses. The
 * in-memory state only bridges the delay until the watch cache shows a new migration.
 */
export interface ClusterLocks {
  /**
   * Acquires the lock for `own`. If another peer holds the lock, returns that peer's key instead. The holder
   * is the oldest peer with migrations in flight. If there is none, the holder is the oldest peer that could
   * start a migration. All peers therefore agree on the holder.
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
        // Skip `couldStart` for `own`, because the caller has already checked it.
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
