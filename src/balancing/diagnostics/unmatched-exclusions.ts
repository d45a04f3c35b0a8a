import { isLiteralGlob, matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { similarName } from '../../lib/text/similar-name.ts';
import type { Cluster } from '../model/cluster.ts';
import { matchesAnyName, matchesAnyTag } from '../model/exclusions.ts';
import { compareNames } from '../model/order.ts';
import type { Exclusions, PlacementProblem } from '../model/plan.ts';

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
  exclusions: Exclusions,
): readonly PlacementProblem[] {
  return unmatchedByList(cluster, exclusions).flatMap(([subject, entries]) =>
    listProblem(subject, 'has entries that match nothing now', entries.map(describeUnmatched), 'Unmatched'),
  );
}

/** Returns one problem that lists the entries, or no problem if there are no entries. */
export function listProblem(
  subject: string,
  reason: string,
  entries: readonly string[],
  kind: PlacementProblem['kind'] = 'Conflict',
): readonly PlacementProblem[] {
  return entries.length === 0 ? [] : [{ subject, kind, reason: `${reason}: ${abbreviateList(entries)}` }];
}

/** Returns the unmatched exclusions that resemble an existing name: `PVE1 (did you mean pve1?)`. */
export function misspelledExclusions(cluster: Cluster, exclusions: Exclusions): readonly string[] {
  return unmatchedByList(cluster, exclusions).flatMap(([, entries]) =>
    entries.filter(({ similar }) => similar !== undefined).map(describeUnmatched),
  );
}

function unmatchedByList(
  cluster: Cluster,
  exclusions: Exclusions,
): readonly (readonly [keyof Exclusions, readonly Unmatched[]])[] {
  if (Object.values(exclusions).every((list) => (list?.length ?? 0) === 0)) return [];
  const { nodes, guests, unreadable } = cluster;
  const all = [...guests, ...unreadable];
  const known = new Set(all.map(({ vmid }) => vmid));
  const nodeNames = nodes.map(({ name }) => name);
  const guestNames = exclusions.names ? all.flatMap(({ name }) => name ?? []) : [];
  const poolNames = all.flatMap(({ pool }) => pool || []);
  const guestTags = all.flatMap(({ tags }) => tags ?? []);
  const guestTypes = guests.map(({ type }) => type);
  const unknown = exclusions.vmids.filter((vmid) => !known.has(vmid));
  return [
    ['names', findUnmatched(exclusions.names ?? [], guestNames, matchesAnyName)],
    ['nodes', findUnmatched(exclusions.nodes, nodeNames)],
    ['pools', findUnmatched(exclusions.pools, poolNames)],
    ['tags', findUnmatched(exclusions.tags, guestTags, (globs, tag) => matchesAnyTag(globs, tag, cluster))],
    ['types', findUnmatched(exclusions.types, guestTypes)],
    ['vmids', unknown.map((vmid) => ({ entry: String(vmid), similar: undefined }))],
  ];
}

/** Returns the globs that match none of the names, each with a suggestion if a similar name exists. */
export function unmatched(globs: readonly string[], names: readonly string[]): readonly string[] {
  return findUnmatched(globs, names).map(describeUnmatched);
}

/**
 * Returns the entries of a node list that match no node. Wildcard patterns are returned only if the whole
 * list matches no node.
 */
export function missingNodes(globs: readonly string[], names: readonly string[]): readonly string[] {
  const isEmpty = !names.some((name) => matchesAnyGlob(globs, name));
  return unmatched(isEmpty ? globs : globs.filter(isLiteralGlob), names);
}

function findUnmatched(
  globs: readonly string[],
  given: readonly string[],
  matches: (globs: readonly string[], name: string) => boolean = matchesAnyGlob,
): readonly Unmatched[] {
  const names = [...new Set(given)].sort(compareNames);
  return globs
    .filter((glob) => !names.some((name) => matches([glob], name)))
    .map((entry) => ({
      entry,
      similar:
        names.find((name) => matchesAnyGlob([entry.toLowerCase()], name.toLowerCase())) ??
        similarName(entry, names),
    }));
}

function describeUnmatched({ entry, similar }: Unmatched): string {
  return similar === undefined ? entry : `${entry} (did you mean ${similar}?)`;
}
