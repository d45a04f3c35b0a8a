import { nodeUtilization } from '../diagnostics/node-assessment.ts';
import { freedMemoryBytes } from '../load/load.ts';
import { isBelowMinimumGain } from '../load/minimum-gain.ts';
import type { PlannedLoad, Resource } from '../model/plan.ts';
import { type CslbContext, type CslbMove, chooseMoves, isAboveLimit } from './moves.ts';
import {
  cpuMhz,
  guestCpuMhz,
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
  const isHeavy = (node: Participant) =>
    !isBalanced(predicted) && isAboveLimit(node, predicted, after.length);
  const heavy = new Map(after.filter(isHeavy).map(({ node, weight }) => [node.name, weight]));
  const stableMoves = moves.filter(
    ({ source, target }) => (heavy.get(target.node.name) ?? 0) < source.weight * RELIEF_FRACTION,
  );
  if (stableMoves.length < moves.length) return withoutLoadShifts(stableMoves, context);
  const lowersImbalance = (predicted.value ?? 0) < (imbalance.value ?? 0);
  return lowersImbalance ? { moves, predicted } : { moves: [], predicted: imbalance };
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
    const after = (share: number | undefined, resource: Resource, capacity: number) =>
      share === undefined
        ? undefined
        : Math.max(0, share + (load[resource].used - known[resource].used) / capacity);
    const shares = {
      cpuUsedShare: after(cpuUsedShare, 'cpu', cpuMhz(node.stats) * cpuThreads),
      memoryUsedShare: after(memoryUsedShare, 'memory', memoryTotalBytes),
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
 */
function predictNodes(
  moves: readonly CslbMove[],
  { participants, shares }: CslbContext,
): readonly Participant[] {
  const loads = new Map(participants.map(({ node, load }) => [node.name, load]));
  for (const { guest, source, target } of moves) {
    const cpu = guest.cpuCount * guestCpuMhz(guest, cpuMhz(source.node.stats));
    const memory = Math.max(guest.memoryBytes, freedMemoryBytes(guest));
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
