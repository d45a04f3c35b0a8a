import { unique } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import type { Cluster, Guest, UnreadableGuest } from './cluster.ts';
import { matchesAnyName, matchesAnyTag, type TagStyle } from './name-matching.ts';

/** An entry of an exclusion list, or a value that entries are compared with. */
export type ExclusionEntry = string | number;

/** How one list of `spec.exclusions` works. */
export interface ExclusionKind<Entry extends ExclusionEntry = ExclusionEntry> {
  /** Returns every value in the cluster that an entry could match. */
  valuesIn(cluster: Cluster): readonly Entry[];
  /** Whether `valuesIn` may lack a value, as it does while a node reports no statistics. */
  lacksValuesIn?(cluster: Cluster): boolean;
  matches(entries: readonly Entry[], value: Entry, style: TagStyle): boolean;
  /** Absent if the list excludes nodes. */
  readonly ofGuest?: {
    valuesOf(guest: Guest): readonly Entry[];
    /** Completes "it is excluded by". */
    describe(value: Entry): string;
  };
  /** What the entries are names of, or `nothing` if an anonymised snapshot may keep them as they are. */
  readonly namesOf: 'node' | 'guest' | 'tag' | 'pool' | 'nothing';
}

function byGuest<Entry extends ExclusionEntry>(
  valuesOf: (guest: Guest | UnreadableGuest) => readonly Entry[],
  describe: (value: Entry) => string,
): Pick<ExclusionKind<Entry>, 'valuesIn' | 'ofGuest'> {
  return {
    valuesIn: ({ guests, unreadable }) => [...guests, ...unreadable].flatMap(valuesOf),
    ofGuest: { valuesOf, describe },
  };
}

const isListed = (entries: readonly ExclusionEntry[], value: ExclusionEntry) => entries.includes(value);

/**
 * The lists of `spec.exclusions`. A guest that several lists match is reported with the first of them.
 * `src/policy/settings.ts` fails to compile if the CRD has a list without a row here.
 */
const EXCLUSION_KINDS = {
  nodes: {
    valuesIn: ({ nodes }) => nodes.map(({ name }) => name),
    matches: matchesAnyName,
    namesOf: 'node',
  },
  vmids: {
    ...byGuest(
      ({ vmid }) => [vmid],
      () => 'VMID',
    ),
    matches: isListed,
    namesOf: 'nothing',
  },
  types: {
    ...byGuest(
      (guest) => ('type' in guest ? [guest.type] : []),
      () => 'type',
    ),
    lacksValuesIn: ({ unreadable }) => unreadable.length > 0,
    matches: isListed,
    namesOf: 'nothing',
  },
  names: {
    ...byGuest(
      ({ name }) => (name === undefined ? [] : [name]),
      () => 'name',
    ),
    lacksValuesIn: ({ guests, unreadable }) =>
      guests.some(({ isNameUnknown }) => isNameUnknown) || unreadable.some(({ name }) => name === undefined),
    matches: matchesAnyName,
    namesOf: 'guest',
  },
  tags: {
    ...byGuest(
      ({ tags = [] }) => tags,
      (tag) => `its tag ${tag}`,
    ),
    matches: matchesAnyTag,
    namesOf: 'tag',
  },
  pools: {
    ...byGuest(
      ({ pool }) => (pool ? [pool] : []),
      (pool) => `its pool ${pool}`,
    ),
    matches: matchesAnyGlob,
    namesOf: 'pool',
  },
} satisfies Record<string, ExclusionKind>;

/** The name of a list in `spec.exclusions`. */
export type ExclusionList = keyof typeof EXCLUSION_KINDS;

export type ExclusionLists = { readonly [List in ExclusionList]?: readonly ExclusionEntry[] };

/** The rows of `EXCLUSION_KINDS`, in order. */
export const EXCLUSION_LISTS = Object.entries<ExclusionKind>(EXCLUSION_KINDS) as readonly (readonly [
  ExclusionList,
  ExclusionKind,
])[];

/** Returns exclusions that exclude whatever one of the given ones does. */
export function mergeExclusions<T extends ExclusionLists>(first: T, others: readonly T[]): T {
  const union = (list: ExclusionList) => unique([first, ...others].flatMap((each) => each[list] ?? []));
  return { ...first, ...Object.fromEntries(EXCLUSION_LISTS.map(([list]) => [list, union(list)])) };
}
