import { availableDiskBytes, copiedBytes } from '../../constraints/volumes.ts';
import type { OnlineNode } from '../../model/cluster.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import { at } from './typed-arrays.ts';
import { type Unit, unitGuests } from './unit.ts';

/** Disks on local storage, which migrations copy. */
export interface CopiedDisks {
  /** The bytes to copy, keyed by unit and then by storage name. Units without local disks have no entry. */
  readonly bytes: ReadonlyMap<number, ReadonlyMap<string, number>>;
  /**
   * The node that currently stores each unit's disks. Unlike `Problem.origin`, this never changes between
   * search rounds.
   */
  readonly home: Int16Array;
  /** Returns how many bytes may be copied to a storage of the node. */
  readonly availableBytes: (storage: string, node: number) => number;
}

export function findCopiedDisks(
  units: readonly Unit[],
  nodes: readonly OnlineNode[],
  home: Int16Array,
  index: ClusterIndex,
): CopiedDisks {
  const bytes = units.map((unit, position) => [position, copiedBytes(unitGuests(unit), index)] as const);
  return {
    bytes: new Map(bytes.filter(([, copied]) => copied.size > 0)),
    home,
    availableBytes: (storage, node) => availableDiskBytes(storage, nodes[node]?.name ?? '', index),
  };
}

/**
 * Whether the target has space for the disks of this unit and of all other arriving units. Disks that leave
 * the target do not count as free space, so the order of the migrations does not matter.
 *
 * @param place The planned node of each unit.
 */
export function hasDiskSpace(
  { bytes, home, availableBytes }: CopiedDisks,
  place: Int16Array,
  unit: number,
  target: number,
): boolean {
  const own = bytes.get(unit);
  if (own === undefined || target === at(home, unit)) return true;
  return [...own].every(([storage, needed]) => {
    let arriving = needed;
    for (const [other, copied] of bytes) {
      const arrives = other !== unit && at(place, other) === target && at(home, other) !== target;
      if (arrives) arriving += copied.get(storage) ?? 0;
    }
    return arriving <= availableBytes(storage, target);
  });
}
