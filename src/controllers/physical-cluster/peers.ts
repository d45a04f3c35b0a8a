import type { BalancePolicyStatus, MigrationEntry } from '../../api/generated/balance-policy.ts';
import { type ObjectMeta, objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { OtherMigrations } from '../../migrations/migration-context.ts';
import type { MigrationRecord } from '../../migrations/record/migration-record.ts';
import { windowState } from '../../policy/windows.ts';
import type { ClusterIdentity } from '../../proxmox/access/identity.ts';
import { clusterKeyOf } from '../../resources/cluster-key.ts';
import type { StoredMaintenance, StoredPolicy } from '../../resources/kinds.ts';
import type { ClusterSource } from './find-cluster.ts';

/** A BalancePolicy or a NodeMaintenance, as others on the same physical cluster see it. */
export interface Peer {
  /** The kind and object key, such as `BalancePolicy 'lab/lab'`. */
  readonly key: string;
  readonly metadata: ObjectMeta;
  /** The key of the peer's PveCluster. */
  readonly clusterKey: string;
  readonly record: MigrationRecord;
  /** Whether the peer could start migrations if it held the cluster. */
  couldStart(now: number): boolean;
}

export function policyPeer(policy: StoredPolicy): Peer {
  return { ...peerOf('BalancePolicy', policy), couldStart: (now) => couldStart(policy, now) };
}

/** Returns the peer for a maintenance. It blocks other peers only after it has acquired the cluster. */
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

/** Activities in which a policy waits for a user or a timer, and so must not block other policies. */
const WAITING_ACTIVITIES: readonly BalancePolicyStatus['activity'][] = [
  'Stalled',
  'AwaitingApproval',
  'Stabilizing',
  'MigrationsFailing',
  'CooldownsFull',
];

function couldStart({ metadata, spec, status }: StoredPolicy, now: number): boolean {
  if (spec.mode === 'DryRun' || spec.suspend || metadata.deletionTimestamp !== undefined) return false;
  if (WAITING_ACTIVITIES.includes(status?.activity)) return false;
  try {
    return windowState(spec.windows, now).kind === 'Open';
  } catch {
    // The schedule is invalid; that policy's own condition says so.
    return false;
  }
}

/** The other policies and maintenances on a physical cluster, from the cache. */
export interface Peers {
  readonly policies: readonly StoredPolicy[];
  readonly maintenances: readonly StoredMaintenance[];
  readonly all: readonly Peer[];
  /**
   * The peers' in-flight migrations on this cluster. They are matched by each entry's own identity, because a
   * peer's PveCluster may not be probed yet or may now point elsewhere.
   */
  readonly entries: readonly MigrationEntry[];
}

/**
 * Returns the peers of `own`. An endpoint can claim any identity, so objects in other namespaces count only
 * if both PveClusters have proven theirs.
 */
export function peersOf(own: Peer, physical: ClusterIdentity, source: ClusterSource): Peers {
  const isSameCluster = ({ metadata }: Peer, other: Partial<ClusterIdentity>) =>
    other.identity === physical.identity &&
    (metadata.namespace === own.metadata.namespace ||
      (physical.identityProven && other.identityProven === true));
  const entriesOf = (peer: Peer) =>
    (peer.record.migrations ?? []).filter((entry) => isSameCluster(peer, entry));
  const isPeer = (peer: Peer) => {
    const state = source.directory.get(peer.clusterKey);
    const isOnCluster = (state?.kind === 'Ready' && isSameCluster(peer, state)) || entriesOf(peer).length > 0;
    return peer.key !== own.key && isOnCluster;
  };
  const policies = source.policies().filter((policy) => isPeer(policyPeer(policy)));
  const maintenances = source.maintenances().filter((each) => isPeer(maintenancePeer(each)));
  const all = [...policies.map(policyPeer), ...maintenances.map(maintenancePeer)];
  return { policies, maintenances, all, entries: all.flatMap(entriesOf) };
}

/**
 * Combines the migration records of all peers.
 *
 * @param lastEnd Returns the in-memory end time of a peer's last migration, since its history may be disabled
 *   or the cache may lag.
 */
export function migrationsOf(
  { all, entries }: Peers,
  lastEnd: (key: string) => number | undefined,
): OtherMigrations {
  const records = all.map(({ record }) => record);
  return {
    entries,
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
