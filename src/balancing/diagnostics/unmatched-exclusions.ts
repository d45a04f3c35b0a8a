import { unique } from '../../lib/collections.ts';
import { isLiteralGlob, matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { similarName } from '../../lib/text/similar-name.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import type { Cluster } from '../model/cluster.ts';
import { EXCLUSION_LISTS, type ExclusionEntry, type ExclusionLists } from '../model/exclusion-kinds.ts';
import { compareNames } from '../model/order.ts';
import type { PlacementProblem } from '../model/plan.ts';

/** An entry of a list that matches nothing in the cluster. */
interface Unmatched {
  readonly entry: string;
  /** An existing name that the user probably meant. */
  readonly similar: string | undefined;
}

/**
 * Reports one problem for each exclusion list with entries that match nothing. Users rely on exclusions, so a
 * misspelled one must not go unnoticed.
 */
export function findUnmatchedExclusions(
  cluster: Cluster,
  exclusions: ExclusionLists,
): readonly PlacementProblem[] {
  return unmatchedByList(cluster, exclusions).flatMap(([subject, entries, isUncertain]) => {
    const reason = `has entries that match ${isUncertain ? 'none of the guests that could be read' : 'nothing now'}`;
    const problems = listProblem(subject, reason, entries.map(describeUnmatched), 'Unmatched');
    return isUncertain ? problems.map((problem) => ({ ...problem, isUncertain })) : problems;
  });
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
  return unmatchedByList(cluster, exclusions).flatMap(([, entries]) =>
    entries.filter(({ similar }) => similar !== undefined).map(describeUnmatched),
  );
}

/** Returns each list's name, its unmatched entries and whether they are uncertain, sorted by that name. */
function unmatchedByList(cluster: Cluster, exclusions: ExclusionLists) {
  return EXCLUSION_LISTS.map(([list, { valuesIn, lacksValuesIn, matches, namesOf }]) => {
    const entries = exclusions[list] ?? [];
    const values = entries.length === 0 ? [] : unique(valuesIn(cluster));
    const isMatched = (entry: ExclusionEntry) => values.some((value) => matches([entry], value, cluster));
    const names = namesOf === 'nothing' ? [] : values.map(String);
    const missing = entries.filter((entry) => !isMatched(entry)).map(String);
    return [list, withSuggestions(missing, names), lacksValuesIn?.(cluster)] as const;
  }).sort(([left], [right]) => compareNames(left, right));
}

/** Returns the globs that match none of the names, each with a suggestion if a similar name exists. */
export function unmatched(globs: readonly string[], names: readonly string[]): readonly string[] {
  const entries = globs.filter((glob) => !names.some((name) => matchesAnyGlob([glob], name)));
  return withSuggestions(entries, names).map(describeUnmatched);
}

/**
 * Returns the entries of a node list that match no node. Wildcard patterns are returned only if the whole
 * list matches no node.
 */
export function missingNodes(globs: readonly string[], names: readonly string[]): readonly string[] {
  const isEmpty = !names.some((name) => matchesAnyGlob(globs, name));
  return unmatched(isEmpty ? globs : globs.filter(isLiteralGlob), names);
}

function withSuggestions(entries: readonly string[], existing: readonly string[]): readonly Unmatched[] {
  const names = [...new Set(existing)].sort(compareNames);
  return entries.map((entry) => ({
    entry,
    similar:
      names.find((name) => matchesAnyGlob([entry.toLowerCase()], name.toLowerCase())) ??
      similarName(entry, names),
  }));
}

function describeUnmatched({ entry, similar }: Unmatched): string {
  return similar === undefined ? entry : `${entry} (did you mean ${similar}?)`;
}
