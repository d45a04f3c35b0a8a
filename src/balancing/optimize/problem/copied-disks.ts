import { availableDiskBytes, fullStorage, neededBytes, unsizedDisks } from '../../constraints/volumes.ts';
import type { OnlineNode } from '../../model/cluster.ts';
import { onlyRepairs } from '../../model/goals.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import { at } from './typed-arrays.ts';
import { type Unit, unitGuests } from './unit.ts';

/** Disks on local storage, which migrations copy. */
export interface CopiedDisks {
  /** The space that each unit needs, keyed by unit and then by storage name. Units without local disks have no entry. */
  readonly bytes: ReadonlyMap<number, ReadonlyMap<string, number>>;
  /**
   * The node that currently stores each unit's disks. Unlike `Problem.origin`, this never changes between
   * search rounds.
   */
  readonly home: Int16Array;
  /** Returns how many bytes may be copied to a storage of the node. */
  readonly availableBytes: (storage: string, node: number) => number;
  /**
   * Whether these units fit on the node together. The sum of `bytes` overstates that need, because each disk of unknown
   * size counts with all data of its node. Only a maintenance with such a disk has this slower check.
   */
  readonly fitTogether: ((units: readonly number[], node: number) => boolean) | undefined;
}

export function findCopiedDisks(
  units: readonly Unit[],
  nodes: readonly OnlineNode[],
  home: Int16Array,
  index: ClusterIndex,
): CopiedDisks {
  const bytes = units.map((unit, position) => [position, neededBytes(unitGuests(unit), index)] as const);
  const hasUnsizedDisk = units.flatMap(unitGuests).some((guest) => unsizedDisks(guest, index).length > 0);
  function fitTogether(positions: readonly number[], node: number): boolean {
    const guests = positions.flatMap((position) => units[position] ?? []).flatMap(unitGuests);
    return fullStorage(guests, nodes[node]?.name ?? '', index) === undefined;
  }
  return {
    bytes: new Map(bytes.filter(([, copied]) => copied.size > 0)),
    home,
    availableBytes: (storage, node) => availableDiskBytes(storage, nodes[node]?.name ?? '', index),
    fitTogether: hasUnsizedDisk && onlyRepairs(index.settings) ? fitTogether : undefined,
  };
}

/**
 * Whether the target has space for the disks of this unit and of all other arriving units. Disks that leave
 * the target do not count as free space, so the order of the migrations does not matter.
 *
 * @param place The planned node of each unit.
 */
export function hasDiskSpace(
  { bytes, home, availableBytes, fitTogether }: CopiedDisks,
  place: Int16Array,
  unit: number,
  target: number,
): boolean {
  const own = bytes.get(unit);
  if (own === undefined || target === at(home, unit)) return true;
  const arrives = (other: number) =>
    other !== unit && at(place, other) === target && at(home, other) !== target;
  const fitsInSum = [...own].every(([storage, needed]) => {
    let arriving = needed;
    for (const [other, copied] of bytes) if (arrives(other)) arriving += copied.get(storage) ?? 0;
    return arriving <= availableBytes(storage, target);
  });
  return fitsInSum || fitTogether?.([unit, ...[...bytes.keys()].filter(arrives)], target) === true;
}
