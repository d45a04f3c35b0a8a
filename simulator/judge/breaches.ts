import type { JudgedRule } from '../scenario/document.ts';
import type { GuestMove } from '../world/task.ts';

/** Counts the violations of a rule. A migrating guest counts as being on both nodes. */
export function breaches(
  rule: JudgedRule,
  nodeOf: (vmid: number) => string | undefined,
  underWay: readonly GuestMove[],
): number {
  const places = rule.guests.map((vmid) => {
    const targets = underWay.filter((move) => move.vmid === vmid).map(({ target }) => target);
    const node = nodeOf(vmid);
    return new Set(node === undefined ? targets : [node, ...targets]);
  });
  switch (rule.type) {
    case 'apart':
      return crowds(places).reduce((sum, count) => sum + count - 1, 0);
    case 'spread': {
      // Assume the worst case: a migrating guest counts towards the highest count but not the lowest.
      const on = (node: string, guests: typeof places) => guests.filter((nodes) => nodes.has(node)).length;
      const settled = places.filter((nodes) => nodes.size === 1);
      const highest = Math.max(...rule.nodes.map((node) => on(node, places)));
      const lowest = Math.min(...rule.nodes.map((node) => on(node, settled)));
      return Math.max(0, highest - lowest - 1);
    }
    case 'together': {
      const settled = rule.guests.map((vmid) => new Set([nodeOf(vmid)].filter((node) => node !== undefined)));
      return rule.guests.length - Math.max(0, ...crowds(settled));
    }
    case 'on':
      return places.filter((nodes) => [...nodes].some((node) => !rule.nodes.includes(node))).length;
  }
}

/** The number of guests on each node that has any. */
function crowds(places: readonly ReadonlySet<string>[]): readonly number[] {
  const counts = new Map<string, number>();
  for (const place of places) for (const node of place) counts.set(node, (counts.get(node) ?? 0) + 1);
  return [...counts.values()];
}
