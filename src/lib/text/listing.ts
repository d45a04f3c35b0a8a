import { asSentence } from './sentence.ts';

/** How many items a list names by default. */
export const MAX_LISTED_ITEMS = 5;

/** Names the first items, and how many more there are: `pve1, pve2, pve3, pve4, pve5 and 7 more`. */
export function abbreviateList(
  items: readonly (string | number)[],
  maxItems = MAX_LISTED_ITEMS,
  separator = ', ',
): string {
  const more = items.length - maxItems;
  return items.slice(0, maxItems).join(separator) + (more > 0 ? ` and ${more} more` : '');
}

/**
 * States a reason, which speaks of one item, for the first item, and then names the others:
 * `dns: it is locked. The same goes for web, db.`
 */
export function describeAlike(
  [first, ...others]: readonly string[],
  reason: string,
  maxItems = MAX_LISTED_ITEMS,
  separator = ', ',
): string {
  const stated = `${first}: ${reason}`;
  if (others.length === 0) return stated;
  return extendToOthers(stated, abbreviateList(others, maxItems - 1, separator));
}

/** Ends a statement about one item, and adds the list of other items unless it is empty. */
export function extendToOthers(statement: string, otherItems: string): string {
  return present([asSentence(statement), otherItems !== '' && `The same goes for ${otherItems}.`]).join(' ');
}

/** Names alternatives: `pve1, pve2 or pve3`, or `pve1, pve2, pve3, pve4, pve5 or 7 more`. */
export function listAlternatives(items: readonly string[], maxItems = MAX_LISTED_ITEMS): string {
  const more = items.length - maxItems;
  const named = more > 0 ? [...items.slice(0, maxItems), `${more} more`] : items;
  return named.length < 2 ? named.join('') : `${named.slice(0, -1).join(', ')} or ${named.at(-1)}`;
}

/** Formats a count with its noun: `1 guest` or `3 guests`. */
export function countOf(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`;
}

/** Drops false and undefined from a list of conditional strings: `present([isLate && 'It is late.'])`. */
export function present(texts: readonly (string | false | undefined)[]): readonly string[] {
  return texts.filter((text) => text !== false && text !== undefined);
}
