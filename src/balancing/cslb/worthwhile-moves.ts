import { nodeUtilization } from '../diagnostics/node-assessment.ts';
import { currentNodeLoad, memoryDemandBytes } from '../load/load.ts';
import { isBelowMinimumGain } from '../load/minimum-gain.ts';
import type { PlannedLoad, Resource } from '../model/plan.ts';
import { type CslbContext, type CslbMove, chooseMoves, isAboveLimit } from './moves.ts';
import {
  cpuMhz,
  guestCpuMhz,
  guestMemoryBytes,
  imbalanceOf,
  isBalanced,
  type NodeLoad,
  type Participant,
  type WeightImbalance,
  weighNodes,
} from './weight.ts';

/** The moves that CSLB makes. If there are none, the other fields describe the rejected moves. */
export interface CslbChoice extends Prediction {
  /**
   * The lowest predicted imbalance among the moves that were rejected for gaining less than `minimumGain`.
   */
  readonly slight?: WeightImbalance | undefined;
  /** The initially chosen moves, which would only shift the load to another node. */
  readonly setbacks: readonly CslbMove[];
}

/**
 * Chooses CSLB's moves. If the chosen moves gain too little or only shift the load to another node, their
 * guests are excluded and the choice is repeated. Otherwise a tiny guest would prevent heavier guests from
 * moving.
 */
export function chooseWorthwhileMoves(context: CslbContext): CslbChoice {
  const { imbalance, settings } = context;
  const first = chooseMoves(context);
  let slight: WeightImbalance | undefined;
  let { sources } = context;
  for (let chosen = first; chosen.length > 0; chosen = chooseMoves({ ...context, sources })) {
    const prediction = withoutLoadShifts(chosen, context);
    const { moves, predicted } = prediction;
    // Moves off an overloaded node are exempt from `minimumGain`, because the node's weight does not drop
    // while it is overloaded (docs/development/decisions/overloaded-nodes.md).
    const relieves = moves.some(({ source }) => source.overloaded);
    if (relieves || (moves.length > 0 && !isBelowMinimumGain(imbalance, predicted, settings.minimumGain))) {
      return { ...prediction, setbacks: [] };
    }
    if (moves.length > 0 && (predicted.value ?? 0) < (slight?.value ?? Number.POSITIVE_INFINITY)) {
      slight = predicted;
    }
    const rejected = new Set(chosen.map(({ guest }) => guest));
    sources = sources.map((source) => ({
      ...source,
      movable: source.movable.filter((guest) => !rejected.has(guest)),
    }));
  }
  return { moves: [], predicted: imbalance, slight, setbacks: first };
}

/** A list of moves and the imbalance that they would leave. */
interface Prediction {
  readonly moves: readonly CslbMove[];
  readonly predicted: WeightImbalance;
}

/**
 * Limits moves that would make the target so heavy that the next plan takes guests from it. Such a move is
 * only allowed if the target's new weight is below this fraction of the source's old weight. Loads vary
 * between evaluations, so a larger fraction would let a guest bounce between equal nodes forever.
 */
const RELIEF_FRACTION = 0.5;

/**
 * Removes the moves that only shift the load to another node, because the next plan would revert them.
 * Returns no moves if the remaining ones would not lower the imbalance.
 */
function withoutLoadShifts(moves: readonly CslbMove[], context: CslbContext): Prediction {
  const { imbalance } = context;
  if (moves.length === 0) return { moves, predicted: imbalance };
  const after = predictNodes(moves, context);
  const predicted = imbalanceOf(after, imbalance.tolerance);
  const shifting = [after, predictNodes(moves, context, loadAverageMhz)].flatMap((nodes) =>
    findLoadShifts(moves, nodes, imbalance.tolerance),
  );
  const stableMoves = moves.filter((move) => !shifting.includes(move));
  if (stableMoves.length < moves.length) return withoutLoadShifts(stableMoves, context);
  const lowersImbalance = (predicted.value ?? 0) < (imbalance.value ?? 0);
  return lowersImbalance ? { moves, predicted } : { moves: [], predicted: imbalance };
}

/** Returns the moves whose target is so heavy `after` them that the next plan would take guests from it. */
function findLoadShifts(
  moves: readonly CslbMove[],
  after: readonly Participant[],
  tolerance: number,
): readonly CslbMove[] {
  const predicted = imbalanceOf(after, tolerance);
  const isHeavy = (node: Participant) =>
    !isBalanced(predicted) && isAboveLimit(node, predicted, after.length);
  const heavy = new Map(after.filter(isHeavy).map(({ node, weight }) => [node.name, weight]));
  return moves.filter(
    ({ source, target }) => (heavy.get(target.node.name) ?? 0) >= source.weight * RELIEF_FRACTION,
  );
}

