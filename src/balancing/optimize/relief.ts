import type { Assignment } from './assignment.ts';
import { at } from './figures.ts';
import type { LoadGoal } from './load-goal.ts';

/** An assignment and its load goal. */
export interface Balancing {
  readonly assignment: Assignment;
  readonly goal: LoadGoal;
}

/** Returns how far the node is outside its goal, summed over all resources. */
export function penaltyOf(balancing: Balancing, node: number): number {
  return penaltyWith(balancing, node, 0, 0);
}

/** Returns the sum of the penalties of all nodes. */
export function totalPenalty(balancing: Balancing): number {
  const { nodes } = balancing.assignment.problem;
  let sum = 0;
  for (let node = 0; node < nodes.length; node += 1) sum += penaltyOf(balancing, node);
  return sum;
}

/** Returns a node's penalty after the unit arrives (`times` is 1) or leaves (`times` is -1). */
export function penaltyWith(
  { assignment: { problem, used }, goal: { low, high, weight } }: Balancing,
  node: number,
  unit: number,
  times: number,
): number {
  const { demand } = problem;
  const count = weight.length;
  let sum = 0;
  for (let resource = 0; resource < count; resource += 1) {
    const here = node * count + resource;
    const amount = at(used, here) + times * at(demand, unit * count + resource);
    sum += outside(amount, at(low, here), at(high, here)) * at(weight, resource);
  }
  return sum;
}

/** Returns the relief of a move: how much it lowers the penalties of source and target together. */
export function reliefOf(balancing: Balancing, unit: number, target: number): number {
  const source = at(balancing.assignment.place, unit);
  return (
    penaltyOf(balancing, source) -
    penaltyWith(balancing, source, unit, -1) +
    penaltyOf(balancing, target) -
    penaltyWith(balancing, target, unit, 1)
  );
}

/** Returns an upper bound for one node's relief from the unit's arrival or departure. */
export function mostReliefOf({ assignment, goal: { weight } }: Balancing, unit: number): number {
  const { demand } = assignment.problem;
  let sum = 0;
  for (let resource = 0; resource < weight.length; resource += 1) {
    sum += at(demand, unit * weight.length + resource) * at(weight, resource);
  }
  return sum;
}

function outside(amount: number, low: number, high: number): number {
  if (amount > high) return amount - high;
  return amount < low ? low - amount : 0;
}
