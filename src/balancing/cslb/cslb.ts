import { guestBlock } from '../constraints/guest-block.ts';
import { headroomBlock } from '../constraints/headroom.ts';
import { partitionGuests } from '../constraints/movable-guests.ts';
import { measureOvercommitment, overcommitmentBlock } from '../constraints/overcommitment.ts';
import { targetBlock, whyNotATarget } from '../constraints/target-block.ts';
import { describeMissingStats } from '../diagnostics/missing-stats.ts';
import { assessNodes, type NodeOutcome } from '../diagnostics/node-assessment.ts';
import { findPlacementProblems } from '../diagnostics/placement-problems.ts';
import { findViolations } from '../diagnostics/violations.ts';
import { type Cluster, examined } from '../model/cluster.ts';
import { byVmid } from '../model/order.ts';
import type { BalanceSettings, NodeRole, Plan } from '../model/plan.ts';
import type { PlanResult } from '../model/plan-result.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import { dependsOnOtherGuests } from '../rules/rule-types.ts';
import { findFullNodes, relieveFullNodes } from './full-nodes.ts';
import { describeNoMoves, explainMove } from './messages.ts';
import {
  type CslbContext,
  type CslbMove,
  findBlockedByCapacity,
  findLighter,
  findSources,
  findStranded,
  isAboveLimit,
} from './moves.ts';
import { findParticipants, imbalanceOf, isBalanced, normalizeWeights, type Participant } from './weight.ts';
import { chooseWorthwhileMoves, plannedLoads, predictNodes } from './worthwhile-moves.ts';

/**
 * Plans one run of CSLB. The order of the lists in the cluster and in the settings does not change the plan.
 * docs/guides/coming-from-pve-cslb.md describes where this deliberately differs from pve-cslb.
 */
export function planCslb(cluster: Cluster, settings: BalanceSettings) {
  const shares = normalizeWeights(settings.weights);
  const index = indexCluster(cluster, settings);
  const partitioned = partitionGuests(index);
  const all = findParticipants(index, partitioned.movable, shares);
  const imbalance = imbalanceOf(all, settings.tolerance);
  const undecided = describeMissingStats(cluster, settings.exclusions);
  const acting = undecided === undefined && !isBalanced(imbalance);
  const overcommitment = measureOvercommitment(index);
  const blockOf: CslbContext['blockOf'] = (guest, { node }, after = []) =>
    targetBlock(guest, node, indexAfter(after, index)) ??
    overcommitmentBlock([guest], node, overcommitment) ??
    headroomBlock(guest, node, index);
  const reliefBlockOf: CslbContext['blockOf'] = (guest, { node }, after = []) =>
    targetBlock(guest, node, indexAfter(after, index)) ?? headroomBlock(guest, node, index);

  const lighter = acting ? findLighter(all, imbalance) : [];
  const targets = lighter.filter(({ node }) => whyNotATarget(node, settings) === undefined);
  const heavy = all.filter((node) => isAboveLimit(node, imbalance, all.length));
  const stranded = findStranded(
    heavy.flatMap(({ movable }) => movable),
    targets.length === 0 ? lighter : targets,
    blockOf,
  );
  // A guest is stranded if every target rejects it. Ignore stranded guests, so that CSLB picks the next
  // lightest guest. If there are no targets at all, only report the stranded guests.
  const ignored = new Set(targets.length === 0 ? [] : stranded.map(({ vmid }) => vmid));
  const participants = all.map((node) =>
    heavy.includes(node) ? { ...node, movable: node.movable.filter(({ vmid }) => !ignored.has(vmid)) } : node,
  );
  const heldOn = (name: string) =>
    cluster.guests
      .filter((guest) => guest.node === name && guest.status === 'running' && examined(guest))
      .map((guest) => ({ ...guest, examination: undefined }))
      .filter((guest) => !guestBlock(guest, index) && findStranded([guest], targets, blockOf).length === 0);
  const sources = acting ? findSources(participants, imbalance, shares, heldOn) : [];
  const fullNodes = acting ? findFullNodes(all, index) : [];
  const context = {
    settings,
    index,
    shares,
    participants,
    imbalance,
    sources,
    targets,
    fullNodes,
    blockOf,
    reliefBlockOf,
  };
  const choice = chooseWorthwhileMoves(context);
  const relief = relieveFullNodes(all, choice.moves, context);
  const moves = relief ?? choice.moves;
  const predicted = relief
    ? imbalanceOf(predictNodes(relief, context), settings.tolerance)
    : choice.predicted;
  const skipped = [...partitioned.skipped, ...stranded, ...findBlockedByCapacity(context)]
    .filter(({ vmid }) => !moves.some(({ guest }) => guest.vmid === vmid))
    .sort(byVmid);
  const result = (): PlanResult => {
    if (undecided !== undefined) return { kind: 'Undecided', reason: undecided };
    if (!acting) return { kind: 'Balanced' };
    if (moves.length > 0) return { kind: 'Imbalanced' };
    const reason = describeNoMoves(context, choice, skipped);
    return { kind: 'Exhausted', reason, ...(choice.slight && { gainsTooLittle: true }) };
  };
  return {
    strategy: 'Cslb',
    result: result(),
    imbalance,
    nodes: assessNodes(cluster, settings, nodeOutcomes(moves, context)),
    migrations: moves.map((move) => ({
      vmid: move.guest.vmid,
      type: move.guest.type,
      name: move.guest.name,
      source: move.source.node.name,
      target: move.target.node.name,
      memoryBytes: move.guest.memoryBytes,
      companions: [],
      ...explainMove(move, context),
    })),
    predicted,
    skipped,
    problems: findPlacementProblems(index),
    violations: findViolations(cluster, index),
    evensOut: 'No',
    imbalanceIsNew: false,
    fullNodes,
    idleBelow: undefined,
    cutShort: false,
    unmet: { before: 0, after: 0 },
  } satisfies Plan;
}

/**
 * Returns the cluster index as it would be after the given moves. This is needed to check rules between
 * guests, such as anti-affinity: two moves that are allowed individually may break such a rule in
 * combination.
 */
function indexAfter(moves: readonly CslbMove[], index: ClusterIndex): ClusterIndex {
  const { cluster, settings } = index;
  const bound = moves.some(({ guest }) => index.requiredRulesOf(guest.vmid).some(dependsOnOtherGuests));
  if (!bound) return index;
  const places = new Map(moves.map(({ guest, target }) => [guest.vmid, target.node.name]));
  const moved = <T extends { readonly vmid: number; readonly node: string }>(each: T): T => ({
    ...each,
    node: places.get(each.vmid) ?? each.node,
  });
  const ha = { ...cluster.ha, services: cluster.ha.services.map(moved) };
  return indexCluster({ ...cluster, ha, guests: cluster.guests.map(moved) }, settings);
}

function nodeOutcomes(moves: readonly CslbMove[], context: CslbContext): ReadonlyMap<string, NodeOutcome> {
  const { participants, sources, targets } = context;
  const loads = plannedLoads(moves, context);
  const roleOf = (participant: Participant): NodeRole => {
    if (participant.overloaded) return 'Overloaded';
    if (moves.some(({ target }) => target.node === participant.node)) return 'Target';
    const isFull = moves.some(({ source, isRelief }) => isRelief && source.node === participant.node);
    if (isFull || sources.includes(participant)) return 'Source';
    return targets.includes(participant) ? 'Target' : 'Neutral';
  };
  return new Map(
    participants.map((each) => {
      const planned = loads.get(each.node.name);
      return [each.node.name, { role: roleOf(each), weight: each.weight, ...(planned && { planned }) }];
    }),
  );
}
