import { unique } from '../../../lib/collections.ts';
import { addedHiddenBytes, expectedHiddenMemory, hiddenMemoriesOf } from '../../load/hidden-memory.ts';
import type { OnlineNode } from '../../model/cluster.ts';
import type { HiddenMemory } from '../../model/hidden-memory.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import { at } from './typed-arrays.ts';
import { type Unit, unitGuests } from './unit.ts';

/**
 * The pages in swap and balloons that units may bring to their targets. A tally keeps their sums while units move. It
 * has a row for each node: the node's total, and then the swap that its arrivals claim of each source.
 */
export interface HiddenBudget {
  readonly ofUnit: readonly (readonly Claim[])[];
  readonly rowLength: number;
  /** The tally before any move. */
  readonly initial: Float64Array;
}

interface Claim extends HiddenMemory {
  /** The source's position in a row. */
  readonly column: number;
}

/** Returns undefined if no guest has hidden memory, which spares the search all of this work. */
export function findHiddenBudget(
  units: readonly Unit[],
  nodes: readonly OnlineNode[],
  index: ClusterIndex,
): HiddenBudget | undefined {
  const ofUnit = units.map((unit) => hiddenMemoriesOf(unitGuests(unit), index));
  const expected = nodes.map((node) => expectedHiddenMemory(node, index));
  const sources = unique([...ofUnit, ...expected].flat().map(({ source }) => source));
  if (sources.length === 0) return undefined;
  const claimsOf = (all: readonly HiddenMemory[]) =>
    all.map((hidden) => ({ ...hidden, column: 1 + sources.indexOf(hidden.source) }));
  const rowLength = 1 + sources.length;
  const initial = new Float64Array(nodes.length * rowLength);
  for (const [node, all] of expected.entries()) count(initial, node * rowLength, claimsOf(all), 1);
  return { ofUnit: ofUnit.map(claimsOf), rowLength, initial };
}

export function initialTally(budget: HiddenBudget | undefined): Float64Array {
  return budget?.initial.slice() ?? NO_TALLY;
}

const NO_TALLY = new Float64Array(0);

/** Counts the unit's arrival on a target in the tally, or takes it back with a `sign` of -1. */
export function tallyArrival(
  budget: HiddenBudget | undefined,
  tally: Float64Array,
  unit: number,
  target: number,
  sign: 1 | -1,
): void {
  if (budget) count(tally, target * budget.rowLength, budget.ofUnit[unit] ?? [], sign);
}

export function hiddenBytesOn(budget: HiddenBudget, tally: Float64Array, node: number): number {
  return at(tally, node * budget.rowLength);
}

/** Returns the target's hidden memory if the unit arrives too. */
export function hiddenBytesWith(
  budget: HiddenBudget,
  tally: Float64Array,
  unit: number,
  target: number,
): number {
  tallyArrival(budget, tally, unit, target, 1);
  const bytes = hiddenBytesOn(budget, tally, target);
  tallyArrival(budget, tally, unit, target, -1);
  return bytes;
}

function count(tally: Float64Array, row: number, claims: readonly Claim[], sign: 1 | -1): void {
  for (const claim of claims) {
    const before = at(tally, row + claim.column);
    const after = before + sign * claim.swappedBytes;
    tally[row + claim.column] = after;
    tally[row] = at(tally, row) + sign * addedHiddenBytes(claim, Math.min(before, after));
  }
}
