import { findSaturations, shiftsSaturation } from '../load/saturation.ts';
import type { TargetBlock } from '../model/block.ts';
import type { Guest, OnlineNode } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import { onlyRepairs } from '../model/goals.ts';
import type { Saturation } from '../model/plan-findings.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

/** Saturations by node name. */
export type Saturations = ReadonlyMap<string, Saturation>;

/** Returns the saturated nodes that a plan has to respect. There are none unless it moves guests for the load. */
export function saturatedNodes({
  cluster,
  settings,
}: Pick<ClusterIndex, 'cluster' | 'settings'>): Saturations {
  if (onlyRepairs(settings)) return new Map();
  return new Map([...findSaturations(cluster)].filter(([name]) => isOpen(name, settings)));
}

/** Rejects a move for the load if its target is saturated, or if it would only take a saturation there. */
export function saturationBlock(
  guests: readonly Guest[],
  target: OnlineNode,
  saturations: Saturations,
): TargetBlock | undefined {
  if (saturations.has(target.name)) return { kind: 'NoGain', isSaturated: true };
  const source = guests[0] && saturations.get(guests[0].node);
  return shiftsSaturation(guests, source, target) ? { kind: 'NoGain' } : undefined;
}
