import { skippedGuest } from '../constraints/movable-guests.ts';
import { describeTargetBlock } from '../model/block.ts';
import type { Guest } from '../model/cluster.ts';
import type { SkippedGuest } from '../model/plan.ts';
import { helpfulMoves } from './best-moves.ts';
import { type CslbChoice, type CslbContext, findLighter, isCapacityBlock, isStranded } from './moves.ts';
import { hasCpusFor, movedLoad } from './real-use.ts';
import type { Participant } from './weighing.ts';

/**
 * Says why movable guests of the sources stay. If the plan has moves, further guests may follow in the next plan, so only
 * the guests that no target could take are listed.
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
    const byGuest = Map.groupBy(helpfulMoves(source, findLighter(weighing), context), ({ guest }) => guest);
    return source.movable.flatMap((guest) => {
      const helpfulTargets = byGuest.get(guest)?.map(({ target }) => target);
      if (helpfulTargets !== undefined) return rejectionOf(guest, helpfulTargets, context) ?? [];
      // More memory would not help a guest for which a target also lacks the CPUs.
      const targetsWithCpus = targets.filter(({ node }) => hasCpusFor(movedLoad(guest), node));
      return (
        rejectionOf(guest, targetsWithCpus, context) ??
        skippedGuest(guest, 'NoGain', describeTargetBlock({ kind: 'NoGain' }, ''))
      );
    });
  });
}

/** Returns a reason if every target rejects the guest. It names the first target that lacks only capacity, or else the first target. */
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
  const cause = rejections.find(({ block }) => isCapacityBlock(block)) ?? rejections[0];
  return (
    cause && skippedGuest(guest, cause.block.kind, describeTargetBlock(cause.block, cause.name), cause.name)
  );
}
