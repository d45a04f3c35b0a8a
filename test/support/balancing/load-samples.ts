import { currentLoads, currentPlacement } from '../../../src/balancing/load/average-load.ts';
import { type LoadSample, packLoads } from '../../../src/balancing/load/load-history.ts';
import { type Cluster, onlineNodes } from '../../../src/balancing/model/cluster.ts';

/** The time at which the samples are read. */
export const NOW = Date.UTC(2026, 0, 5);

/** Returns the sample that the operator would have taken of a cluster so many seconds before `NOW`. */
export function sampleOf(cluster: Cluster, secondsAgo: number): LoadSample {
  const saturatedNodes = onlineNodes(cluster)
    .filter(({ stats }) => stats.cpuUsedShare >= 0.95)
    .map(({ name }) => name);
  const sample = packLoads(NOW - 1_000 * secondsAgo, currentLoads(cluster));
  return { ...sample, placement: currentPlacement(cluster), saturatedNodes };
}

/** Returns a sample for each of the last minutes, oldest first. */
export const minutesOf = (...clusters: readonly Cluster[]) =>
  clusters.map((cluster, at) => sampleOf(cluster, 60 * (clusters.length - at) - 30));
