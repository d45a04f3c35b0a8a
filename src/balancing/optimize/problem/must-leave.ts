import { leavesForDrain } from '../../constraints/movable-guests.ts';
import { ruleForbidding } from '../../constraints/placement-block.ts';
import type { Guest } from '../../model/cluster.ts';
import { isDrained, isExcludedNode } from '../../model/exclusions.ts';
import { pursues } from '../../model/goals.ts';
import type { BalanceSettings } from '../../model/plan.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import { haNodeBlock } from '../../rules/ha-placement.ts';
import { type Unit, unitGuests } from './unit.ts';

/** Counts the guests of a unit that must leave their node because of a drain or a rule. */
export function countMisplaced(unit: Unit, index: ClusterIndex, settings: BalanceSettings): number {
  const guests = unitGuests(unit);
  if (leavesForDrain(unit.guest, index)) return guests.length;
  if (!pursues(settings, 'Rules')) return 0;
  return guests.filter((guest) => ruleAgainstGuest(guest, index) !== undefined).length;
}

/** Names the rule that forbids the unit's current node, unless the unit has to leave for a drain anyway. */
export function ruleAgainst(unit: Unit, index: ClusterIndex): string | undefined {
  if (leavesForDrain(unit.guest, index)) return undefined;
  return unitGuests(unit)
    .map((guest) => ruleAgainstGuest(guest, index))
    .find((rule) => rule !== undefined);
}

/**
 * Names the required placement rule or strict HA node affinity that forbids the guest's node. An HA rule
 * counts only if HA has a better node for the guest.
 */
function ruleAgainstGuest(guest: Guest, index: ClusterIndex): string | undefined {
  const { vmid, node } = guest;
  const pin = ruleForbidding(vmid, node, index);
  if (pin) return `rule '${pin.name}'`;
  if (haNodeBlock(guest, node, index) === undefined) return undefined;
  const affinity = index.rulesOf(vmid).find((rule) => {
    if (rule.kind !== 'NodeAffinity' || !rule.strict) return false;
    return rule.nodes.some(({ name }) => name === node) === (rule.affinity === 'Negative');
  });
  return affinity && `HA rule '${affinity.name}'`;
}

/**
 * Counts the guests that must leave their node because of a drain or a Pin rule, but cannot move. Because of
 * these guests, no plan can complete the drain or satisfy the rule. Templates do not count.
 *
 * @param units The movable units.
 */
export function countStuckGuests(units: readonly Unit[], index: ClusterIndex): number {
  const movable = new Set(units.flatMap(unitGuests).map(({ vmid }) => vmid));
  return countedGuests(index).filter(
    (guest) =>
      !movable.has(guest.vmid) &&
      (isDrained(guest.node, index.settings.placement)
        ? leavesForDrain(guest, index)
        : ruleForbidding(guest.vmid, guest.node, index) !== undefined),
  ).length;
}

/** Counts the guests that have to leave a drained node, whether or not they can move. */
export function countUndrainedGuests(index: ClusterIndex): number {
  return countedGuests(index).filter((guest) => leavesForDrain(guest, index)).length;
}

function countedGuests({ cluster: { guests, unreadable }, settings }: ClusterIndex) {
  const all = [...guests.filter(({ template }) => !template), ...unreadable];
  return all.filter(({ node }) => !isExcludedNode(node, settings.exclusions));
}
