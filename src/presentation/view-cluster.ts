import { stringify } from 'yaml';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../controllers/resources.ts';
import { objectKey } from '../kubernetes/kubernetes-object.ts';
import { parseDuration } from '../lib/duration.ts';
import { headlineOf, headlineWithoutPolicy } from './cluster-headline.ts';
import type { ClusterView, PolicyView } from './cluster-view.ts';
import { viewNodes } from './node-loads.ts';
import { viewFailover } from './view-failover.ts';
import { viewLoadSeries } from './view-load-series.ts';
import { viewMaintenance } from './view-maintenance.ts';
import { viewHistory, viewPlan } from './view-migrations.ts';

/** The objects that the user may read. */
export interface SeenObjects {
  readonly policies: readonly StoredPolicy[];
  readonly clusters: readonly StoredCluster[];
  readonly maintenances: readonly StoredMaintenance[];
}

/** Returns a view for each policy and for each cluster without a policy, sorted by name. */
export function viewClusters(
  { policies, clusters, maintenances }: SeenObjects,
  now: number,
): readonly ClusterView[] {
  const refersTo = (object: StoredPolicy | StoredMaintenance) =>
    `${object.metadata.namespace}/${object.spec.clusterRef.name}`;
  const maintained = (key: string) => maintenances.filter((each) => refersTo(each) === key);
  const known = new Map(clusters.map((cluster) => [objectKey(cluster), cluster]));
  const balanced = new Set(policies.map(refersTo));
  const views = [
    ...policies.map((policy) =>
      viewPolicy(policy, known.get(refersTo(policy)), maintained(refersTo(policy)), now),
    ),
    ...clusters
      .filter((cluster) => !balanced.has(objectKey(cluster)))
      .map((cluster) => viewUnbalanced(cluster, maintained(objectKey(cluster)))),
  ];
  return withoutNamesakes(views).toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
}

export function viewPolicy(
  policy: StoredPolicy,
  cluster: StoredCluster | undefined,
  maintenances: readonly StoredMaintenance[],
  now: number,
): ClusterView {
  const { spec, status = {} } = policy;
  const { name } = spec.clusterRef;
  const maintained = maintenances.map(viewMaintenance);
  return {
    id: `policy/${objectKey(policy)}`,
    name,
    ...headlineOf(name, policy, cluster, maintained),
    next: status.nextEvaluationTime,
    failover: viewFailover(policy, now),
    policy: viewSettings(policy),
    evaluated: status.lastEvaluationTime,
    ...viewNodes(policy, now),
    loadSeries: viewLoadSeries(status, parseDuration(spec.interval) ?? 0),
    plan: viewPlan(policy, maintenances, now),
    blocked: status.plan?.blocked ?? [],
    history: viewHistory(policy),
    maintenances: maintained,
  };
}

function viewUnbalanced(cluster: StoredCluster, maintenances: readonly StoredMaintenance[]): ClusterView {
  const { name } = cluster.metadata;
  const maintained = maintenances.map(viewMaintenance);
  return {
    id: `cluster/${objectKey(cluster)}`,
    name,
    ...headlineWithoutPolicy(name, cluster, maintained),
    scales: [],
    nodes: [],
    maintenances: maintained,
  };
}

function viewSettings({ apiVersion, kind, metadata, spec }: StoredPolicy): PolicyView {
  const { namespace, name } = metadata;
  const place = namespace === '' ? {} : { namespace };
  return {
    namespace,
    name,
    suspended: spec.suspend,
    summary: `${spec.strategy}, ${spec.mode}, tolerance ${spec.tolerance}`,
    yaml: stringify({ apiVersion, kind, metadata: { name, ...place }, spec }),
  };
}

/** Makes names unique. Several policies may refer to one cluster, and namespaces may reuse a cluster name. */
function withoutNamesakes(views: readonly ClusterView[]): readonly ClusterView[] {
  const named = Map.groupBy(views, ({ name }) => name);
  return views.map((view) =>
    named.get(view.name)?.length === 1
      ? view
      : { ...view, name: `${view.name} (${view.id.replace(/^[a-z]+\//, '')})` },
  );
}