/** Returns the guest's busy CPUs in megahertz, at the clock speed of its source. */
function busyMhz({ guest, source }: CslbMove): number {
  return guest.cpuCount * guestCpuMhz(guest, cpuMhz(source.node.stats));
}

/** A guest is blamed for at most one thread that runs each of its CPUs, and one that does that CPU's I/O. */
const MAX_THREADS_PER_CPU = 2;

/**
 * Returns the guest's share of its source's load average in megahertz. A load average also counts threads that wait,
 * and those may move with the guest. They may also be the host's, so this figure can only speak against a move.
 */
function loadAverageMhz(move: CslbMove): number {
  const { node, load } = move.source;
  const nodeBusyMhz = currentNodeLoad(node).busyCpus * cpuMhz(node.stats);
  const share = nodeBusyMhz > 0 ? Math.min(1, busyMhz(move) / nodeBusyMhz) : 0;
  const mostMhz = MAX_THREADS_PER_CPU * move.guest.cpuCount * cpuMhz(node.stats);
  return Math.max(busyMhz(move), Math.min(mostMhz, share * load.cpu.used));
}

/** Returns the predicted load of each source and target, by node name. */
export function plannedLoads(
  moves: readonly CslbMove[],
  context: CslbContext,
): ReadonlyMap<string, PlannedLoad> {
  const moved = new Set(moves.flatMap(({ source, target }) => [source.node.name, target.node.name]));
  const planned = predictNodes(moves, context).flatMap(({ node, load, weight }, position) => {
    const known = context.participants[position]?.load;
    if (known === undefined || !moved.has(node.name)) return [];
    const { cpuUsedShare, memoryUsedShare } = nodeUtilization(node);
    const { cpuThreads, memoryTotalBytes } = node.stats;
    const after = (share: number | undefined, resource: Resource, capacity: number, more = 0) =>
      share === undefined
        ? undefined
        : Math.max(0, share + (load[resource].used - known[resource].used + more) / capacity);
    const arriving = moves.find(({ target }) => target.node === node)?.guest;
    // A target also takes the guest's merged pages, and the guests that are already on their way.
    const moreBytes = arriving
      ? context.index.incomingBytes(node.name) +
        Math.max(0, memoryDemandBytes(arriving) - guestMemoryBytes(arriving))
      : 0;
    const shares = {
      cpuUsedShare: after(cpuUsedShare, 'cpu', cpuMhz(node.stats) * cpuThreads),
      memoryUsedShare: after(memoryUsedShare, 'memory', memoryTotalBytes, moreBytes),
    };
    return [[node.name, { ...shares, weight }] as const];
  });
  return new Map(planned);
}

/**
 * Predicts the node loads after the moves. Each move transfers the guest's memory and all of its busy CPUs,
 * measured at the source's clock speed. (CSLB's own formula counts every guest as one CPU.) The KSM stats
 * stay unchanged and merged pages do not move, because an estimate must not overrule pve-cslb's choice. They do
 * count in the check that the target has room.
 *
 * @param movedMhz Returns the CPU load that a move transfers.
 */
export function predictNodes(
  moves: readonly CslbMove[],
  { participants, shares }: CslbContext,
  movedMhz: (move: CslbMove) => number = busyMhz,
): readonly Participant[] {
  const loads = new Map(participants.map(({ node, load }) => [node.name, load]));
  for (const move of moves) {
    const { guest, source, target } = move;
    const cpu = movedMhz(move);
    const memory = guestMemoryBytes(guest);
    const add = ({ node, load }: Participant, sign: number) =>
      loads.set(node.name, addLoad(loads.get(node.name) ?? load, { cpu: sign * cpu, memory: sign * memory }));
    add(source, -1);
    add(target, 1);
  }
  return weighNodes(
    participants.map((each) => ({ ...each, load: loads.get(each.node.name) ?? each.load })),
    shares,
  );
}

// The result is clamped at 0, because node and guest loads are measured differently.
function addLoad({ cpu, memory }: NodeLoad, more: Readonly<Record<Resource, number>>): NodeLoad {
  return {
    cpu: { ...cpu, used: Math.max(0, cpu.used + more.cpu) },
    memory: { ...memory, used: Math.max(0, memory.used + more.memory) },
  };
}
