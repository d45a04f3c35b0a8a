import type { BalancePolicyStatus } from '../api/generated/balance-policy.ts';
import type { ClusterHistoryEntry, PastReboot } from '../api/generated/pve-cluster.ts';
import { mergeReboots, ownedMigrations } from '../maintenance/status/owner-histories.ts';
import { type MergedMigration, mergeMigrations } from '../migrations/record/cluster-history.ts';
import type { ClusterFacts } from './cluster-facts.ts';

/** Merges a PveCluster's history with those of its policy and maintenances, which may reach further back. */

export type HistorySources = Pick<ClusterFacts, 'cluster' | 'policy' | 'maintenances'>;

type Owner = ClusterHistoryEntry['owner'];

/** Returns each finished migration once, newest first. */
export function mergedMigrations({
  cluster,
  policy,
  maintenances,
}: HistorySources): readonly MergedMigration[] {
  return mergeMigrations([
    cluster?.status?.history ?? [],
    ownedMigrations(asOwner(policy), policy?.status),
    ...maintenances.map(({ kind, metadata: { name }, status }) => ownedMigrations({ kind, name }, status)),
  ]);
}

/** Returns each finished reboot once, newest first. */
export function mergedReboots({ cluster, maintenances }: HistorySources): readonly PastReboot[] {
  return mergeReboots(cluster?.status ?? {}, maintenances);
}

/** A policy without Kubernetes has no name. */
function asOwner(policy: HistorySources['policy']): Owner {
  return { kind: 'BalancePolicy', name: policy?.metadata?.name ?? '' };
}

export function isOfPolicy({ kind, name }: Owner, policy: HistorySources['policy']): boolean {
  return kind === 'BalancePolicy' && name === asOwner(policy).name;
}

/** Returns the policy's status with all of its migrations that any history still has. */
export function withMergedHistory(sources: HistorySources): BalancePolicyStatus {
  const history = mergedMigrations(sources).filter(({ owner }) => isOfPolicy(owner, sources.policy));
  return { ...sources.policy?.status, history };
}

export function hasHistory(cluster: HistorySources['cluster']): boolean {
  const { history = [], reboots = [] } = cluster?.status ?? {};
  return history.length + reboots.length > 0;
}

/** Returns the status of every object that migrates guests in the cluster. */
export function statusesOf({ policy, maintenances }: Pick<ClusterFacts, 'policy' | 'maintenances'>) {
  return [policy, ...maintenances].flatMap((owner) => owner?.status ?? []);
}

/** Counts the migrations that a policy's totals include, but its history no longer does. */
export function countDropped({ history = [], totals }: BalancePolicyStatus = {}): number {
  const counted = history.filter(({ outcome }) => ['Succeeded', 'Failed', 'Refused'].includes(outcome));
  return Math.max(0, (totals?.succeeded ?? 0) + (totals?.failed ?? 0) - counted.length);
}
