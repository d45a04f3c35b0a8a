import { measureKeptRoom } from '../../constraints/kept-room.ts';
import type { OnlineNode } from '../../model/cluster.ts';
import type { UsableRoom } from '../../model/room-facts.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import { sumsOf, type Unit } from './unit.ts';

/** A budget of `KeptRoom` as arrays of bytes. */
export interface RoomArrays {
  /** The budget applies to the migrations that may use this part of the room. */
  readonly usable: UsableRoom;
  /** What each node has left. */
  readonly left: Float64Array;
  /** What each unit takes on a target. */
  readonly taken: Float64Array;
  /** What each unit frees on its initial node. */
  readonly freed: Float64Array;
}

/** Returns the budgets that limit any node. */
export function findRoomBudgets(
  units: readonly Unit[],
  nodes: readonly OnlineNode[],
  index: ClusterIndex,
): readonly RoomArrays[] {
  const room = measureKeptRoom(index);
  if (room === undefined) return [];
  return (['None', 'Host'] as const)
    .flatMap((usable) =>
      room.budgets[usable].map(({ leftBytes, takenBytes, freedBytes }) => ({
        usable,
        left: Float64Array.from(nodes, leftBytes),
        taken: sumsOf(units, takenBytes),
        freed: sumsOf(units, freedBytes),
      })),
    )
    .filter(({ left }) => left.some(Number.isFinite));
}
