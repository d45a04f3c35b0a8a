import {
  guestsIn,
  measureRoom,
  type PackingLimit,
  pack,
  targetsIn,
} from '../../balancing/drain/drain-room.ts';
import { comparedLoad, comparedNodeLoad, memoryDemandBytes } from '../../balancing/load/load.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { sumBy } from '../../lib/collections.ts';
import type { HaEvacuation } from './ha-evacuation.ts';

/**
 * Yields targets for a node's guests in the room that the guests of HA leave, by VMID. A packing fills one node after the
 * other, so it keeps the memory limit even under `overfill: Allow`. The one that keeps the CPU limit too comes first. It may not
 * suit HA, so one that ignores CPU follows: a lack of CPU never blocks a drain.
 */
export function* packBesideHa(
  guests: readonly Guest[],
  { forecasts }: HaEvacuation,
  cluster: Cluster,
  settings: BalanceSettings,
): Generator<ReadonlyMap<number, string>> {
  const limited = { ...settings, placement: { ...settings.placement, waitsForCapacity: true } };
  const room = measureRoom(accountMemory(cluster, settings), limited, guests);
  const { nodes, units } = room.problem;
  const targetsOfHa = new Map(forecasts.flatMap(({ targets }) => [...targets]));
  const arrivals = nodes.map(({ name }) =>
    cluster.guests.filter(({ vmid }) => targetsOfHa.get(vmid) === name),
  );
  const afterArrivals = (left: Float64Array, useOf: (guest: Guest) => number) =>
    left.map((amount, node) => Math.max(0, amount - sumBy(arrivals[node] ?? [], useOf)));

  const spareCpus = Float64Array.from(
    nodes,
    (node) => settings.relieveAbove.cpu * node.stats.cpuThreads - comparedNodeLoad(node).busyCpus,
  );
  const taken = Float64Array.from(units, (_, unit) => sumBy(guestsIn(room, [unit]), busyCpusOf));
  const cpu: PackingLimit = {
    left: afterArrivals(spareCpus, busyCpusOf),
    needed: (_, unit) => taken[unit] ?? 0,
    taken,
  };
  const others = room.limits.map((limit) =>
    limit.scarcity.kind === 'Storage'
      ? limit
      : { ...limit, left: afterArrivals(limit.left, memoryDemandBytes) },
  );
  for (const limits of [[...others, cpu], others]) {
    const packing = pack({ ...room, limits }, room.units, { checks: 0 });
    if (packing) yield targetsIn(room, packing);
  }
}

function busyCpusOf(guest: Guest): number {
  return comparedLoad(guest).busyCpus;
}
