import { descending } from '../../../lib/collections.ts';
import { formatPercent } from '../../../lib/percent.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { RESOURCE_NAMES } from '../../load/load-messages.ts';
import type { PlacementProblem } from '../../model/plan.ts';
import { demandOn, resourceIndex, slotOf } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import { type Assignment, isMisplaced } from '../state/assignment.ts';
import { fullResources } from '../state/full-nodes.ts';
import { utilizationOf } from '../state/spread.ts';

/**
 * Reports a drain that pushes other nodes above `relieveAbove`, and suggests guests to shut down to free
 * capacity.
 */
export function overfillProblems(now: Assignment, end: Assignment): readonly PlacementProblem[] {
  const { problem, place } = end;
  if (problem.isCounted.every((counts) => counts)) return [];
  const filled = problem.nodes
    .flatMap((_, node) =>
      fullResources(end, node).map((full) => ({
        ...full,
        node,
        position: resourceIndex(problem, full.resource),
      })),
    )
    .filter(({ node, position, usedShare }) => usedShare > (utilizationOf(now, node)[position] ?? 0) + 1e-6);
  if (filled.length === 0) return [];
  const chosen = new Set(
    [...problem.units.keys()].filter((unit) => isMisplaced(end, unit) && !problem.memoryBudget.stopped[unit]),
  );
  for (const { node, position, usedShare, relieveAbove } of filled) {
    const demandOf = (unit: number) => demandOn(problem, unit, position, node);
    let excess = (usedShare - relieveAbove) * at(problem.capacity, slotOf(problem, node, position));
    const there = [...place.keys()].filter((unit) => at(place, unit) === node && !chosen.has(unit));
    // Pick the largest guests first, and finish with the smallest guest that covers the remaining excess.
    for (const unit of there.sort(descending(demandOf))) {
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
      reason: `asks for a drain that will fill ${abbreviateList(nodes)}, above the limit in spec.relieveAbove; to avoid that, shut down ${guests.length === 1 ? 'guest' : 'guests'} ${abbreviateList(guests)}`,
    },
  ];
}
