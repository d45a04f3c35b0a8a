import { roundUpBytes } from '../../lib/bytes.ts';
import { ascending, descending, partition, sumBy, unique } from '../../lib/collections.ts';
import { privateNetworksOf } from '../constraints/node-ties.ts';
import { withUrgentMemory } from '../load/average-load.ts';
import { withoutFreed } from '../load/memory-account.ts';
import type { Cluster, Guest } from '../model/cluster.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { initialTally, tallyArrival } from '../optimize/problem/hidden-budget.ts';
import { buildProblem, neededOn, type Problem, resourceIndex, slotOf } from '../optimize/problem/problem.ts';
import { at } from '../optimize/problem/typed-arrays.ts';
import { formUnits, unitGuests } from '../optimize/problem/unit.ts';
import { countRules, keepsApart, moveGuests } from '../optimize/state/counted-rules.ts';
import { indexCluster } from '../rules/cluster-index.ts';

/**
 * The room that the other nodes have for the guests of a drained node. It uses the planner's numbers and
 * constraints, but moves no other guest and ignores balance, so that many sets of guests can be tried cheaply.
 * Units and nodes are identified by their indexes in `Room.problem`.
 */
export interface Room {
  readonly problem: Problem;
  /** All units, the largest first. */
  readonly units: readonly number[];
  /** The nodes to which each unit may go if they have room. */
  readonly targets: readonly (readonly number[])[];
  /** For each unit, the units that share a private network with it. They have to go to the same node. */
  readonly neighbours: readonly (readonly number[])[];
  /** The first limit is about memory. */
  readonly limits: readonly RoomLimit[];
}

/** What can run out on a target. */
export type Scarcity =
  | { readonly kind: 'MemoryBelowThreshold' | 'FreeMemory' }
  | { readonly kind: 'Storage'; readonly name: string };

/** A resource that a packing must not exhaust. All amounts are in bytes. */
interface RoomLimit {
  readonly scarcity: Scarcity;
  /** What each node has left. It is 0 for a node to which no unit may go. */
  readonly left: Float64Array;
  /** Returns what a target must have left before the unit arrives, given the tally of `MemoryBudget.hidden`. */
  needed(tally: Float64Array, unit: number, target: number): number;
  /** What each unit then uses. */
  readonly taken: Float64Array;
  /** How far each node is beyond the limit already. */
  readonly overdrawn: Float64Array;
}

export interface Shortfall {
  readonly scarcity: Scarcity;
  /** The bytes to free, by node name. They are rounded up as they are printed. */
  readonly amounts: ReadonlyMap<string, number>;
}

/** The target of each unit that moves. */
export type Packing = ReadonlyMap<number, number>;

/** Counts how often a target is checked, so that a search ends after the same work on every machine. */
export interface Effort {
  checks: number;
}

/** How many targets one packing may check beyond its first try. With two targets, that settles about ten guests. */
const BACKTRACKING_CHECKS = 4_000;

/**
 * @param accounted The cluster as `accountMemory` returns it.
 * @param guests The guests that could leave the drained node if there were room.
 */
export function measureRoom(accounted: Cluster, settings: BalanceSettings, guests: readonly Guest[]): Room {
  const cluster = withUrgentMemory(accounted, settings);
  const index = indexCluster(cluster, settings);
  const movable = guests.flatMap(({ vmid }) => index.guest(vmid) ?? []);
  const problem = buildProblem(cluster, formUnits(movable, index), index, settings);
  const targets = problem.units.map((_, unit) =>
    [...problem.nodes.keys()].filter((node) => problem.allowedTargets.allows(unit, node)),
  );
  const networks = problem.units.map((unit) =>
    unitGuests(unit).flatMap((guest) => privateNetworksOf(guest, settings.ignoredTies)),
  );
  const neighbours = networks.map((own) =>
    own.length === 0
      ? []
      : networks.flatMap((theirs, other) => (theirs.some((name) => own.includes(name)) ? other : [])),
  );
  const limits = limitsOf(problem, settings, new Set(targets.flat()));
  const units = [...problem.units.keys()].sort(descending((unit) => at(problem.memoryBudget.demand, unit)));
  return { problem, units, targets, neighbours, limits };
}

