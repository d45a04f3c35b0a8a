import type { JudgedRule } from '../scenario/document.ts';
import type { GuestMove } from '../world/tasks/task.ts';

/** Counts the violations of a placement rule. A migrating guest counts on both its source and its target. */
export function countViolations(
  rule: JudgedRule,
  nodeOf: (vmid: number) => string | undefined,
  inFlight: readonly GuestMove[],
): number {
  const locations = rule.guests.map((vmid) => {
    const targets = inFlight.filter((move) => move.vmid === vmid).map(({ target }) => target);
    const node = nodeOf(vmid);
    return new Set(node === undefined ? targets : [node, ...targets]);
  });
  switch (rule.type) {
    case 'apart':
      return guestCounts(locations).reduce((sum, count) => sum + count - 1, 0);
    case 'spread': {
      // Compare the fullest node with the emptiest node. To assume the worst case, count migrating guests
      // when finding the fullest node, and ignore them when finding the emptiest.
      const on = (node: string, guests: typeof locations) => guests.filter((nodes) => nodes.has(node)).length;
      const settled = locations.filter((nodes) => nodes.size === 1);
      const highest = Math.max(...rule.nodes.map((node) => on(node, locations)));
      const lowest = Math.min(...rule.nodes.map((node) => on(node, settled)));
      return Math.max(0, highest - lowest - 1);
    }
    case 'together': {
      const settled = rule.guests.map((vmid) => new Set([nodeOf(vmid)].filter((node) => node !== undefined)));
      return rule.guests.length - Math.max(0, ...guestCounts(settled));
    }
    case 'on':
      return locations.filter((nodes) => [...nodes].some((node) => !rule.nodes.includes(node))).length;
  }
}

/** Returns the number of guests per node, omitting nodes without guests. */
function guestCounts(locations: readonly ReadonlySet<string>[]): readonly number[] {
  const counts = new Map<string, number>();
  for (const place of locations) for (const node of place) counts.set(node, (counts.get(node) ?? 0) + 1);
  return [...counts.values()];
}
