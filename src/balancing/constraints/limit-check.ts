import { sumBy } from '../../lib/collections.ts';
import { currentLoad } from '../load/load.ts';
import { decidesByUse, NOTICEABLE_CPU_SHARE } from '../load/minimum-gain.ts';
import type { TargetBlock } from '../model/block.ts';
import type { Guest, OnlineNode } from '../model/cluster.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { FULL_CAPACITY } from '../model/thresholds.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { type Budget, exceeds } from './budget.ts';
import { measureCommittedMemory } from './committed-memory.ts';
import { headroomBlock } from './headroom.ts';
import { measureOvercommitment } from './overcommitment.ts';
import { type Saturations, saturationBlock } from './saturated-nodes.ts';
import { type BudgetLimit, type CustomLimit, isBudgetLimit, type TargetLimit } from './target-limits.ts';

/** Returns the budgets of all limits. A limit may have several, or none if it is switched off. */
export function measureBudgets(
  index: ClusterIndex,
  { memory, cpu } = measureOvercommitment(index),
): readonly Budget[] {
  const committedBudgets: readonly Budget[] = measureCommittedMemory(index);
  const committedBudgetsOf = <Limit extends BudgetLimit>(limit: Limit) =>
    committedBudgets.filter((budget): budget is Budget<Limit> => budget.limit === limit);
  const budgets: { readonly [Limit in BudgetLimit]: readonly Budget<Limit>[] } = {
    Overcommit: [memory, cpu],
    CommittedToGrowth: committedBudgetsOf('CommittedToGrowth'),
    CommittedToStarts: committedBudgetsOf('CommittedToStarts'),
  };
  return Object.values(budgets).flat();
}

/** Returns the target's CPU limit, as a fraction, if the added CPUs are a noticeable load that takes it above that limit. */
export function exceededCpuLimit(
  addedCpus: number,
  { stats }: OnlineNode,
  { strategy, weights, relieveAbove }: BalanceSettings,
  limit = strategy === 'Optimize' ? relieveAbove.cpu : FULL_CAPACITY,
): number | undefined {
  const addedShare = addedCpus / stats.cpuThreads;
  // An average lags behind a target that has become busy, which the preflight check would then reject.
  const usedShare = Math.max(stats.cpuUsedShare, stats.presentCpuShare ?? 0);
  const isExceeded = addedShare >= NOTICEABLE_CPU_SHARE && usedShare + addedShare > limit;
  return isExceeded && weights.cpu > 0 ? limit : undefined;
}

type LimitCheck = (group: readonly Guest[], target: OnlineNode) => TargetBlock | undefined;

/** Returns a function that names the first of some limits which the guests of one migration would exceed. */
export function createLimitCheck(index: ClusterIndex, saturations: Saturations) {
  let budgets: readonly Budget[] | undefined;
  const customChecks: Readonly<Record<CustomLimit, LimitCheck>> = {
    Headroom: (group, target) => headroomBlock(group, target, index),
    Saturation: (group, target) => saturationBlock(group, target, saturations),
    Cpu(group, target) {
      if (!decidesByUse(index.settings)) return undefined;
      const cpus = sumBy(group, (guest) => currentLoad(guest).busyCpus);
      return exceededCpuLimit(cpus, target, index.settings) ? { kind: 'NoGain' } : undefined;
    },
  };
  function blockBy(limit: TargetLimit, group: readonly Guest[], target: OnlineNode): TargetBlock | undefined {
    if (!isBudgetLimit(limit)) return customChecks[limit](group, target);
    budgets ??= measureBudgets(index);
    return budgets
      .find((budget) => budget.limit === limit && exceeds(sumBy(group, budget.taken), budget.left(target)))
      ?.block(target);
  }
  return (group: readonly Guest[], target: OnlineNode, limits: readonly TargetLimit[]) =>
    limits.reduce<TargetBlock | undefined>(
      (block, limit) => block ?? blockBy(limit, group, target),
      undefined,
    );
}
