import { sumBy } from '../../lib/collections.ts';
import { currentLoad } from '../load/load.ts';
import { NOTICEABLE_CPU_SHARE } from '../load/minimum-gain.ts';
import type { TargetBlock } from '../model/block.ts';
import type { Guest, OnlineNode } from '../model/cluster.ts';
import type { BalanceSettings, Resource } from '../model/plan.ts';
import { FULL_CAPACITY } from '../model/thresholds.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { type Budget, exceeds } from './budget.ts';
import { headroomBlock } from './headroom.ts';
import { measureKeptRoom } from './kept-room.ts';
import { measureOvercommitment } from './overcommitment.ts';
import { type Saturations, saturationBlock } from './saturated-nodes.ts';

/** What a guest moves for. `Repair` is a drain or a required rule. Optional relief counts as `Balance`. */
export type MovePurpose = 'Balance' | 'CpuRelief' | 'MemoryRelief' | 'Repair';

/**
 * When a limit holds:
 * - `EachStep`: for each migration, so the preflight check repeats it.
 * - `AtEnd`: for the placement after a plan. Migrations reset uptimes, so it is not measured again during a run.
 * - `IfPossible`: like `AtEnd`, but a repair or a node above `relieveAbove` may exceed it as a last resort.
 * - `Lifted`: never, although a strategy may first search within the limit. Optimize keeps `Cpu` except for a repair.
 */
type Validity = 'EachStep' | 'AtEnd' | 'IfPossible' | 'Lifted';

/**
 * The limits of a target by the purpose of a move, in the order in which a rejection names them
 * (docs/reference/balancing.md#limits-of-a-target). `targetBlock` has what no purpose lifts, such as physical memory.
 */
export const TARGET_LIMITS = {
  Overcommit: { Balance: 'AtEnd', CpuRelief: 'IfPossible', MemoryRelief: 'IfPossible', Repair: 'IfPossible' },
  Headroom: { Balance: 'EachStep', CpuRelief: 'EachStep', MemoryRelief: 'EachStep', Repair: 'Lifted' },
  Saturation: { Balance: 'EachStep', CpuRelief: 'EachStep', MemoryRelief: 'Lifted', Repair: 'Lifted' },
  Cpu: { Balance: 'AtEnd', CpuRelief: 'AtEnd', MemoryRelief: 'Lifted', Repair: 'Lifted' },
  HostRoom: { Balance: 'AtEnd', CpuRelief: 'Lifted', MemoryRelief: 'Lifted', Repair: 'Lifted' },
  StoppedRoom: { Balance: 'AtEnd', CpuRelief: 'AtEnd', MemoryRelief: 'Lifted', Repair: 'Lifted' },
} as const satisfies Record<string, Record<MovePurpose, Validity>>;

export type TargetLimit = keyof typeof TARGET_LIMITS;

const LIMITS = Object.keys(TARGET_LIMITS) as readonly TargetLimit[];

/** Returns the purpose of a move off a node that lacks these resources. */
export function purposeOf(lacking: readonly Resource[], isRepair = false): MovePurpose {
  if (isRepair) return 'Repair';
  if (lacking.includes('memory')) return 'MemoryRelief';
  return lacking.includes('cpu') ? 'CpuRelief' : 'Balance';
}

/** Returns the limits that a move for this purpose keeps. */
export function limitsFor(purpose: MovePurpose, isLastResort = false): readonly TargetLimit[] {
  return LIMITS.filter((limit) => {
    const validity = TARGET_LIMITS[limit][purpose];
    return validity === 'IfPossible' ? !isLastResort : validity !== 'Lifted';
  });
}

export function limitsThatHold(validity: Validity, purpose: MovePurpose): readonly TargetLimit[] {
  return LIMITS.filter((limit) => TARGET_LIMITS[limit][purpose] === validity);
}

export function measureBudgets(
  index: ClusterIndex,
  { memory, cpu } = measureOvercommitment(index),
): readonly Budget[] {
  return [memory, cpu, ...measureKeptRoom(index)];
}

/** Returns the fraction of its CPUs that a target may use, if more busy CPUs would take it noticeably above that. */
export function exceededCpuLimit(
  addedCpus: number,
  { stats }: OnlineNode,
  { strategy, weights, relieveAbove }: BalanceSettings,
): number | undefined {
  const limit = strategy === 'Optimize' ? relieveAbove.cpu : FULL_CAPACITY;
  const addedShare = addedCpus / stats.cpuThreads;
  const isExceeded = addedShare >= NOTICEABLE_CPU_SHARE && stats.cpuUsedShare + addedShare > limit;
  return isExceeded && weights.cpu > 0 ? limit : undefined;
}

/** Whether the strategy applies `exceededCpuLimit` itself. Optimize goes by average loads, and pve-cslb has no such limit. */
function limitsPresentCpu({ strategy, minimumGain }: BalanceSettings): boolean {
  return strategy === 'Cslb' && minimumGain > 0;
}

/** Returns a function that names the first of some limits which the guests of one migration would exceed. */
export function createLimitCheck(index: ClusterIndex, saturations: Saturations) {
  let budgets: readonly Budget[] | undefined;
  function blockBy(limit: TargetLimit, moved: readonly Guest[], target: OnlineNode): TargetBlock | undefined {
    if (limit === 'Headroom') return headroomBlock(moved, target, index);
    if (limit === 'Saturation') return saturationBlock(moved, target, saturations);
    if (limit === 'Cpu') {
      const cpus = sumBy(moved, (guest) => currentLoad(guest).busyCpus);
      return limitsPresentCpu(index.settings) && exceededCpuLimit(cpus, target, index.settings)
        ? { kind: 'NoGain' }
        : undefined;
    }
    budgets ??= measureBudgets(index);
    return budgets
      .find((budget) => budget.limit === limit && exceeds(sumBy(moved, budget.taken), budget.left(target)))
      ?.block(target);
  }
  return (moved: readonly Guest[], target: OnlineNode, limits: readonly TargetLimit[]) =>
    limits.reduce<TargetBlock | undefined>(
      (block, limit) => block ?? blockBy(limit, moved, target),
      undefined,
    );
}