function limitsOf(
  problem: Problem,
  { placement, relieveAbove }: BalanceSettings,
  open: ReadonlySet<number>,
): readonly RoomLimit[] {
  const { nodes, units, memoryBudget, copiedDisks, threshold, capacity, used, demand } = problem;
  const byNode = (leftOn: (node: number) => number) => ({
    left: Float64Array.from(nodes, (_, node) => (open.has(node) ? Math.max(0, leftOn(node)) : 0)),
    overdrawn: Float64Array.from(nodes, (_, node) => Math.max(0, -leftOn(node))),
  });
  const limit = (
    scarcity: Scarcity,
    leftOn: (node: number) => number,
    sizeOf: (unit: number) => number,
  ): RoomLimit => {
    const sizes = Float64Array.from(units, (_, unit) => sizeOf(unit));
    return { scarcity, ...byNode(leftOn), needed: (_, unit) => at(sizes, unit), taken: sizes };
  };
  const memory = resourceIndex(problem, 'memory');
  // The planner raises a full target's threshold to its usage, which would hide how far above it is.
  const thresholdAt = (slot: number) =>
    Math.min(
      at(threshold, slot),
      relieveAbove.memory < 1 ? relieveAbove.memory * at(capacity, slot) : Number.POSITIVE_INFINITY,
    );
  const belowThreshold = limit(
    { kind: 'MemoryBelowThreshold' },
    (node) => thresholdAt(slotOf(problem, node, memory)) - at(used, slotOf(problem, node, memory)),
    (unit) => at(demand, slotOf(problem, unit, memory)),
  );
  const free: RoomLimit = {
    scarcity: { kind: 'FreeMemory' },
    ...byNode((node) => at(memoryBudget.free, node)),
    needed: (tally, unit, target) => neededOn(problem, tally, unit, target),
    taken: memoryBudget.taken,
  };
  const storages = unique([...copiedDisks.bytes.values()].flatMap((copied) => [...copied.keys()])).map(
    (name) =>
      limit(
        { kind: 'Storage', name },
        (node) => copiedDisks.availableBytes(name, node),
        (unit) => copiedDisks.bytes.get(unit)?.get(name) ?? 0,
      ),
  );
  const hasThreshold =
    placement.waitsForCapacity && [...open].every((node) => Number.isFinite(at(belowThreshold.left, node)));
  return [...(hasThreshold ? [belowThreshold] : []), free, ...storages];
}

export function guestsIn({ problem }: Room, units: readonly number[]): readonly Guest[] {
  return units.flatMap((unit) => problem.units[unit] ?? []).flatMap(unitGuests);
}

/** Returns the name of each packed guest's target, by VMID. */
export function targetsIn(room: Room, packing: Packing): ReadonlyMap<number, string> {
  return new Map(
    [...packing].flatMap(([unit, node]) =>
      guestsIn(room, [unit]).map(({ vmid }) => [vmid, room.problem.nodes[node]?.name ?? ''] as const),
    ),
  );
}

/** Returns for each limit how much more the units take than all targets together have left. It may be negative. */
export function excessBytes({ limits }: Room, units: readonly number[]): readonly number[] {
  return limits.map(
    ({ left, taken }) => sumBy(units, (unit) => at(taken, unit)) - sumBy(left, (bytes) => bytes),
  );
}

/** Whether rules keep this unit apart from others that leave, and no amount of room would let all units move. */
export function findRuleConflicts(room: Room): (unit: number) => boolean {
  const isRuled = (unit: number) => (room.problem.rules.separations.ofUnit[unit]?.length ?? 0) > 0;
  const ruled = room.units.filter((unit) => isRuled(unit) && (room.targets[unit]?.length ?? 0) > 0);
  const hasConflict = pack({ ...room, limits: [] }, ruled, { checks: 0 }) === undefined;
  return (unit) => hasConflict && isRuled(unit);
}

/**
 * Finds targets for all the units, or returns undefined. It takes them in the given order to the fullest node with
 * room, and backtracks for a limited time.
 */
export function pack(room: Room, units: readonly number[], effort: Effort): Packing | undefined {
  effort.checks += units.length;
  if (excessBytes(room, units).some((bytes) => bytes > 0)) return undefined;
  const { problem, targets, neighbours } = room;
  const limits = room.limits.map((limit) => ({ ...limit, left: limit.left.slice() }));
  const separations = countRules(problem.rules.separations, problem.origin);
  const packing = new Map<number, number>();
  const tally = initialTally(problem.memoryBudget.hidden);
  const lastCheck = effort.checks + units.length * problem.nodes.length + BACKTRACKING_CHECKS;
  const memoryLeft = (node: number) => limits[0]?.left[node] ?? 0;
  const mayGo = (unit: number, node: number) =>
    limits.every(({ left, needed }) => needed(tally, unit, node) <= at(left, node)) &&
    (neighbours[unit] ?? []).every((other) => (packing.get(other) ?? node) === node) &&
    keepsApart(separations, unit, at(problem.origin, unit), node);
  const use = (unit: number, node: number, sign: 1 | -1) => {
    for (const { left, taken } of limits) left[node] = at(left, node) - sign * at(taken, unit);
    tallyArrival(problem.memoryBudget.hidden, tally, unit, node, sign);
  };

  function packFrom(position: number): boolean {
    const unit = units[position];
    if (unit === undefined) return true;
    const source = at(problem.origin, unit);
    effort.checks += problem.nodes.length;
    const possible = (targets[unit] ?? []).filter((node) => mayGo(unit, node)).sort(ascending(memoryLeft));
    for (const node of possible) {
      if (effort.checks > lastCheck) return false;
      use(unit, node, 1);
      moveGuests(separations, unit, source, node);
      packing.set(unit, node);
      if (packFrom(position + 1)) return true;
      packing.delete(unit);
      moveGuests(separations, unit, node, source);
      use(unit, node, -1);
    }
    return false;
  }

  return packFrom(0) ? packing : undefined;
}

