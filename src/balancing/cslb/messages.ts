import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { describeFullNodes, RESOURCE_NAMES } from '../load/load-messages.ts';
import { describeSlightGain } from '../load/minimum-gain.ts';
import type { PlannedMigration } from '../model/plan.ts';
import type { PlanResult } from '../model/plan-result.ts';
import type { CslbChoice, CslbContext, CslbMove } from './moves.ts';
import { weightLimitOf } from './original-moves.ts';
import { exhaustedResources } from './real-use.ts';
import type { Weights } from './weighing.ts';
import type { WeightImbalance } from './weight.ts';

/** Explains the choice of guest, source and target. */
export function explainMove(
  { kind, source, target }: CslbMove,
  { imbalance }: Weights,
  { fullNodes, shares, trustsOriginal, copySeconds }: CslbContext,
): Pick<PlannedMigration, 'purpose' | 'evidence' | 'reason'> {
  const [from, to] = [source.node.name, target.node.name];
  const fullNode = kind === 'Relief' ? fullNodes.find(({ name }) => name === from) : undefined;
  const hasCopies = source.movable.some((guest) => copySeconds(guest, target.node) > 0);
  if (fullNode) {
    const whichGuest = hasCopies ? 'guest with the shortest disk copy' : 'lightest guest';
    return {
      purpose: `${from} is nearly out of memory.`,
      evidence: `${from} uses ${formatPercent(fullNode.usedShare)} of its memory.`,
      reason: `${describeFullNodes([fullNode])}; this is its ${whichGuest} that is worth moving and fits, and ${to} the emptiest node that takes it`,
    };
  }
  const gainPhrase = `moving this guest to ${to} (${target.weight}) gains most${kind === 'Cheaper' ? ' for the size of its disk copy' : ''}`;
  if (source.overloaded) {
    const resources = exhaustedResources(source.node, shares).map((name) => RESOURCE_NAMES[name]);
    const lack = `no ${resources.join(' and no ')} left`;
    return {
      purpose: `${from} is overloaded.`,
      evidence: `${from} has ${lack}.`,
      reason: `${from} is overloaded (${lack}); ${gainPhrase}`,
    };
  }
  const lightestPhrase = `this is its lightest guest worth moving${hasCopies ? ' without a disk copy' : ''}`;
  // Only pve-cslb's own weights show its limit, and its order of the targets.
  const originalReason = trustsOriginal
    ? `${describeExcess(source.weight, imbalance)}; ${lightestPhrase}, and ${to} (${target.weight}) the lightest node with room`
    : `higher than ${to} (${target.weight}); ${lightestPhrase}, and ${to} has room`;
  const choiceReason =
    kind === 'Original' ? originalReason : `above the mean of ${Math.round(imbalance.mean)}; ${gainPhrase}`;
  return {
    purpose: `${from} is busier than ${source.weight > imbalance.mean ? 'the rest' : to}.`,
    evidence: `${from}'s load score is ${(source.weight / target.weight).toFixed(1)} times ${to}'s.`,
    reason: `${from} has a load score of ${source.weight}, ${choiceReason}`,
  };
}

function describeExcess(weight: number, imbalance: WeightImbalance): string {
  const excess = Math.round(weight - weightLimitOf(imbalance));
  return `${excess < 1 ? 'just' : excess} above the limit of mean ${Math.round(imbalance.mean)} + deviation ${Math.round(imbalance.deviation)}`;
}

/** Explains why Cslb moves nothing in an unbalanced cluster. */
export function explainNoMoves(
  { weighing, sources, targets, slightMoves }: CslbChoice,
  { settings, index }: CslbContext,
): PlanResult {
  const [bestMove] = slightMoves;
  if (bestMove !== undefined) {
    const reason = describeSlightGain(
      weighing.imbalance,
      weighing.after([bestMove]).imbalance,
      settings.minimumGain,
    );
    return { kind: 'Exhausted', reason, gainsTooLittle: true };
  }
  const nodeNames = sources.map(({ node }) => node.name);
  const { guests, unreadable } = index.cluster;
  const activeGuests = [...guests.filter(({ status }) => status !== 'stopped'), ...unreadable];
  const hosts = nodeNames.filter((name) => activeGuests.some(({ node = name }) => node === name));
  const names = abbreviateList(hosts);
  const exhausted = (reason: string) => ({ kind: 'Exhausted', reason }) as const;
  if (sources.length === 0) return exhausted('No migration would help');
  if (hosts.length === 0)
    return exhausted(
      `No guest runs on ${abbreviateList(nodeNames)}, so no migration can lower the load there`,
    );
  if (sources.every(({ movable }) => movable.length === 0)) return exhausted(`No guest of ${names} may move`);
  return targets.length === 0
    ? exhausted(`Cslb would move guests from ${names}, but no node below the mean may receive any`)
    : exhausted(`No migration that is possible from ${names} would make the load more even`);
}
