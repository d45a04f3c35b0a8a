import { sumBy } from '../../lib/collections.ts';
import { freedMemoryBytes, MAX_BYTES } from '../load/load.ts';
import type { TargetBlock } from '../model/block.ts';
import { type Guest, type OnlineNode, requiredMemoryBytes } from '../model/cluster.ts';
import { NO_PLACEMENT } from '../model/placement.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { availableMemoryBytes } from './target-block.ts';

/**
 * How full each strategy lets a target's memory become (docs/development/decisions/cslb.md#memory). Cslb's weights
 * leave out swap, as those of pve-cslb do, so its limit adds it.
 */

/** Returns a block if the guests would fill the target too far. The plan and the preflight check both ask this. */
export function headroomBlock(
  guests: readonly Guest[],
  target: OnlineNode,
  index: ClusterIndex,
): TargetBlock | undefined {
  const blockOf = index.settings.strategy === 'Cslb' ? memoryLimitBlock : memoryCeilingBlock;
  return blockOf(guests, target, index);
}

/** Cslb lets a target exceed its limit only if it stays at most as full as the source is without the guests. */
function memoryLimitBlock(
  guests: readonly Guest[],
  target: OnlineNode,
  index: ClusterIndex,
): TargetBlock | undefined {
  const { relieveAbove, targetMemoryLimit: limit = relieveAbove.memory } = index.settings;
  if (limit >= 1) return undefined;
  const { memoryTotalBytes, swappedBytes = 0 } = target.stats;
  const guestBytes = sumBy(guests, requiredMemoryBytes);
  const source = guests[0] && index.node(guests[0].node);
  const sourceShareAfter =
    source?.availability === 'Online'
      ? remainingMemoryShare(source, index) - shareOfMemory(guestBytes, source)
      : 0;
  const targetShareAfter = (takenBytes(target, index) + swappedBytes + guestBytes) / memoryTotalBytes;
  return targetShareAfter <= Math.max(limit, sourceShareAfter) ? undefined : { kind: 'NoRoom', limit };
}

/** Optimize has a limit only if `memoryCeiling` is set, and that limit ignores the source. */
function memoryCeilingBlock(
  guests: readonly Guest[],
  target: OnlineNode,
  index: ClusterIndex,
): TargetBlock | undefined {
  const { memoryCeiling: limit = 1 } = index.settings;
  if (limit >= 1) return undefined;
  const filledBytes = takenBytes(target, index) + sumBy(guests, requiredMemoryBytes);
  return filledBytes / target.stats.memoryTotalBytes <= limit ? undefined : { kind: 'NoRoom', limit };
}

function takenBytes(node: OnlineNode, index: ClusterIndex): number {
  return node.stats.memoryTotalBytes - availableMemoryBytes(node, index, NO_PLACEMENT);
}

/** Returns the fraction of its memory that a node uses once the guests that are migrating off it have left. */
export function remainingMemoryShare(node: OnlineNode, index: ClusterIndex): number {
  const { memoryUsedBytes, swappedBytes = 0 } = node.stats;
  const leavingBytes = sumBy(index.guestsLeaving(node.name), freedMemoryBytes);
  return shareOfMemory(memoryUsedBytes + swappedBytes - leavingBytes, node);
}

/** Whether a node needs a relief of memory. The index must have its memory accounted. */
export function needsMemoryRelief(name: string, index: ClusterIndex): boolean {
  const node = index.node(name);
  const limit = index.settings.relieveAbove.memory;
  return node?.availability === 'Online' && remainingMemoryShare(node, index) > limit;
}

/** Returns bytes as a fraction of the node's memory. It is 0 if the node reports no size, so that it is never full. */
export function shareOfMemory(bytes: number, { stats: { memoryTotalBytes } }: OnlineNode): number {
  return memoryTotalBytes >= 1 ? Math.min(MAX_BYTES, bytes) / memoryTotalBytes : 0;
}
