import { isDisposableDraft } from '../api/draft.ts';
import type { HarmedGuest } from '../api/generated/pve-cluster.ts';
import { objectKey, parseKey } from '../kubernetes/client/kubernetes-object.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy, StoredReport } from '../resources/kinds.ts';
import { clusterKeyOf } from '../resources/kinds.ts';
import type { ReportFacts } from '../resources/report-coverage.ts';
import { type PolicyFacts, withoutOutdatedPlan } from './readiness.ts';

/** A PveCluster without its connection, which no view shows. */
type RecordedCluster = Omit<StoredCluster, 'spec'>;

/** What the leader election Lease shows about the operator. */
export type OperatorLease =
  | { readonly kind: 'Live' }
  | { readonly kind: 'Unknown' }
  | { readonly kind: 'Expired'; readonly renewTime: string };

interface StateCommands {
  acceptHarm(guests: readonly HarmedGuest[]): string;
  readonly retry: string;
}

/** Everything that is known about one cluster. Views and problems are derived from these facts alone. */
export interface ClusterFacts {
  readonly name: string;
  readonly policy?: PolicyFacts | undefined;
  /** The cluster's other policies. */
  readonly otherPolicies?: readonly StoredPolicy[];
  readonly cluster?: RecordedCluster | undefined;
  readonly maintenances: readonly StoredMaintenance[];
  readonly reports?: readonly ReportFacts[];
  /** The kinds that the user may not list, such as `NodeMaintenance`. */
  readonly unreadableKinds?: readonly string[] | undefined;
  /** The state of the operator's Lease. Undefined if there is none, as without leader election. */
  readonly lease?: OperatorLease | undefined;
  /** Set if the facts come from a state file. These commands then take the place of the operator's annotations. */
  readonly commands?: StateCommands | undefined;
  /** When a watch last saw the policy's status change, in milliseconds since the epoch. */
  readonly statusChangedAt?: number | undefined;
}

export interface StoredClusterFacts extends ClusterFacts {
  readonly id: string;
  /** The PveCluster's `namespace/name`. */
  readonly clusterKey: string;
  readonly policy?: StoredPolicy | undefined;
  readonly reports: readonly StoredReport[];
}

export type FactsWithPolicy = StoredClusterFacts & { readonly policy: StoredPolicy };

/** The objects that the user may read. */
export interface VisibleObjects extends Pick<ClusterFacts, 'unreadableKinds' | 'lease' | 'commands'> {
  readonly policies: readonly StoredPolicy[];
  /** Set if `policies` has only those that a command line has selected. */
  readonly allPolicies?: readonly StoredPolicy[];
  readonly clusters: readonly RecordedCluster[];
  readonly maintenances: readonly StoredMaintenance[];
  readonly reports?: readonly StoredReport[];
  /** The `statusChangedAt` of each policy, by object key. */
  readonly statusChanges?: ReadonlyMap<string, number>;
}

/**
 * Groups the objects into one entry per BalancePolicy, followed by one entry per cluster that has no policy.
 */
export function groupByCluster(objects: VisibleObjects): readonly StoredClusterFacts[] {
  const { policies, clusters, maintenances } = objects;
  const others = new Set([...clusters.map(objectKey), ...maintenances.map(clusterKeyOf)]);
  for (const policy of policies) others.delete(clusterKeyOf(policy));
  return [
    ...policies.map((policy) => factsOfPolicy(policy, objects)),
    ...[...others].map((key) => factsOfCluster(key, objects)),
  ];
}

/** The facts' copy of the policy lacks a plan that a maintenance has outdated, so views must read that copy. */
export function factsOfPolicy(policy: StoredPolicy, objects: VisibleObjects): FactsWithPolicy {
  const { namespace, name } = policy.metadata;
  const { policies, allPolicies = policies, reports = [], statusChanges } = objects;
  const facts = factsOfCluster(clusterKeyOf(policy), objects);
  return {
    ...facts,
    id: `policy/${objectKey(policy)}`,
    policy: withoutOutdatedPlan(policy, facts),
    otherPolicies: allPolicies.filter(
      (other) => clusterKeyOf(other) === clusterKeyOf(policy) && objectKey(other) !== objectKey(policy),
    ),
    reports: reports.filter((report) => report.metadata.namespace === namespace && report.policy === name),
    statusChangedAt: statusChanges?.get(objectKey(policy)),
  };
}

function factsOfCluster(
  key: string,
  { clusters, maintenances, unreadableKinds, lease, commands }: VisibleObjects,
): StoredClusterFacts {
  return {
    id: `cluster/${key}`,
    clusterKey: key,
    name: parseKey(key).name,
    cluster: clusters.find((cluster) => objectKey(cluster) === key),
    maintenances: maintenances.filter(
      (maintenance) => clusterKeyOf(maintenance) === key && !isDisposableDraft(maintenance),
    ),
    reports: [],
    unreadableKinds,
    lease,
    commands,
  };
}
