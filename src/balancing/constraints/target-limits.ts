import type { Resource } from '../model/plan.ts';

/** What a guest moves for. `Repair` is a drain or a required rule. Optional relief counts as `Balance`. */
export type MovePurpose = 'Balance' | 'CpuRelief' | 'MemoryRelief' | 'Repair';

/**
 * When a limit holds:
 * - `EachStep`: for each migration, so the preflight check repeats it.
 * - `AtEnd`: for the placement after a plan. Migrations reset uptimes, so it is not measured again during a run.
 *   Only `Cpu` is, outside of exchanges (see `busy-target.ts`).
 * - `IfPossible`: like `AtEnd`, but a repair or a node above `relieveAbove` may exceed it as a last resort.
 * - `Lifted`: never, although a strategy may first search within the limit. Optimize keeps `Cpu` except for a repair.
 */
type Validity = 'EachStep' | 'AtEnd' | 'IfPossible' | 'Lifted';

/**
 * The rows that both strategies and the preflight check can honour:
 * - No limit stops a repair, because Optimize lets a drain or a required rule use any node that has free memory.
 * - The preflight check cannot tell a relief of CPU from balancing, so `EachStep` holds for both or for neither.
 * - Optimize grants an exception to all full nodes at once, so a relief of memory gets each one that a relief of CPU gets.
 */
type LimitRow = { readonly Repair: 'IfPossible' | 'Lifted' } & (
  | {
      readonly Balance: 'EachStep';
      readonly CpuRelief: 'EachStep';
      readonly MemoryRelief: 'EachStep' | 'Lifted';
    }
  | { readonly Balance: 'AtEnd'; readonly CpuRelief: 'AtEnd'; readonly MemoryRelief: 'AtEnd' | 'Lifted' }
  | { readonly Balance: 'AtEnd'; readonly CpuRelief: 'IfPossible'; readonly MemoryRelief: 'IfPossible' }
  | { readonly Balance: 'AtEnd'; readonly CpuRelief: 'Lifted'; readonly MemoryRelief: 'Lifted' }
);

/** The limits that have a check in each strategy. Every other limit is a `Budget`, which both strategies read. */
const CUSTOM_LIMITS = ['Headroom', 'Saturation', 'Cpu'] as const;
export type CustomLimit = (typeof CUSTOM_LIMITS)[number];

/** `obstaclesAtEnd` knows only the budgets and `Cpu`, so any other limit has to hold for each step. */
type StepwiseRows = Record<Exclude<CustomLimit, 'Cpu'>, LimitRow & { readonly Balance: 'EachStep' }>;

/**
 * The limits of a target by the purpose of a move, in the order in which a rejection names them
 * (docs/reference/balancing.md#limits-of-a-target). `targetBlock` has what no purpose lifts, such as physical memory.
 * CONTRIBUTING.md has the recipe for a new row.
 */
export const TARGET_LIMITS = {
  Overcommit: { Balance: 'AtEnd', CpuRelief: 'IfPossible', MemoryRelief: 'IfPossible', Repair: 'IfPossible' },
  Headroom: { Balance: 'EachStep', CpuRelief: 'EachStep', MemoryRelief: 'EachStep', Repair: 'Lifted' },
  Saturation: { Balance: 'EachStep', CpuRelief: 'EachStep', MemoryRelief: 'Lifted', Repair: 'Lifted' },
  Cpu: { Balance: 'AtEnd', CpuRelief: 'AtEnd', MemoryRelief: 'Lifted', Repair: 'Lifted' },
  CommittedToGrowth: { Balance: 'AtEnd', CpuRelief: 'Lifted', MemoryRelief: 'Lifted', Repair: 'Lifted' },
  CommittedToStarts: { Balance: 'AtEnd', CpuRelief: 'AtEnd', MemoryRelief: 'Lifted', Repair: 'Lifted' },
} as const satisfies Record<string, LimitRow> & StepwiseRows;

export type TargetLimit = keyof typeof TARGET_LIMITS;
export type BudgetLimit = Exclude<TargetLimit, CustomLimit>;

const LIMITS = Object.keys(TARGET_LIMITS) as readonly TargetLimit[];

export function isBudgetLimit(limit: TargetLimit): limit is BudgetLimit {
  return !CUSTOM_LIMITS.some((each) => each === limit);
}

/** Returns the purpose of a move off a node that lacks these resources. */
export function purposeOf(lackingResources: readonly Resource[], isRepair = false): MovePurpose {
  if (isRepair) return 'Repair';
  if (lackingResources.includes('memory')) return 'MemoryRelief';
  return lackingResources.includes('cpu') ? 'CpuRelief' : 'Balance';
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
