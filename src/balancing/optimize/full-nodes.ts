import type { FullNode } from '../plan.ts';
import type { Assignment } from './assignment.ts';
import { at } from './figures.ts';
import { ROUNDING } from './spread.ts';

/** The number of half percentage points in 100 %. */
export const HALF_POINTS = 200;

/** Returns the total excess of all nodes over their thresholds, in half percentage points, rounded up. */
export function overfullOf(assignment: Assignment): number {
  let sum = 0;
  for (let figure = 0; figure < assignment.used.length; figure += 1) {
    sum += overfullWith(assignment, figure, 0);
  }
  return sum;
}

/** Returns the excess for one resource of one node, after subtracting `less` from its usage. */
function overfullWith(
  { problem: { mark, capacity }, used }: Assignment,
  figure: number,
  less: number,
): number {
  const beyond = (at(used, figure) - less - at(mark, figure)) / at(capacity, figure);
  return beyond > ROUNDING ? Math.ceil(beyond * HALF_POINTS - ROUNDING) : 0;
}

/** Returns how much the unit's departure lowers its node's excess, in half percentage points. */
export function relievedBy(assignment: Assignment, unit: number): number {
  const { problem, place } = assignment;
  const count = problem.resources.length;
  let sum = 0;
  for (let resource = 0; resource < count; resource += 1) {
    const figure = at(place, unit) * count + resource;
    const amount = at(problem.demand, unit * count + resource);
    sum += overfullWith(assignment, figure, 0) - overfullWith(assignment, figure, amount);
  }
  return sum;
}

/** Returns the nodes above their thresholds, as a plan reports them. */
export function fullNodes({ problem, used }: Assignment): readonly FullNode[] {
  const { nodes, resources, mark, capacity, pressure } = problem;
  return nodes.flatMap(({ name }, node) =>
    resources.flatMap((resource, position) => {
      const figure = node * resources.length + position;
      const usedShare = at(used, figure) / at(capacity, figure);
      const relieveAbove = at(mark, figure) / at(capacity, figure);
      if (usedShare <= relieveAbove + ROUNDING) return [];
      const excess = pressure[figure];
      const why = excess?.needsRelief && { pressure: { share: excess.share, limit: excess.limit } };
      return [{ name, resource: resource.name, usedShare, relieveAbove, ...why }];
    }),
  );
}

/** Whether the target stays within its thresholds after the unit arrives, and is not under pressure. */
export function keepsMarks({ problem, used }: Assignment, unit: number, target: number): boolean {
  const { mark, demand, resources, pressure } = problem;
  const count = resources.length;
  for (let resource = 0; resource < count; resource += 1) {
    const amount = at(demand, unit * count + resource);
    const figure = target * count + resource;
    if (pressure[figure] !== undefined) return false;
    if (amount > 0 && at(used, figure) + amount > at(mark, figure)) return false;
  }
  return true;
}

/** Whether the unit's origin was above its thresholds before any move. */
export function isFromFullNode(
  { problem: { mark, used, origin, resources } }: Assignment,
  unit: number,
): boolean {
  const first = at(origin, unit) * resources.length;
  return resources.some((_, resource) => at(used, first + resource) > at(mark, first + resource));
}
