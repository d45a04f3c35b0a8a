import { minBy, sumBy } from '../../../lib/collections.ts';
import { comparedLoad, heldLoad } from '../../load/load.ts';
import type { Cluster, Guest } from '../../model/cluster.ts';
import { compareGuests } from '../../model/order.ts';
import type { DominantGuest } from '../../model/plan-findings.ts';
import { EPSILON } from '../problem/spread-goals.ts';
import type { Assignment } from '../state/assignment.ts';
import { spreadOf, utilizationOf } from '../state/spread.ts';

/**
 * Returns the guest that makes a spread above the tolerance, if one does: it alone uses more than the tolerance, and
 * without it, its node would be within the tolerance of the idlest one. The widest such spread counts.
 *
 * @param hasBoundGuests Whether the policy's settings keep guests from moving. A guest is then blamed only if the spread
 *   would remain after all other guests had left its node.
 */
export function findDominantGuest(
  { guests }: Cluster,
  present: Assignment,
  hasBoundGuests = false,
): DominantGuest | undefined {
  const { resources, nodes, isCounted, tolerance } = present.problem;
  const counted = [...nodes.entries()].filter(([position]) => isCounted[position]);
  const found = resources.flatMap(({ name: resource }, position) => {
    const spread = spreadOf(present, position);
    const node = minBy(counted, ([each]) => -(utilizationOf(present, each)[position] ?? 0))?.[1];
    if (node === undefined || spread <= tolerance + EPSILON) return [];
    const shareOf = (guest: Guest) => {
      const { busyCpus, memoryBytes } = heldLoad(guest, comparedLoad(guest));
      return resource === 'cpu'
        ? busyCpus / node.stats.cpuThreads
        : memoryBytes / node.stats.memoryTotalBytes;
    };
    const here = guests.filter((guest) => guest.node === node.name).sort(compareGuests);
    const largest = minBy(here, (guest) => -shareOf(guest));
    if (largest === undefined) return [];
    const usedShare = shareOf(largest);
    if (usedShare <= tolerance || spread - usedShare > tolerance) return [];
    const othersShare = sumBy(here, shareOf) - usedShare;
    const spreadAlone = spread - (othersShare * counted.length) / (counted.length - 1);
    if (hasBoundGuests && spreadAlone <= tolerance) return [];
    const { vmid, name } = largest;
    return [{ spread, guest: { vmid, name, node: node.name, resource, usedShare } }];
  });
  return minBy(found, ({ spread }) => -spread)?.guest;
}