/**
 * Says what the targets lack for all units. The amounts are an estimate until `fitsAfterFreeing` confirms them: they
 * are what the units outside the packing lack on their best targets.
 */
export function shortfallsOf(room: Room, packing: Packing): readonly Shortfall[] {
  const lacks = lacksBeside(room, packing);
  const bounds = lowerBounds(room);
  // Without a lower bound, the room is only in too small pieces.
  const sizes = bounds.some((bytes) => bytes > 0) ? bounds : lacks.map((lack) => sumBy(lack, (each) => each));
  const scarce = room.limits
    .map(({ scarcity }, position) => ({ scarcity, position, bytes: sizes[position] ?? 0 }))
    .filter(({ bytes }) => bytes > 0)
    .sort(descending(({ bytes }) => bytes));
  const [storages, memory] = partition(scarce, ({ scarcity }) => scarcity.kind === 'Storage');
  const memoryLacks = lacks.filter((_, position) => room.limits[position]?.scarcity.kind !== 'Storage');
  const amountsFor = (all: readonly Float64Array[]) =>
    new Map(
      room.problem.nodes.flatMap(({ name }, node) => {
        const bytes = Math.max(...all.map((lack) => at(lack, node)));
        return bytes > 0 ? [[name, roundUpBytes(bytes)] as const] : [];
      }),
    );
  return [
    // Freed memory counts for both limits on memory.
    ...memory.slice(0, 1).map(({ scarcity }) => ({ scarcity, amounts: amountsFor(memoryLacks) })),
    ...storages.map(({ scarcity, position }) => ({
      scarcity,
      amounts: amountsFor(lacks.slice(position, position + 1)),
    })),
  ];
}

/** Returns for each limit the bytes that are missing in sum, or for the units that fit nowhere even alone. */
function lowerBounds(room: Room): readonly number[] {
  const tally = initialTally(room.problem.memoryBudget.hidden);
  const inSum = excessBytes(room, room.units);
  return room.limits.map(({ left, needed }, position) => {
    const alone = room.units.map((unit) => {
      const lacks = (room.targets[unit] ?? []).map((node) => needed(tally, unit, node) - at(left, node));
      return lacks.length === 0 ? 0 : Math.min(...lacks);
    });
    return Math.max(
      inSum[position] ?? 0,
      sumBy(alone, (bytes) => Math.max(0, bytes)),
    );
  });
}

/** Returns for each limit the bytes that each node lacks, if the units outside the packing go to their best targets. */
function lacksBeside(
  { units, targets, neighbours, ...room }: Room,
  packing: Packing,
): readonly Float64Array[] {
  const limits = room.limits.map((limit) => ({
    ...limit,
    left: limit.left.map((bytes, node) => bytes - at(limit.overdrawn, node)),
    lack: new Float64Array(limit.left.length),
  }));
  const { hidden } = room.problem.memoryBudget;
  const tally = initialTally(hidden);
  const lackOf = ({ needed, left }: RoomLimit, unit: number, node: number) => {
    const bytes = needed(tally, unit, node);
    return bytes > 0 ? Math.max(0, bytes - at(left, node)) : 0;
  };
  const placed = new Map(packing);
  const use = (unit: number, node: number) => {
    for (const limit of limits) {
      const bytes = lackOf(limit, unit, node);
      limit.lack[node] = at(limit.lack, node) + bytes;
      limit.left[node] = at(limit.left, node) + bytes - at(limit.taken, unit);
    }
    tallyArrival(hidden, tally, unit, node, 1);
    placed.set(unit, node);
  };
  for (const [unit, node] of packing) use(unit, node);
  for (const unit of units.filter((each) => !packing.has(each))) {
    const [best] = (targets[unit] ?? [])
      .filter((node) => (neighbours[unit] ?? []).every((other) => (placed.get(other) ?? node) === node))
      .sort(ascending((node) => sumBy(limits, (limit) => lackOf(limit, unit, node))));
    if (best !== undefined) use(unit, best);
  }
  return limits.map(({ lack }) => lack);
}

/** Whether all guests have a target once the amounts are free. The other parameters are those of `measureRoom`. */
export function fitsAfterFreeing(
  shortfalls: readonly Shortfall[],
  accounted: Cluster,
  settings: BalanceSettings,
  guests: readonly Guest[],
): boolean {
  const room = measureRoom(shortfalls.reduce(withFreed, accounted), settings, guests);
  return pack(room, room.units, { checks: 0 }) !== undefined;
}

function withFreed(cluster: Cluster, { scarcity, amounts }: Shortfall): Cluster {
  if (scarcity.kind !== 'Storage') {
    const nodes = cluster.nodes.map((node) =>
      node.availability === 'Online' ? withoutFreed(node, amounts.get(node.name)) : node,
    );
    return { ...cluster, nodes };
  }
  const storages = cluster.storages.map((storage) => {
    if (storage.name !== scarcity.name || storage.fills === undefined) return storage;
    const fills = storage.fills.map((fill) => ({
      ...fill,
      usedBytes: Math.max(0, fill.usedBytes - (amounts.get(fill.node) ?? 0)),
    }));
    return { ...storage, fills };
  });
  return { ...cluster, storages };
}
