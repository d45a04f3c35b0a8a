import { type NodeOutcome, nodeUtilization } from '../diagnostics/node-assessment.ts';
import { memoryDemandBytes, sumOfLoads } from '../load/load.ts';
import type { OnlineNode } from '../model/cluster.ts';
import type { NodeRole, Utilization } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import type { CslbChoice, CslbMove } from './moves.ts';
import { useOn } from './real-use.ts';
import type { Participant, Weights } from './weighing.ts';
import { guestMemoryBytes } from './weight.ts';

interface Decision {
  readonly weighing: Weights;
  readonly predicted: Weights;
  /** Undefined if Cslb wants no migration of its own. */
  readonly choice: CslbChoice | undefined;
  readonly moves: readonly CslbMove[];
}

/** Returns each participant's role, weight and predicted load, by node name. */
export function nodeOutcomes(
  { weighing, predicted, choice, moves }: Decision,
  index: ClusterIndex,
): ReadonlyMap<string, NodeOutcome> {
  function roleOf(participant: Participant, own: readonly CslbMove[]): NodeRole {
    if (participant.overloaded) return 'Overloaded';
    if (own.length > 0) return own.some(({ source }) => source === participant) ? 'Source' : 'Target';
    if (choice?.sources.includes(participant)) return 'Source';
    return choice?.targets.includes(participant) ? 'Target' : 'Neutral';
  }
  return new Map(
    weighing.nodes.map((each, position) => {
      const ownMoves = moves.filter(({ source, target }) => source === each || target === each);
      const outcome = { role: roleOf(each, ownMoves), weight: each.weight };
      if (ownMoves.length === 0) return [each.node.name, outcome];
      const weight = predicted.nodes[position]?.weight;
      const planned = { ...utilizationAfter(ownMoves, each.node, index), weight };
      return [each.node.name, { ...outcome, planned }];
    }),
  );
}

/** Predicts a node's use. A target also takes the guest's merged pages, and the guests that are already on their way. */
function utilizationAfter(moves: readonly CslbMove[], node: OnlineNode, index: ClusterIndex): Utilization {
  const changes = moves.map(({ guest, load, source }) =>
    source.node === node
      ? { busyCpus: -load.busyCpus, memoryBytes: -guestMemoryBytes(guest) }
      : { busyCpus: load.busyCpus, memoryBytes: Math.max(guestMemoryBytes(guest), memoryDemandBytes(guest)) },
  );
  const isTarget = moves.some(({ target }) => target.node === node);
  const incomingLoad = { busyCpus: 0, memoryBytes: isTarget ? index.incomingBytes(node.name) : 0 };
  const change = useOn(node, sumOfLoads([...changes, incomingLoad]));
  const { cpuUsedShare, memoryUsedShare } = nodeUtilization(node);
  const shareAfter = (share: number | undefined, addedShare: number) =>
    share === undefined ? undefined : Math.max(0, share + addedShare);
  return {
    cpuUsedShare: shareAfter(cpuUsedShare, change.cpu),
    memoryUsedShare: shareAfter(memoryUsedShare, change.memory),
  };
}
