import { unique } from '../../lib/collections.ts';
import { isLiteralGlob, matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { similarName } from '../../lib/text/similar-name.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import type { Cluster } from '../model/cluster.ts';
import { EXCLUSION_LISTS, type ExclusionEntry, type ExclusionLists } from '../model/exclusion-kinds.ts';
import { compareNames } from '../model/order.ts';
import type { PlacementProblem } from '../model/plan.ts';

/**
 * Reports one problem for each exclusion list with entries that match nothing. Users rely on exclusions, so a
 * misspelled one must not go unnoticed.
 */
export function findUnmatchedExclusions(
  cluster: Cluster,
  exclusions: ExclusionLists,
): readonly PlacementProblem[] {
  return unmatchedByList(cluster, exclusions).flatMap(({ list, entries, isUncertain }) => {
    const problems = listProblem(list, describeNoMatch(isUncertain), entries, 'Unmatched');
    return isUncertain ? problems.map((problem) => ({ ...problem, isUncertain })) : problems;
  });
}

export function describeNoMatch(isUncertain: boolean): string {
  return `has entries that match ${isUncertain ? 'none of the guests that could be read' : 'nothing now'}`;
}

/** Returns one problem that lists the entries, or no problem if there are no entries. */
export function listProblem(
  subject: string,
  reason: string,
  entries: readonly string[],
  kind: PlacementProblem['kind'] = 'Conflict',
): readonly PlacementProblem[] {
  return entries.length === 0
    ? []
    : [{ subject, kind, reason: `${reason}: ${withoutBackticks(abbreviateList(entries))}` }];
}

/** Returns the unmatched exclusions that resemble an existing name: `pve01 (did you mean pve1?)`. */
export function misspelledExclusions(cluster: Cluster, exclusions: ExclusionLists): readonly string[] {
  return unmatchedByList(cluster, exclusions).flatMap(({ misspelled }) => misspelled);
}

/** Returns the unmatched entries in the lists of exclusions or of a rule's guests, sorted by the list's name. */
export function unmatchedByList(
  cluster: Cluster,
  lists: ExclusionLists,
  guests = [...cluster.guests, ...cluster.unreadable],
) {
  const nodes = cluster.nodes.map(({ name }) => name);
  return EXCLUSION_LISTS.map(([list, { ofGuest, lacksValuesIn, matches, namesOf }]) => {
    const entries = lists[list] ?? [];
    const values = entries.length === 0 ? [] : unique(ofGuest ? guests.flatMap(ofGuest.valuesOf) : nodes);
    const isMatched = (entry: ExclusionEntry) => values.some((value) => matches([entry], value, cluster));
    const names = namesOf === 'nothing' ? [] : values.map(String);
    const missing = entries.filter((entry) => !isMatched(entry)).map(String);
    return { list, ...withSuggestions(missing, names), isUncertain: lacksValuesIn?.(cluster) === true };
  }).sort((left, right) => compareNames(left.list, right.list));
}

/** Returns the globs that match none of the names, each with a suggestion if a similar name exists. */
export function unmatched(globs: readonly string[], names: readonly string[]): readonly string[] {
  const entries = globs.filter((glob) => !names.some((name) => matchesAnyGlob([glob], name)));
  return withSuggestions(entries, names).entries;
}

/**
 * Returns the entries of a node list that match no node. Wildcard patterns are returned only if the whole
 * list matches no node.
 */
export function missingNodes(globs: readonly string[], names: readonly string[]): readonly string[] {
  const isEmpty = !names.some((name) => matchesAnyGlob(globs, name));
  return unmatched(isEmpty ? globs : globs.filter(isLiteralGlob), names);
}

/** Adds to each entry the existing name that the user probably meant. `misspelled` has only the entries with one. */
function withSuggestions(missing: readonly string[], existing: readonly string[]) {
  const names = existing.toSorted(compareNames);
  const similar = missing.map((entry) => similarName(entry, names));
  const entries = missing.map((entry, at) =>
    similar[at] ? `${entry} (did you mean ${similar[at]}?)` : entry,
  );
  return { entries, misspelled: entries.filter((_, at) => similar[at]) };
}
