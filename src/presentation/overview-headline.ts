import type { ClusterView } from './cluster-view.ts';

type OverviewRow = Pick<ClusterView, 'clusterKey' | 'indicator' | 'problems'>;

/**
 * Returns a headline with the number of clusters that need attention. It reports that none do only if every
 * cluster's state is known. A cluster has a row for each of its policies, but counts once.
 */
export function overviewHeadline(rows: readonly OverviewRow[]): string {
  const total = countClusters(rows);
  const urgent = countClusters(
    rows.filter(({ indicator, problems }) => problems.length > 0 || indicator === 'Asking'),
  );
  const unknown = countClusters(rows.filter(({ indicator }) => indicator === 'Unknown'));
  if (total === 1) {
    if (urgent > 0) return 'The cluster needs you.';
    return unknown > 0 ? 'The state of the cluster is unknown.' : 'The cluster does not need you.';
  }
  const ofAll = `of ${total} clusters`;
  if (urgent > 0) return `${urgent} ${ofAll} ${urgent === 1 ? 'needs' : 'need'} you.`;
  return unknown > 0 ? `The state of ${unknown} ${ofAll} is unknown.` : `None ${ofAll} needs you.`;
}

function countClusters(rows: readonly OverviewRow[]): number {
  return new Set(rows.map(({ clusterKey }) => clusterKey)).size;
}
