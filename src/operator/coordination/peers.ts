import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { OtherMigrations } from '../../migrations/migration-context.ts';
import { outlivingEntries } from '../../migrations/record/displaced.ts';
import type { MigrationRecord } from '../../migrations/record/migration-record.ts';
import { type ClusterIdentity, isIdentityOf } from '../../proxmox/access/identity.ts';
import { clusterKeyOf, type StoredMaintenance, type StoredPolicy } from '../../resources/kinds.ts';
import type { ClusterDirectory, ClusterState } from './cluster-directory.ts';
import type { ClusterSource } from './find-cluster.ts';

/** The policies and maintenances on one Proxmox cluster are peers. Only one at a time migrates guests. */
export type Peer = StoredPolicy | StoredMaintenance;

/** Returns the key of a peer in locks, in-memory state and messages, such as `BalancePolicy 'lab/lab'`. */
export function peerKey(peer: Peer): string {
  return peerKeyOf(peer.kind, objectKey(peer));
}

/** Like `peerKey`, for an object that may be gone. */
export function peerKeyOf(kind: Peer['kind'], key: string): string {
  return `${kind} '${key}'`;
}

/** The other policies and maintenances on a physical cluster, from the cache. */
export interface Peers {
  readonly policies: readonly StoredPolicy[];
  readonly maintenances: readonly StoredMaintenance[];
  readonly all: readonly Peer[];
  /** The maintenances whose holds count. That includes those under another identity, which may be this cluster's former one. */
  readonly holders: readonly StoredMaintenance[];
  /**
   * The peers' in-flight migrations on this cluster. They are selected by the cluster identity stored with
   * each migration. The peer's PveCluster is not used for this, because it may not have been probed yet, or
   * may now point to another cluster.
   */
  readonly entries: readonly MigrationEntry[];
}

/** A physical cluster, as an object in a namespace sees it. */
interface ClusterInNamespace {
  readonly namespace: string;
  readonly identity?: string | undefined;
  readonly identityProven?: boolean | undefined;
}

/**
 * Whether two objects work on the same Proxmox cluster. An endpoint can claim to be any cluster. An object in
 * another namespace therefore counts only if both PveClusters have `IdentityProven`.
 *
 * @param otherState The last probe of the other object's PveCluster.
 */
export function isSameCluster(
  own: ClusterInNamespace & ClusterIdentity,
  other: ClusterInNamespace,
  otherState: ClusterState | undefined,
): boolean {
  const { identity, namespace } = own;
  if (other.namespace === namespace)
    return isIdentityOf(other.identity, mayHaveChangedTo(identity, otherState) ? own : { identity });
  return other.identity === own.identity && own.identityProven && other.identityProven === true;
}

/**
 * Whether a PveCluster's cluster may have changed to this identity too, so that the former identities apply to its
 * records. They do not apply to the original of a restored copy, which still has the copy's former identity.
 */
function mayHaveChangedTo(identity: string, state: ClusterState | undefined): boolean {
  if (state?.kind !== 'NotReady') return state === undefined || state.identity === identity;
  return (
    state.reachable?.identity === identity ||
    ['ClusterChanged', 'CertificateUntrusted'].includes(state.reason)
  );
}

/** Returns a peer's in-flight migrations on a cluster. */
export function migrationsOnCluster(
  peer: Peer,
  cluster: ClusterInNamespace & ClusterIdentity,
  directory: ClusterDirectory,
): readonly MigrationEntry[] {
  const { namespace } = peer.metadata;
  return (peer.status?.migrations ?? []).filter((entry) =>
    isSameCluster(cluster, { ...entry, namespace }, directory.get(clusterKeyOf(peer))),
  );
}

/** Returns the other policies and maintenances on the same Proxmox cluster as `own`. */
export function peersOf(own: Peer, physical: ClusterIdentity, source: ClusterSource): Peers {
  const home = { ...physical, namespace: own.metadata.namespace };
  const entriesOf = (object: Peer) => migrationsOnCluster(object, home, source.directory);
  const isNeighbour = (object: Peer) => {
    const state = source.directory.get(clusterKeyOf(object));
    const { namespace } = object.metadata;
    const isOnCluster =
      (state?.kind === 'Ready' && isSameCluster(home, { ...state, namespace }, state)) ||
      entriesOf(object).length > 0;
    // This test runs for every object several times per reconcile, so it builds keys last.
    return isOnCluster && peerKey(object) !== peerKey(own);
  };
  // The homes and the history in a status about the PveCluster's former cluster say nothing about this one.
  const isCurrent = (object: Peer) => {
    const state = source.directory.get(clusterKeyOf(object));
    const isAdopted =
      state?.kind === 'Ready' && isIdentityOf(object.status?.identity ?? state.identity, state);
    return isAdopted || entriesOf(object).length > 0;
  };
  const policies = source.policies().filter(isNeighbour).filter(isCurrent);
  const holders = source.maintenances().filter(isNeighbour);
  const maintenances = holders.filter(isCurrent);
  const all = [...policies, ...maintenances];
  return { policies, maintenances, all, holders, entries: all.flatMap(entriesOf) };
}

/**
 * Combines the migration records of all peers.
 *
 * @param lastEnd Returns when a peer's last migration ended, from in-memory state. The peer's
 *   `status.history` is not enough, because it may be disabled or out of date.
 */
export function migrationsOf(
  { all, entries, policies, maintenances }: Peers,
  lastEnd: (key: string) => number | undefined,
): OtherMigrations {
  const records = all.map(({ status = {} }): MigrationRecord => status);
  const maintenanceUids = maintenances.map(({ metadata }) => metadata.uid);
  return {
    entries,
    maintenanceUids,
    displaced: [
      ...maintenances.flatMap(({ metadata: { uid: maintenanceUid }, status }) =>
        (status?.displaced ?? []).map(({ vmid, home, ties }) => ({ vmid, home, ties, maintenanceUid })),
      ),
      ...policies.flatMap(({ status = {} }) => outlivingEntries(status, maintenanceUids)),
    ],
    failingTargets: records.flatMap(({ failingTargets = [] }) => failingTargets),
    cooldowns: records.flatMap(({ cooldowns = [] }) => cooldowns),
    departures: records.flatMap(({ departures = [] }) => departures),
    hardToMigrate: records.flatMap(({ hardToMigrate = [] }) => hardToMigrate),
    history: records.flatMap(({ history = [] }) => history),
    endTimes: [
      ...records.flatMap(({ history = [] }) => history.map(({ endTime }) => Date.parse(endTime) || 0)),
      ...all.flatMap((peer) => lastEnd(peerKey(peer)) ?? []),
    ],
  };
}
