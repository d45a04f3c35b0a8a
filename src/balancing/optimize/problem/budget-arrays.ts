import type { Budget } from '../../constraints/budget.ts';
import type { OnlineNode } from '../../model/cluster.ts';
import { sumsOf, type Unit } from './unit.ts';

/** A `Budget` as arrays: `left` by node, and the others by unit. A unit frees its amount on its initial node. */
export interface BudgetArrays extends Pick<Budget, 'limit'> {
  readonly left: Float64Array;
  readonly taken: Float64Array;
  readonly freed: Float64Array;
}

/** Converts the budgets that limit any node. */
export function compileBudgets(
  budgets: readonly Budget[],
  units: readonly Unit[],
  nodes: readonly OnlineNode[],
): readonly BudgetArrays[] {
  return budgets
    .filter(({ left }) => nodes.map(left).some(Number.isFinite))
    .map(({ limit, left, taken, freed }) => ({
      limit,
      left: Float64Array.from(nodes, left),
      taken: sumsOf(units, taken),
      freed: sumsOf(units, freed),
    }));
}
