import { settingOf } from '../../balancing/constraints/budget.ts';
import { createLimitCheck } from '../../balancing/constraints/limit-check.ts';
import { tieBlock } from '../../balancing/constraints/node-ties.ts';
import { capacityBlock, targetBlock, whyNotATarget } from '../../balancing/constraints/target-block.ts';
import { memoryDemandBytes } from '../../balancing/load/load.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { describeTargetBlock, type TargetBlock } from '../../balancing/model/block.ts';
import type { Cluster, Guest, OnlineNode } from '../../balancing/model/cluster.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { acceptsNoGuestsFor } from '../../balancing/model/unavailable-targets.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { type AbsentGuest, isTied } from '../homes/guest-homes.ts';

/**
 * Returns a function that says why a guest's home does not take it back, as a phrase. A return and its preview ask this
 * about the guests for which their plan has no reason.
 *
 * @param cluster The cluster after the other guests have returned.
 * @param isResultStored Whether the phrase outlasts a backoff, whose end it then omits: that would suggest another attempt.
 */
export function explainReturnObstacles(
  cluster: Cluster,
  settings: BalanceSettings,
  { isResultStored = false } = {},
) {
  const index = indexCluster(accountMemory(cluster, settings), settings);
  const limitBlock = createLimitCheck(index, new Map());
  return ({ vmid, home }: AbsentGuest): string => {
    const [guest, node] = [index.guest(vmid), index.node(home)];
    if (node?.availability !== 'Online') return `${home} is not available`;
    if (isResultStored && acceptsNoGuestsFor(node, 'FailingTarget'))
      return `the last migrations to ${home} have failed`;
    const noGuestsReason = whyNotATarget(node, settings);
    if (noGuestsReason !== undefined) return `${home} ${noGuestsReason}`;
    const block = guest && blockAtHome(guest, node, index);
    if (block) return describeTargetBlock(block, home);
    const hasRule = index.placementRules.some((rule) => !rule.isReturn && rule.vmids.includes(vmid));
    const limit = guest && limitBlock([guest], node, ['Overcommit']);
    if (limit) {
      const cause = `${describeTargetBlock(limit, home)} (see ${settingOf('Overcommit').name})`;
      return hasRule ? `${cause}, and a rule may keep it away too` : cause;
    }
    return hasRule
      ? `capacity or a rule keeps it off ${home}`
      : `${home} has too little spare capacity for it`;
  };
}

function blockAtHome(guest: Guest, home: OnlineNode, index: ClusterIndex): TargetBlock | undefined {
  if (guest.status === 'stopped') return targetBlock(guest, home, index);
  const block = tieBlock(guest, home.name, index) ?? targetBlock(guest, home, index);
  return block ?? fullHomeBlock(guest, home, index);
}

function fullHomeBlock(guest: Guest, { stats }: OnlineNode, index: ClusterIndex): TargetBlock | undefined {
  const limit = index.settings.relieveAbove.memory;
  const isTooFull = stats.memoryUsedBytes + memoryDemandBytes(guest) > limit * stats.memoryTotalBytes;
  return isTooFull ? { kind: 'NoRoom', limit } : undefined;
}

/** Returns a function that says why a guest cannot fit on its home, even alone. It returns undefined if the guest may fit. */
export function explainLackOfRoom(cluster: Cluster, settings: BalanceSettings) {
  const index = indexCluster(accountMemory(cluster, settings), settings);
  return (absent: AbsentGuest): string | undefined => {
    const [guest, node] = [index.guest(absent.vmid), index.node(absent.home)];
    if (!guest || absent.isStopped || node?.availability !== 'Online') return undefined;
    const hasLimit = !isTied(absent) && settings.placement.waitsForCapacity;
    const block = capacityBlock([guest], node, index) ?? (hasLimit && fullHomeBlock(guest, node, index));
    return block ? describeTargetBlock(block, absent.home) : undefined;
  };
}
