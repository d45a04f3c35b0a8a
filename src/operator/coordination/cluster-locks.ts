import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { isSuspended } from '../../api/suspension.ts';
import type { ObjectMeta } from '../../kubernetes/client/kubernetes-object.ts';
import { windowState } from '../../policy/windows.ts';
import { isIdentityOf, type KnownCluster } from '../../proxmox/access/identity.ts';
import type { StoredPolicy } from '../../resources/kinds.ts';
import { type Peer, peerKey } from './peers.ts';

/**
 * Ensures that only one BalancePolicy or NodeMaintenance acts on a Proxmox cluster at a time. The lock holder
 * is derived from the peers' specs and statuses. The in-memory state only bridges the delay until the watch
 * cache shows a new migration.
 */
export type ClusterLocks = ReturnType<typeof createClusterLocks>;

export function createClusterLocks() {
  const held = new Map<string, string>();

  /**
   * Returns the peer that keeps `own` from the lock. The holder is the oldest peer with migrations in flight. If
   * there is none, a maintenance gets the lock at once, and a policy only if no older policy could start a
   * migration. All peers therefore agree on the holder.
   */
  function findHolder(cluster: KnownCluster, own: Peer, others: readonly Peer[], now: number) {
    const byAge = [own, ...others].sort((one, other) => compareAge(one.metadata, other.metadata));
    const isMigrating = (peer: Peer) =>
      isIdentityOf(held.get(peerKey(peer)), cluster) ||
      peer.status?.migrations?.some((entry) => isIdentityOf(entry.identity, cluster));
    const isRival = (peer: Peer) =>
      own.kind === 'BalancePolicy' && peer.kind === 'BalancePolicy' && couldStart(peer, now);
    // Skip `couldStart` for `own`, because the caller has already checked it.
    const next = byAge.find((peer) => peer === own || isRival(peer)) ?? own;
    const holder = byAge.find(isMigrating) ?? next;
    return holder === own ? undefined : { by: peerKey(holder), hasPrecedence: holder === next };
  }

  return {
    findHolder,
    /** Acquires the lock for `own`. If another peer holds the lock, returns that peer instead. */
    acquire(cluster: KnownCluster, own: Peer, others: readonly Peer[], now: number) {
      const holder = findHolder(cluster, own, others, now);
      if (holder === undefined) held.set(peerKey(own), cluster.identity);
      return holder;
    },
    /** Releases the cluster held by the peer with this key. */
    release(key: string): void {
      held.delete(key);
    },
  };
}

/**
 * The `status.activity` values of a policy that waits for a user or a timer. Such a policy must not block
 * other policies.
 */
const WAITING_ACTIVITIES: readonly BalancePolicyStatus['activity'][] = [
  'Stalled',
  'AwaitingApproval',
  'Stabilizing',
  'Watching',
  'MigrationsFailing',
  'CooldownsFull',
];

/** Whether the policy could start migrations if it held the lock. */
function couldStart(policy: StoredPolicy, now: number): boolean {
  const { spec, status } = policy;
  return spec.mode !== 'DryRun' && !WAITING_ACTIVITIES.includes(status?.activity) && mayWork(policy, now);
}

/** Whether a policy or a maintenance is neither suspended, deleted nor outside its windows. */
export function mayWork(peer: Peer, now: number): boolean {
  if (isSuspended(peer) || peer.metadata.deletionTimestamp !== undefined) return false;
  try {
    return windowState(peer.spec.windows, now).kind === 'Open';
  } catch {
    // An object with an invalid schedule cannot start migrations. Its own reconcile reports the error.
    return false;
  }
}

/** Sorts the oldest object first. The UID breaks ties, so that all peers see the same order. */
export function compareAge(left: ObjectMeta, right: ObjectMeta): number {
  const age = ({ creationTimestamp = '', uid }: ObjectMeta) => `${creationTimestamp} ${uid}`;
  return age(left) < age(right) ? -1 : 1;
}
