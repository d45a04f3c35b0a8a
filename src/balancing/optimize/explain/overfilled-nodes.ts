import { formatPercent } from '../../../lib/percent.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { RESOURCE_NAMES } from '../../load/load-messages.ts';
import type { FullNode, PlacementProblem } from '../../model/plan.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, isMisplaced } from '../state/assignment.ts';
import { fullNodes } from '../state/full-nodes.ts';
import { utilizationOf } from '../state/spread.ts';

/**
 * Reports a drain that pushes other nodes above `relieveAbove`, and suggests guests to shut down to free
 * capacity.
 */
export function overfillProblems(now: Assignment, end: Assignment): readonly PlacementProblem[] {
  const { problem, place } = end;
  if (problem.isCounted.every((counts) => counts)) return [];
  const nodeOf = new Map(problem.nodes.map(({ name }, node) => [name, node]));
  const position = ({ name }: FullNode) => nodeOf.get(name) ?? -1;
  const resourceOf = ({ resource }: FullNode) => problem.resources.findIndex(({ name }) => name === resource);
  const filled = fullNodes(end).filter(
    (full) => full.usedShare > (utilizationOf(now, position(full))[resourceOf(full)] ?? 0) + 1e-6,
  );
  if (filled.length === 0) return [];
  const count = problem.resources.length;
  const chosen = new Set(
    [...problem.units.keys()].filter((unit) => isMisplaced(end, unit) && !problem.memoryBudget.stopped[unit]),
  );
  for (const full of filled) {
    const [node, resource] = [position(full), resourceOf(full)];
    const demandOf = (unit: number) => at(problem.demand, unit * count + resource);
    let excess = (full.usedShare - full.relieveAbove) * at(problem.capacity, node * count + resource);
    const there = [...place.keys()].filter((unit) => at(place, unit) === node && !chosen.has(unit));
    // Pick the largest guests first, and finish with the smallest guest that covers the remaining excess.
    for (const unit of there.sort((one, other) => demandOf(other) - demandOf(one) || one - other)) {
      if (excess <= 0) break;
      const smallest = there.findLast((each) => !chosen.has(each) && demandOf(each) >= excess) ?? unit;
      chosen.add(smallest);
      excess -= demandOf(smallest);
    }
  }
  const nodes = filled.map(
    ({ name, resource, usedShare }) =>
      `${name} to ${formatPercent(usedShare)} of its ${RESOURCE_NAMES[resource]}`,
  );
  const guests = [...chosen]
    .flatMap((unit) => problem.units[unit]?.guest.vmid ?? [])
    .sort((one, other) => one - other);
  return [
    {
      subject: 'drainNodes',
      kind: filled.some(({ resource }) => resource === 'memory') ? 'Overfill' : 'Overload',
      reason: `fills ${abbreviateList(nodes)}, which is above relieveAbove; to make room, shut down ${abbreviateList(guests.map(String))}`,
    },
  ];
}
