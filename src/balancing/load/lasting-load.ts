import { type Cluster, type Load, onlineNodes } from '../model/cluster.ts';
import type { BalanceSettings } from '../model/plan.ts';
import type { RelievedNode } from '../model/plan-basis.ts';
import { sumOfLoads, uncachedNodeLoad } from './load.ts';
import { averageLoads, type LoadSample } from './load-history.ts';
import { accountMemory } from './memory-account.ts';

/** For how long a node's load has to stay low before that is more than a dip. */
export const QUIET_MS = 600_000;

/** For how long a node's load has to stay high before that is more than a burst. */
export const BUSY_MS = 300_000;

/** How far below `relieveAbove` a load counts as low. A load that wavers around its threshold must not. */
export const QUIET_MARGIN = { cpu: 0.1, memory: 0.02 } as const;

/**
 * Whether a node's use of a resource is low now and in all samples. A guest counts on its present node. A node that
 * cannot be read is not quiet.
 */
export function hasBeenQuiet(
  { node: name, resource }: RelievedNode,
  { cluster, settings }: { readonly cluster: Cluster; readonly settings: BalanceSettings },
  samples: readonly LoadSample[],
): boolean {
  const [node, accounted] = [cluster, accountMemory(cluster, settings)].map((each) =>
    onlineNodes(each).find((online) => online.name === name),
  );
  if (!node || !accounted) return false;
  const { cpuThreads, memoryTotalBytes } = node.stats;
  const present = uncachedNodeLoad(node);
  const correctionBytes = accounted.stats.memoryUsedBytes - present.memoryBytes;
  return [present, ...pastLoads(name, cluster, samples)].every(({ busyCpus, memoryBytes }) => {
    const share =
      resource === 'cpu' ? busyCpus / cpuThreads : (memoryBytes + correctionBytes) / memoryTotalBytes;
    return share < settings.relieveAbove[resource] - QUIET_MARGIN[resource];
  });
}

function pastLoads(node: string, { guests }: Cluster, samples: readonly LoadSample[]): readonly Load[] {
  const keys = [node, ...guests.filter((guest) => guest.node === node).map(({ vmid }) => vmid)];
  return samples
    .map((sample) => averageLoads([sample]))
    .map((loads) => sumOfLoads(keys.flatMap((key) => loads.get(key) ?? [])));
}
