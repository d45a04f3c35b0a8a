import { getOrCreate, unique } from '../../lib/collections.ts';
import { isLiteralGlob, matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList, MAX_LISTED_ITEMS } from '../../lib/text/listing.ts';
import { indexSimilarNames } from '../../lib/text/similar-name.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import type { Cluster } from '../model/cluster.ts';
import {
  EXCLUSION_LISTS,
  type ExclusionEntry,
  type ExclusionKind,
  type ExclusionList,
  type ExclusionLists,
} from '../model/exclusion-kinds.ts';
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
  return createListCheck(cluster)(exclusions).flatMap(({ list, isUncertain, ...found }) => {
    const entries = withSuggestions(found);
    const reason = describeNoMatch(entries, isUncertain, list === 'nodes' ? 'no node' : 'no guest');
    const problems = listProblem(list, reason, entries, 'Unmatched');
    return isUncertain ? problems.map((problem) => ({ ...problem, isUncertain })) : problems;
  });
}

export function describeNoMatch(entries: readonly string[], isUncertain: boolean, none = 'nothing'): string {
  const phrase = entries.length === 1 ? 'has an entry that matches' : 'has entries that match';
  return `${phrase} ${isUncertain ? 'no guest so far (some guests cannot be read at present)' : none}`;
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
  return createListCheck(cluster)(exclusions).flatMap(({ missing, suggest }) =>
    missing.flatMap((entry) => describeMisspelled(entry, suggest) ?? []),
  );
}

/**
 * Returns a function that finds the unmatched entries in the lists of exclusions or of a rule's guests, sorted by the
 * list's name. All its calls share the work of collecting and indexing the guests' values.
 */
export function createListCheck(cluster: Cluster, guests = [...cluster.guests, ...cluster.unreadable]) {
  const nodes = cluster.nodes.map(({ name }) => name);
  const indexes = new Map<ExclusionList, ReturnType<typeof indexValues>>();
  return (lists: ExclusionLists) =>
    EXCLUSION_LISTS.flatMap(([list, kind]) => {
      const entries = lists[list] ?? [];
      if (entries.length === 0) return [];
      const { candidatesFor, suggest } = getOrCreate(indexes, list, () => {
        const values = kind.ofGuest ? guests.flatMap(kind.ofGuest.valuesOf) : nodes;
        return indexValues(unique([...values, ...(kind.unusedValuesIn?.(cluster) ?? [])]), kind);
      });
      const isMatched = (entry: ExclusionEntry) =>
        candidatesFor(entry).some((value) => kind.matches([entry], value, cluster));
      const missing = entries.filter((entry) => !isMatched(entry)).map(String);
      return { list, missing, suggest, isUncertain: kind.lacksValuesIn?.(cluster) === true };
    }).sort((left, right) => compareNames(left.list, right.list));
}

function indexValues(values: readonly ExclusionEntry[], { namesOf }: ExclusionKind) {
  const keyOf = (value: ExclusionEntry) => String(value).toLowerCase();
  const byKey = Map.groupBy(values, keyOf);
  return {
    /** Returns the values that an entry may match. Without a wildcard, they differ from it at most in letter case. */
    candidatesFor: (entry: ExclusionEntry) =>
      isLiteralGlob(String(entry)) ? (byKey.get(keyOf(entry)) ?? []) : values,
    suggest: suggestionsFrom(namesOf === 'nothing' ? [] : values.map(String)),
  };
}

/** Returns the globs that match none of the names, with suggestions of similar names. */
export function unmatched(globs: readonly string[], names: readonly string[]): readonly string[] {
  const missing = globs.filter((glob) => !names.some((name) => matchesAnyGlob([glob], name)));
  return withSuggestions({ missing, suggest: suggestionsFrom(names) });
}

/**
 * Returns the entries of a node list that match no node. Wildcard patterns are returned only if the whole
 * list matches no node.
 */
export function missingNodes(globs: readonly string[], names: readonly string[]): readonly string[] {
  const isEmpty = !names.some((name) => matchesAnyGlob(globs, name));
  return unmatched(isEmpty ? globs : globs.filter(isLiteralGlob), names);
}

/** Returns the existing name that the user probably meant by an entry. */
type Suggest = (entry: string) => string | undefined;

interface Unmatched {
  readonly missing: readonly string[];
  readonly suggest: Suggest;
}

/** The index is built for the first entry that needs it, because most policies have none. */
function suggestionsFrom(existing: readonly string[]): Suggest {
  let find: Suggest | undefined;
  return (entry) => {
    find ??= indexSimilarNames(existing.toSorted(compareNames));
    return find(entry);
  };
}

/** Adds the existing name that the user probably meant to each entry that a message names. The others are only counted. */
export function withSuggestions({ missing, suggest }: Unmatched): readonly string[] {
  return missing.map((entry, at) => {
    if (/\.[*+]|[\^$|]/.test(entry)) return `${entry} (patterns use *, and are not regular expressions)`;
    return (at < MAX_LISTED_ITEMS && describeMisspelled(entry, suggest)) || entry;
  });
}

function describeMisspelled(entry: string, suggest: Suggest): string | undefined {
  const meant = suggest(entry);
  return meant && `${entry} (did you mean ${meant}?)`;
}
