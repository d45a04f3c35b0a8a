import { currentNodeLoad } from '../load/load.ts';
import { averagePressure } from '../load/pressure.ts';
import {
  type Cluster,
  type ClusterNode,
  hasAverageCpu,
  type Load,
  type OnlineNode,
} from '../model/cluster.ts';
import { isExcludedNode } from '../model/exclusions.ts';
import { byName } from '../model/order.ts';
import type { BalanceSettings, NodeAssessment, Utilization } from '../model/plan.ts';

/** A node's role, weight and predicted load in a plan. */
export type NodeOutcome = Pick<NodeAssessment, 'role' | 'weight' | 'planned'>;

/** Describes every node of the cluster, sorted by name, including nodes that take no part in the plan. */
export function assessNodes(
  cluster: Cluster,
  settings: Pick<BalanceSettings, 'exclusions' | 'pressureWindowMs'>,
  /** The nodes that take part in the plan, by name. */
  outcomes: ReadonlyMap<string, NodeOutcome>,
): NodeAssessment[] {
  const running = Map.groupBy(
    cluster.guests.filter(({ status }) => status === 'running'),
    ({ node }) => node,
  );
  return cluster.nodes.toSorted(byName).map((node) => {
    const outcome = outcomes.get(node.name);
    const isExcluded = node.availability === 'Online' || isExcludedNode(node.name, settings.exclusions);
    const pressure = node.availability === 'Online' ? averagePressure(node, settings) : undefined;
    return {
      name: node.name,
      role: outcome?.role ?? (isExcluded ? 'Excluded' : node.availability),
      weight: outcome?.weight,
      ...nodeUtilization(node),
      ...(pressure && { pressure }),
      ...(outcome?.planned && { planned: outcome.planned }),
      guests: running.get(node.name)?.length ?? 0,
    };
  });
}

/**
 * Returns the node's average utilisation if it is known, with the current utilisation in `present`. Otherwise
 * returns the current utilisation. The values are undefined for a node without stats.
 */
export function nodeUtilization(
  node: ClusterNode,
): Pick<NodeAssessment, 'cpuUsedShare' | 'memoryUsedShare' | 'present'> {
  if (node.availability !== 'Online') return { cpuUsedShare: undefined, memoryUsedShare: undefined };
  const { average, stats } = node;
  const measured = utilizationAt(node, currentNodeLoad(node));
  if (average === undefined && !hasAverageCpu(stats)) return measured;
  const present = { ...measured, cpuUsedShare: stats.presentCpuShare ?? measured.cpuUsedShare };
  return { ...(average ? utilizationAt(node, average) : measured), present };
}

function utilizationAt(
  { stats: { cpuThreads, memoryTotalBytes } }: OnlineNode,
  { busyCpus, memoryBytes }: Load,
): Utilization {
  return {
    cpuUsedShare: cpuThreads > 0 ? busyCpus / cpuThreads : undefined,
    memoryUsedShare: memoryTotalBytes > 0 ? memoryBytes / memoryTotalBytes : undefined,
  };
}
