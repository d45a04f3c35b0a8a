import { abbreviateList } from '../../../lib/text/listing.ts';

/** A set of VLAN IDs. Bit n stands for VLAN n. */
export type VlanSet = bigint;

const MAX_VLAN = 4094;

export const NO_VLANS: VlanSet = 0n;
export const ALL_VLANS: VlanSet = range(1, MAX_VLAN);

function range(first: number, last: number): VlanSet {
  const [low, high] = [Math.max(1, first), Math.min(MAX_VLAN, last)];
  return low > high ? NO_VLANS : ((1n << BigInt(high - low + 1)) - 1n) << BigInt(low);
}

/** Parses IDs and ranges with any separator, such as `10 20 100-199` or `10;20`. */
export function parseVlans(list: string | number = ''): VlanSet {
  return [...String(list).matchAll(/(\d{1,9})(?:-(\d{1,9}))?/g)].reduce(
    (set, [, first, last = first]) => set | range(Number(first), Number(last)),
    NO_VLANS,
  );
}

/** Formats a set, such as `10, 100-199`. */
export function formatVlans(set: VlanSet): string {
  const bits = set.toString(2);
  const runs = [...bits.matchAll(/1+/g)].map(({ index, 0: { length } }) => {
    const last = bits.length - 1 - index;
    return length === 1 ? `${last}` : `${last - length + 1}-${last}`;
  });
  return abbreviateList(runs.reverse());
}

export function hasSeveralVlans(set: VlanSet): boolean {
  return (set & (set - 1n)) !== 0n;
}
