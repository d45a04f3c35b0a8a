import { indexBy } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { Cluster } from '../model/cluster.ts';
import { isDrained } from '../model/exclusions.ts';
import { byVmid } from '../model/order.ts';
import type { Violation } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import type { PlacedGuest } from '../rules/rule-behavior.ts';
import { RULE_TYPES } from '../rules/rule-types.ts';

/**
 * Finds the required rules that the current placement breaks, and the drained nodes that still have guests.
 */
export function findViolations(
  { guests, unreadable }: Cluster,
  { placementRules, settings }: ClusterIndex,
): readonly Violation[] {
  const { placement } = settings;
  const required = placementRules.filter(({ enforcement }) => enforcement === 'Required');
  if (required.length === 0 && placement.drainNodes.length === 0) return [];
  const placed = [...guests.filter(({ template }) => !template), ...unreadable.filter(({ node }) => node)];
  const known = indexBy(placed, ({ vmid }) => vmid);
  const broken = required.flatMap((rule) => {
    const members = rule.vmids.flatMap((vmid) => known.get(vmid) ?? []);
    const offenders = RULE_TYPES[rule.type].findOffenders(rule, members);
    if (offenders.length === 0) return [];
    return { subject: `rule '${rule.name}'`, reason: `is violated by ${describePlaces(offenders)}` };
  });
  const left = placed.filter(({ node }) => isDrained(node, placement));
  if (left.length === 0) return broken;
  return [
    ...broken,
    { subject: 'drainNodes', reason: `has nodes that are not empty yet (${describePlaces(left)})` },
  ];
}

function describePlaces(guests: readonly PlacedGuest[]): string {
  const places = guests.toSorted(byVmid).map(({ vmid, node }) => `${vmid} on ${node}`);
  return `${places.length === 1 ? 'guest' : 'guests'} ${abbreviateList(places, 3)}`;
}
