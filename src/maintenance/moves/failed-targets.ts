import { guestBlock } from '../../balancing/constraints/guest-block.ts';
import { ownTargetBlock } from '../../balancing/constraints/target-block.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { type Plan, targetsOf } from '../../balancing/model/plan.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';

/** Decides what broken targets mean for a drain. */

/**
 * Returns a node that could take the guest if the maintenance's reboot had not made the node worse. Such a guest
 * is never shut down: the next reboot would break its own node too, and the guest would not start again.
 */
export function lostTarget(
  { kubernetesNode: _, ...guest }: Guest,
  index: ClusterIndex,
  degradedNodes: readonly string[],
): string | undefined {
  if (degradedNodes.length === 0 || guestBlock(guest, index) !== undefined) return undefined;
  const source = index.node(guest.node);
  const cpuModel = source?.availability === 'Online' ? source.stats.cpuModel : undefined;
  return degradedNodes.find((name) => {
    const node = index.node(name);
    if (name === guest.node || node?.availability !== 'Online') return false;
    const block = ownTargetBlock(guest, node, index);
    if (block === undefined) return node.noGuestsReason !== undefined;
    return (
      block.kind === 'NetworkMissing' ||
      (block.kind === 'CpuIncompatible' && node.stats.cpuModel === cpuModel)
    );
  });
}

/** Whether `plan` moves every guest that `other` moves. */
export function movesAsMany(plan: Plan, other: Plan): boolean {
  const targets = targetsOf(plan.migrations);
  return [...targetsOf(other.migrations).keys()].every((vmid) => targets.has(vmid));
}
