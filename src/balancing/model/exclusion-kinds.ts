import { unique } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import type { Cluster, GuestType } from './cluster.ts';
import { matchesAnyName, matchesAnyTag, type TagStyle } from './name-matching.ts';

/** An entry of an exclusion list, or a value that entries are compared with. */
export type ExclusionEntry = string | number;

/** What exclusions match a guest by. An unreadable guest, and a guest in a report, lack some of it. */
export interface ExcludableGuest {
  readonly vmid: number;
  readonly type?: GuestType;
  readonly name?: string | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly pool?: string | undefined;
}

/** How one list of `spec.exclusions` works. */
export interface ExclusionKind<Entry extends ExclusionEntry = ExclusionEntry> {
  /** Whether a guest's value may be unknown, as it is while a node reports no statistics. */
  lacksValuesIn?(cluster: Cluster): boolean;
  /** Returns the values that exist although no guest has them now, such as the pool of short-lived guests. */
  unusedValuesIn?(cluster: Cluster): readonly Entry[];
  matches(entries: readonly Entry[], value: Entry, style: TagStyle): boolean;
  /** Absent if the list excludes nodes. */
  readonly ofGuest?: {
    valuesOf(guest: ExcludableGuest): readonly Entry[];
    /** Completes "it is excluded by". */
    describe(value: Entry): string;
  };
  /** What the entries are names of, or `nothing` if an anonymised snapshot may keep them as they are. */
  readonly namesOf: 'node' | 'guest' | 'tag' | 'pool' | 'nothing';
}

const isListed = (entries: readonly ExclusionEntry[], value: ExclusionEntry) => entries.includes(value);

/**
 * The lists of `spec.exclusions`. A guest that several lists match is reported with the first of them.
 * `src/policy/settings.ts` fails to compile if the CRD has a list without a row here.
 */
const EXCLUSION_KINDS = {
  nodes: {
    matches: matchesAnyName,
    namesOf: 'node',
  },
  vmids: {
    ofGuest: {
      valuesOf: ({ vmid }) => [vmid],
      describe: () => 'VMID',
    },
    matches: isListed,
    namesOf: 'nothing',
  },
  types: {
    ofGuest: {
      valuesOf: ({ type }) => (type === undefined ? [] : [type]),
      describe: () => 'type',
    },
    lacksValuesIn: ({ unreadable }) => unreadable.length > 0,
    matches: isListed,
    namesOf: 'nothing',
  },
  names: {
    ofGuest: {
      valuesOf: ({ name }) => (name === undefined ? [] : [name]),
      describe: () => 'name',
    },
    lacksValuesIn: ({ guests, unreadable }) =>
      guests.some(({ isNameUnknown }) => isNameUnknown) || unreadable.some(({ name }) => name === undefined),
    matches: matchesAnyName,
    namesOf: 'guest',
  },
  tags: {
    ofGuest: {
      valuesOf: ({ tags = [] }) => tags,
      describe: (tag) => `its tag ${tag}`,
    },
    matches: matchesAnyTag,
    namesOf: 'tag',
  },
  pools: {
    ofGuest: {
      valuesOf: ({ pool }) => (pool ? [pool] : []),
      describe: (pool) => `its pool '${pool}'`,
    },
    unusedValuesIn: ({ emptyPools = [] }) => emptyPools,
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

/** Exclusion lists, and which of them still hold when a guest's node is emptied. */
export interface ScopedExclusions extends ExclusionLists {
  readonly duringMaintenance?: 'Stay' | 'Migrate';
  /** With `Migrate`, the entries that hold nevertheless, such as those of another policy. No user sets it. */
  readonly binding?: ExclusionLists;
}

/** Returns the lists whose guests stay even when their node is emptied. */
export function bindingLists(exclusions: ScopedExclusions): ExclusionLists {
  return exclusions.duringMaintenance === 'Migrate' ? (exclusions.binding ?? {}) : exclusions;
}

/** Returns exclusions that exclude whatever one of the given ones does, and bind whatever one of them binds. */
export function mergeExclusions<T extends ScopedExclusions>(
  first: T,
  others: readonly ScopedExclusions[],
): T {
  const all = [first, ...others];
  const merged = { ...first, ...unionOf(all) };
  if (all.every(({ duringMaintenance }) => duringMaintenance !== 'Migrate')) return merged;
  return { ...merged, duringMaintenance: 'Migrate', binding: unionOf(all.map(bindingLists)) };
}

function unionOf(all: readonly ExclusionLists[]): ExclusionLists {
  const union = (list: ExclusionList) => unique(all.flatMap((each) => each[list] ?? []));
  return Object.fromEntries(EXCLUSION_LISTS.map(([list]) => [list, union(list)]));
}
