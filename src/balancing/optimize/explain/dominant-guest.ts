import { descending, minBy, sumBy } from '../../../lib/collections.ts';
import { comparedLoad, heldLoad } from '../../load/load.ts';
import type { Cluster, Guest, OnlineNode } from '../../model/cluster.ts';
import { byVmid, compareGuests } from '../../model/order.ts';
import type { DominantGuest } from '../../model/plan-findings.ts';
import { EPSILON } from '../problem/spread-goals.ts';
import type { Assignment } from '../state/assignment.ts';
import { spreadOf, utilizationOf } from '../state/spread.ts';

/** More guests than this would not fit into a message. */
const MAX_GUESTS = 3;

/**
 * Returns the guests that make a spread above the tolerance, the widest spread first. Each alone uses more than the
 * tolerance, and without it, its node would be within the tolerance of the idlest one. The busiest node must have one.
 *
 * @param hasBoundGuests Whether the policy's settings keep guests from moving. A guest is then blamed only if the spread
 *   would remain after all other guests had left its node.
 */
export function findDominantGuests(
  { guests }: Cluster,
  present: Assignment,
  hasBoundGuests = false,
): readonly DominantGuest[] {
  const { resources, nodes, isCounted, tolerance } = present.problem;
  const counted = [...nodes.entries()].filter(([position]) => isCounted[position]);
  const found = resources.flatMap(({ name: resource }, position) => {
    const spread = spreadOf(present, position);
    if (spread <= tolerance + EPSILON) return [];
    const dominantOn = (node: OnlineNode, lead: number): readonly DominantGuest[] => {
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
      if (usedShare <= tolerance || lead - usedShare > tolerance) return [];
      const othersShare = sumBy(here, shareOf) - usedShare;
      const leadAlone = lead - (othersShare * counted.length) / (counted.length - 1);
      if (hasBoundGuests && leadAlone <= tolerance) return [];
      return [{ vmid: largest.vmid, name: largest.name, node: node.name, resource, usedShare }];
    };
    const loads = counted
      .map(([each, node]) => ({ node, share: utilizationOf(present, each)[position] ?? 0 }))
      .sort(descending(({ share }) => share));
    const [busiest, ...others] = loads;
    const first = busiest === undefined ? [] : dominantOn(busiest.node, spread);
    if (busiest === undefined || first.length === 0) return [];
    const further = others
      .map(({ node, share }) => ({ node, lead: spread - (busiest.share - share) }))
      .filter(({ lead }) => lead > tolerance + EPSILON)
      .slice(0, MAX_GUESTS - 1)
      .flatMap(({ node, lead }) => dominantOn(node, lead));
    return [{ spread, guests: [...first, ...further].sort(byVmid) }];
  });
  return found.sort(descending(({ spread }) => spread)).flatMap((each) => each.guests);
}
