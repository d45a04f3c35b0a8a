import { skippedGuest } from '../constraints/movable-guests.ts';
import { describeTargetBlock } from '../model/block.ts';
import type { Guest } from '../model/cluster.ts';
import type { SkippedGuest } from '../model/plan.ts';
import { helpfulMoves } from './best-moves.ts';
import { type CslbChoice, type CslbContext, findLighter, isCapacityBlock, isStranded } from './moves.ts';
import { hasCpusFor, movedLoad } from './real-use.ts';
import type { Participant } from './weighing.ts';

/**
 * Says why movable guests of the sources stay. While some guests move, others may follow in the next plan, so only those
 * that no target could take are listed.
 */
export function findStayingGuests(choice: CslbChoice, context: CslbContext): readonly SkippedGuest[] {
  const { sources, moves, weighing } = choice;
  const targets = choice.targets.length > 0 ? choice.targets : findLighter(weighing);
  if (moves.length > 0) {
    return sources
      .flatMap(({ movable }) => movable.filter((guest) => isStranded(guest, targets, context)))
      .flatMap((guest) => rejectionOf(guest, targets, context) ?? []);
  }
  return sources.flatMap((source) => {
    const helpful = Map.groupBy(helpfulMoves(source, findLighter(weighing), context), ({ guest }) => guest);
    return source.movable.flatMap((guest) => {
      const wanted = helpful.get(guest)?.map(({ target }) => target);
      if (wanted !== undefined) return rejectionOf(guest, wanted, context) ?? [];
      // More memory would not help a guest for which a target also lacks the CPUs.
      const withCpus = targets.filter(({ node }) => hasCpusFor(movedLoad(guest), node));
      return (
        rejectionOf(guest, withCpus, context) ??
        skippedGuest(guest, 'NoGain', describeTargetBlock({ kind: 'NoGain' }, ''))
      );
    });
  });
}

/** Returns a reason if every target rejects the guest: that of the first target that lacks only capacity, or else of the first. */
function rejectionOf(
  guest: Guest,
  targets: readonly Participant[],
  { blockOf }: CslbContext,
): SkippedGuest | undefined {
  const rejections = [];
  for (const target of targets) {
    const block = blockOf(guest, target);
    if (block === undefined) return undefined;
    rejections.push({ block, name: target.node.name });
  }
  const named = rejections.find(({ block }) => isCapacityBlock(block)) ?? rejections[0];
  return (
    named && skippedGuest(guest, named.block.kind, describeTargetBlock(named.block, named.name), named.name)
  );
}
