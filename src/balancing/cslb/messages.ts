import { maxBy } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { RESOURCE_NAMES } from '../load/load-messages.ts';
import { describeSlightGain } from '../load/minimum-gain.ts';
import { isAboutPermission } from '../model/block.ts';
import type { SkippedGuest } from '../model/plan.ts';
import { type CslbContext, type CslbMove, isAboveLimit, limitOf } from './moves.ts';
import { freeOf, type Participant, type WeightImbalance } from './weight.ts';
import type { CslbChoice } from './worthwhile-moves.ts';

/** Explains the choice of guest, source and target. */
export function describeMove({ source, target }: CslbMove, imbalance: WeightImbalance): string {
  return (
    `${describeExcess(source, imbalance)}; this is its lightest guest worth moving, ` +
    `and ${target.node.name} (${target.weight}) the lightest node with room`
  );
}

/** Compares source and target in a short sentence. An overloaded node has no weight. */
export function describeWeights({ source, target }: CslbMove): string {
  return source.overloaded
    ? `It has ${describeOverload(source)}.`
    : `It weighs ${source.weight}, and ${target.node.name} ${target.weight}.`;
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
  { participants, sources, targets, imbalance, settings }: CslbContext,
  { slight, setbacks }: CslbChoice,
  skipped: readonly SkippedGuest[],
): string {
  if (participants.length === 2) {
    return `CSLB never moves guests between only two nodes, because neither can weigh more than mean + deviation`;
  }
  const above = participants.filter((node) => isAboveLimit(node, imbalance, participants.length));
  if (above.length === 0) {
    const few =
      participants.length <= 4 ? `, and with ${participants.length} nodes, at most one ever can` : '';
    return `CSLB finds no overloaded node: none weighs more than ${describeLimit(imbalance)}${few}`;
  }
  if (sources.length === 0) {
    return `CSLB finds no node to take guests from: ${abbreviateList(above.map((node) => describeFewGuests(node, skipped)))}, and it takes none from a node with fewer than two`;
  }
  const names = abbreviateList(sources.map(({ node }) => node.name));
  if (targets.length === 0) {
    return `CSLB would move guests from ${names}, but no node below the mean may receive any`;
  }
  if (slight !== undefined) {
    return describeSlightGain(imbalance, slight, settings.minimumGain);
  }
  if (setbacks.length > 0) {
    const moves = setbacks.map(
      ({ guest, source, target }) => `guest ${guest.vmid} from ${source.node.name} to ${target.node.name}`,
    );
    return `CSLB would move ${abbreviateList(moves)}, which would only shift the load to another node`;
  }
  const overcommitting = skipped.find(({ block }) => block === 'Overcommitted');
  return overcommitting === undefined
    ? `CSLB would move the lightest guest of ${names}, but no lighter node has room for it`
    : `CSLB would take the lightest guest from ${names}, but ${overcommitting.reason}`;
}

function describeFewGuests({ node, movable }: Participant, skipped: readonly SkippedGuest[]): string {
  const count = movable.length === 0 ? 'no guest' : `only ${movable.length} guest`;
  const reason = mostFrequentReason(
    skipped.filter((guest) => guest.node === node.name && !isAboutPermission(guest.block)),
  );
  return `${node.name} has ${count} that may move${reason === undefined ? '' : ` (${reason})`}`;
}

function mostFrequentReason(skipped: readonly SkippedGuest[]): string | undefined {
  const byReason = Map.groupBy(skipped, ({ reason }) => reason);
  const most = maxBy(byReason, ([, guests]) => guests.length);
  return most && `${most[1].length} × ${most[0]}`;
}
