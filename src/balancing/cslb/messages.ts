import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { describeFullNodes, RESOURCE_NAMES } from '../load/load-messages.ts';
import { describeSlightGain } from '../load/minimum-gain.ts';
import { byName } from '../model/order.ts';
import type { PlannedMigration, SkippedGuest } from '../model/plan.ts';
import { type CslbContext, type CslbMove, isAboveLimit, limitOf } from './moves.ts';
import { freeOf, type Participant, type WeightImbalance } from './weight.ts';
import type { CslbChoice } from './worthwhile-moves.ts';

/** Explains the choice of guest, source and target. */
export function explainMove(
  { source, target, isRelief }: CslbMove,
  { imbalance, fullNodes }: CslbContext,
): Pick<PlannedMigration, 'purpose' | 'evidence' | 'reason'> {
  const [from, to] = [source.node.name, target.node.name];
  const full = isRelief && fullNodes.find(({ name }) => name === from);
  if (full) {
    return {
      purpose: `${from} is nearly out of memory.`,
      evidence: `It uses ${formatPercent(full.usedShare)}.`,
      reason: `${describeFullNodes([full])}; this is its lightest guest that is worth moving and fits, and ${to} the emptiest node that takes it`,
    };
  }
  return {
    purpose: `${from} is ${source.overloaded ? 'overloaded' : 'busier than the rest'}.`,
    // An overloaded node has no weight.
    evidence: source.overloaded
      ? `It has ${describeOverload(source)}.`
      : `It weighs ${source.weight}, and ${to} ${target.weight}.`,
    reason: `${describeExcess(source, imbalance)}; this is its lightest guest worth moving, and ${to} (${target.weight}) the lightest node with room`,
  };
}

function describeExcess(source: Participant, imbalance: WeightImbalance): string {
  const { name } = source.node;
  if (source.overloaded) return `${name} is overloaded (${describeOverload(source)})`;
  const excess = Math.round(source.weight - limitOf(imbalance));
  return `${name} weighs ${source.weight}, ${excess < 1 ? 'just' : excess} above the limit of ${describeLimit(imbalance)}`;
}

function describeOverload({ load }: Participant): string {
  const full = (['cpu', 'memory'] as const).filter((resource) => !(freeOf(load[resource]) > 0));
  return `no ${full.map((resource) => RESOURCE_NAMES[resource]).join(' and no ') || 'capacity'} left`;
}

function describeLimit({ mean, deviation }: WeightImbalance): string {
  return `mean ${Math.round(mean)} + deviation ${Math.round(deviation)}`;
}

/**
 * Explains why CSLB moves nothing in an unbalanced cluster. The message has no final period.
 * @param skipped The guests whose reasons the message may cite.
 */
export function describeNoMoves(
  { participants, sources, targets, imbalance, settings, index }: CslbContext,
  { slight, setbacks }: CslbChoice,
  skipped: readonly SkippedGuest[],
): string {
  if (participants.length === 2) {
    const absent = index.nodes.toSorted(byName).find(({ availability }) => availability !== 'Online');
    const third = absent ? `, and ${absent.name} is not available` : '';
    return `Cslb never moves guests between only two nodes, because neither can weigh more than mean + deviation${third}`;
  }
  const above = participants.filter((node) => isAboveLimit(node, imbalance, participants.length));
  if (above.length === 0) {
    const few =
      participants.length <= 4 ? `, and with ${participants.length} nodes, at most one ever can` : '';
    return `Cslb finds no overloaded node: none weighs more than ${describeLimit(imbalance)}${few}`;
  }
  if (sources.length === 0) {
    return `Cslb takes no guest from ${abbreviateList(above.map(({ node }) => node.name))}, because fewer than two may move`;
  }
  const names = abbreviateList(sources.map(({ node }) => node.name));
  if (targets.length === 0) {
    return `Cslb would move guests from ${names}, but no node below the mean may receive any`;
  }
  if (slight !== undefined) {
    return describeSlightGain(imbalance, slight, settings.minimumGain);
  }
  if (setbacks.length > 0) {
    const moves = setbacks.map(
      ({ guest, source, target }) => `guest ${guest.vmid} from ${source.node.name} to ${target.node.name}`,
    );
    return `Cslb would move ${abbreviateList(moves)}, which would only shift the load to another node`;
  }
  const lacking = skipped.find(({ block }) => block === 'Overcommitted' || block === 'NoRoom');
  return lacking === undefined
    ? `Cslb would move the lightest guest of ${names}, but no lighter node has room for it`
    : `Cslb would take the lightest guest from ${names}, but ${lacking.reason}`;
}
