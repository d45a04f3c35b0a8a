import { GIB } from '../../lib/bytes.ts';
import { unique } from '../../lib/collections.ts';
import type { BlockKind, TargetBlock } from '../model/block.ts';
import type { Guest, OnlineNode } from '../model/cluster.ts';
import type { Placement } from '../model/placement.ts';
import type { BudgetLimit } from './target-limits.ts';

/** An amount that arriving guests use up, such as GiB or CPUs. Optimize weighs one GiB like one CPU. */
export interface Budget<Limit extends BudgetLimit = BudgetLimit> {
  /** The row of `TARGET_LIMITS` that the budget belongs to. */
  readonly limit: Limit;
  /** Set if the budget applies only because the size of the named node is unknown. */
  readonly unreadNode?: string | undefined;
  /** Returns what the node has left, or Infinity if it has no limit. */
  left(node: OnlineNode): number;
  /** Returns what the guest takes on a target. */
  taken(guest: Guest): number;
  /** Returns what the guest's node gets back if the guest leaves. */
  freed(guest: Guest): number;
  /** Returns why a node that has too little left rejects a guest. */
  block(node: OnlineNode): TargetBlock & { readonly kind: BudgetSetting<Limit>['reason'] };
}

interface SettingRow {
  /** The field of the policy that advice tells users to raise. */
  readonly name: string;
  /** The optional fields without which the budgets limit no node. */
  readonly fields: readonly (keyof Placement)[];
  /** The reason of a guest that the budgets keep where it is. */
  readonly reason: TargetBlock['kind'];
  /** The clause with which `cslb place` says why it has passed over a node. */
  readonly whyNotChosen: string;
}

const OVERCOMMIT = {
  name: 'placement.overcommit',
  fields: ['memoryOvercommitRatio', 'cpuOvercommitRatio'],
  reason: 'Overcommitted',
  whyNotChosen: 'its guests would be configured with more than placement.overcommit allows',
} as const;

/** The setting behind each budget. Advice, `cslb place` and the failover check know budgets only from this table. */
const SETTING_OF_BUDGET = {
  Overcommit: OVERCOMMIT,
  CommittedToGrowth: OVERCOMMIT,
  CommittedToStarts: OVERCOMMIT,
} as const satisfies Record<BudgetLimit, SettingRow>;

/** A row of `SETTING_OF_BUDGET`. The `&` keeps a missing row from causing further compile errors here. */
export type BudgetSetting<Limit extends BudgetLimit = BudgetLimit> = (typeof SETTING_OF_BUDGET)[Limit &
  keyof typeof SETTING_OF_BUDGET];

export function settingOf(limit: BudgetLimit): BudgetSetting {
  return SETTING_OF_BUDGET[limit];
}

export const BUDGET_SETTINGS: readonly BudgetSetting[] = unique(Object.values(SETTING_OF_BUDGET));

/** Sums accumulate floating-point errors, so a budget may be exceeded by this much, which is half a byte. */
const BUDGET_SLACK = 0.5 / GIB;

/** Whether an amount does not fit. An amount of 0 fits even on a node that is over its budget. */
export function exceeds(amount: number, amountLeft: number): boolean {
  return amount > BUDGET_SLACK && amount > amountLeft + BUDGET_SLACK;
}

/** Whether blocks of this kind come from a budget, which a user can raise without adding hardware. */
export function isAboutBudget(kind: BlockKind): boolean {
  return BUDGET_SETTINGS.some(({ reason }) => reason === kind);
}

export function hasBudgets(placement: Placement): boolean {
  return BUDGET_SETTINGS.some(({ fields }) => fields.some((field) => placement[field] !== undefined));
}

/** Returns the placement without the budgets of some settings, by default of all. */
export function withoutBudgets(placement: Placement, settings = BUDGET_SETTINGS): Placement {
  const reducedPlacement: { -readonly [Field in keyof Placement]: Placement[Field] } = { ...placement };
  for (const field of settings.flatMap(({ fields }) => fields)) delete reducedPlacement[field];
  return reducedPlacement;
}
