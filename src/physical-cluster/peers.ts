import type { BalancePolicyStatus, MigrationEntry } from '../api/generated/balance-policy.ts';
import { isSuspended } from '../api/suspension.ts';
import { type ObjectMeta, objectKey } from '../kubernetes/client/kubernetes-object.ts';
import type { OtherMigrations } from '../migrations/migration-context.ts';
import { outlivingEntries } from '../migrations/record/displaced.ts';
import type { MigrationRecord } from '../migrations/record/migration-record.ts';
import { windowState } from '../policy/windows.ts';
import type { ClusterIdentity } from '../proxmox/access/identity.ts';
import { clusterKeyOf } from '../resources/cluster-key.ts';
import type { StoredMaintenance, StoredPolicy } from '../resources/kinds.ts';
import type { ClusterSource } from './find-cluster.ts';

/**
 * A BalancePolicy or a NodeMaintenance, as seen by the other such objects on the same Proxmox cluster. Peers
 * share a lock, so that only one of them migrates guests at a time.
 */
export interface Peer {
  /** The kind and object key, such as `BalancePolicy 'lab/lab'`. */
  readonly key: string;
  readonly metadata: ObjectMeta;
  /** The key of the peer's PveCluster. */
  readonly clusterKey: string;
  readonly record: MigrationRecord;
  /** Whether the peer could start migrations if it held the lock. */
  couldStart(now: number): boolean;
}

export function policyPeer(policy: StoredPolicy): Peer {
  return { ...peerOf('BalancePolicy', policy), couldStart: (now) => couldStart(policy, now) };
}

/**
 * Returns the peer for a maintenance. A maintenance blocks other peers only after it has acquired the lock.
 */
export function maintenancePeer(maintenance: StoredMaintenance): Peer {
  return { ...peerOf('NodeMaintenance', maintenance), couldStart: () => false };
}

/** Builds `Peer.key` from a kind and a `namespace/name` key. */
export function peerKeyOf(kind: 'BalancePolicy' | 'NodeMaintenance', key: string): string {
  return `${kind} '${key}'`;
}

function peerOf(
  kind: 'BalancePolicy' | 'NodeMaintenance',
  object: StoredPolicy | StoredMaintenance,
): Omit<Peer, 'couldStart'> {
  const { metadata, status: record = {} } = object;
  return { key: peerKeyOf(kind, objectKey(object)), metadata, clusterKey: clusterKeyOf(object), record };
}

/**
 * The `status.activity` values of a policy that waits for a user or a timer. Such a policy must not block
 * other policies.
 */
const WAITING_ACTIVITIES: readonly BalancePolicyStatus['activity'][] = [
  'Stalled',
  'AwaitingApproval',
  'Stabilizing',
  'MigrationsFailing',
  'CooldownsFull',
];

function couldStart(policy: StoredPolicy, now: number): boolean {
  const { metadata, spec, status } = policy;
  if (spec.mode === 'DryRun' || isSuspended(policy) || metadata.deletionTimestamp !== undefined) return false;
  if (WAITING_ACTIVITIES.includes(status?.activity)) return false;
  try {
    return windowState(spec.windows, now).kind === 'Open';
  } catch {
    // A policy with an invalid schedule cannot start migrations. Its own reconcile reports the error.
    return false;
  }
}

/** The other policies and maintenances on a physical cluster, from the cache. */
export interface Peers {
  readonly policies: readonly StoredPolicy[];
  readonly maintenances: readonly StoredMaintenance[];
  readonly all: readonly Peer[];
  /**
   * The peers' in-flight migrations on this cluster. They are selected by the cluster identity stored with
   * each migration. The peer's PveCluster is not used for this, because it may not have been probed yet, or
   * may now point to another cluster.
   */
  readonly entries: readonly MigrationEntry[];
}

/**
 * Returns the other policies and maintenances on the same Proxmox cluster as `own`. An endpoint can claim to
 * be any cluster. An object in another namespace therefore counts only if its PveCluster and the PveCluster
 * of `own` both have `IdentityProven`.
 */
export function peersOf(own: Peer, physical: ClusterIdentity, source: ClusterSource): Peers {
  const isSameCluster = ({ namespace }: ObjectMeta, other: Partial<ClusterIdentity>) =>
    other.identity === physical.identity &&
    (namespace === own.metadata.namespace || (physical.identityProven && other.identityProven === true));
  // This test runs for every object several times per reconcile, so it builds no `Peer`.
  const isOnCluster = (object: StoredPolicy | StoredMaintenance) => {
    const state = source.directory.get(clusterKeyOf(object));
    if (state?.kind === 'Ready' && isSameCluster(object.metadata, state)) return true;
    return object.status?.migrations?.some((entry) => isSameCluster(object.metadata, entry)) ?? false;
  };
  const policies = source.policies().filter((each) => isOnCluster(each) && policyPeer(each).key !== own.key);
  const maintenances = source
    .maintenances()
    .filter((each) => isOnCluster(each) && maintenancePeer(each).key !== own.key);
  const all = [...policies.map(policyPeer), ...maintenances.map(maintenancePeer)];
  const entries = all.flatMap(({ metadata, record: { migrations = [] } }) =>
    migrations.filter((entry) => isSameCluster(metadata, entry)),
  );
  return { policies, maintenances, all, entries };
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
  const records = all.map(({ record }) => record);
  const maintenanceUids = maintenances.map(({ metadata }) => metadata.uid);
  return {
    entries,
    maintenanceUids,
    displaced: [
      ...maintenances.flatMap(({ metadata, status }) =>
        (status?.displaced ?? []).map(({ vmid, home, ties }) => ({
          vmid,
          home,
          ties,
          maintenanceUid: metadata.uid,
        })),
      ),
      ...policies.flatMap(({ status = {} }) => outlivingEntries(status, maintenanceUids)),
    ],
    failingTargets: records.flatMap(({ failingTargets = [] }) => failingTargets),
    cooldowns: records.flatMap(({ cooldowns = [] }) => cooldowns),
    departures: records.flatMap(({ departures = [] }) => departures),
    hardToMigrate: records.flatMap(({ hardToMigrate = [] }) => hardToMigrate),
    endTimes: [
      ...records.flatMap(({ history = [] }) => history.map(({ endTime }) => Date.parse(endTime) || 0)),
      ...all.flatMap(({ key }) => lastEnd(key) ?? []),
    ],
  };
}
