import type { Saturations } from '../../constraints/saturated-nodes.ts';
import { gainsNoCpu, shiftsSaturation } from '../../load/saturation.ts';
import type { OnlineNode } from '../../model/cluster.ts';
import { type Unit, unitGuests } from './unit.ts';

/** What the saturated nodes mean for the search. */
export interface SaturatedUnits {
  /** Whether each node is saturated before any move. */
  readonly isSaturated: readonly boolean[];
  /** Whether each unit's departure leaves the CPU load of its initial node as it is. */
  readonly freesNoCpu: readonly boolean[];
  /** Whether the node is saturated while the units are where `place` has them, or would be by this unit. */
  rejects(unit: number, node: number, place: Int16Array): boolean;
}

/** Returns undefined if no node is saturated. */
export function findSaturatedUnits(
  units: readonly Unit[],
  nodes: readonly OnlineNode[],
  saturations: Saturations,
): SaturatedUnits | undefined {
  if (saturations.size === 0) return undefined;
  const guests = units.map(unitGuests);
  const sources = units.map(({ guest }) => saturations.get(guest.node));
  const isSaturated = nodes.map(({ name }) => saturations.has(name));
  const causes = nodes.map(({ name }) => {
    const cause = saturations.get(name)?.guest;
    return cause ? guests.findIndex((moved) => moved.some(({ vmid }) => vmid === cause.vmid)) : -1;
  });
  return {
    isSaturated,
    freesNoCpu: guests.map((moved, unit) => gainsNoCpu(moved, sources[unit])),
    rejects(unit, node, place) {
      const [target, cause = -1] = [nodes[node], causes[node]];
      if (isSaturated[node] && (cause === -1 || place[cause] === node)) return true;
      return target !== undefined && shiftsSaturation(guests[unit] ?? [], sources[unit], target);
    },
  };
}
