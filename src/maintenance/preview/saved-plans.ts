import { guestBlock, lastingBlock } from '../../balancing/constraints/guest-block.ts';
import { traitsOfGuestBlock } from '../../balancing/model/block.ts';
import { type Cluster, type Guest, withExaminations } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import type { BlockTraits } from '../../balancing/model/reason-row.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { type DrainQuestion, guestsOn } from '../drain/leaving-guests.ts';
import { mayShutDown } from '../drain/shutdown-consent.ts';
import type { LeavingGuest } from '../state/stuck-guests.ts';

/** Saves a preview the plans that cannot change its result (docs/development/decisions/optimize-search.md). */

/**
 * Examines the guests that seem free to leave the node. The drain would read them all anyway, but only after a
 * first plan, which it would have to repeat if one of them cannot move.
 */
export async function withLeaversExamined(
  question: DrainQuestion,
  cluster: Cluster,
  examine: (guest: Guest) => Promise<GuestExamination>,
): Promise<Cluster> {
  const index = indexCluster(cluster, question.settings);
  const leavers = guestsOn(question, cluster).filter(
    (guest) => guest.examination === undefined && guestBlock(guest, index) === undefined,
  );
  const examinations = await Promise.all(
    leavers.map(async (guest) => [guest.vmid, await examine(guest)] as const),
  );
  return withExaminations(cluster, new Map(examinations));
}

/** Whether the blocks of a group follow from the guest and the settings alone, wherever the other guests are. */
const IS_GUESTS_OWN: Readonly<Record<BlockTraits['group'], boolean>> = {
  Permission: true,
  Devices: true,
  Volumes: true,
  Excluded: true,
  Backups: false,
  OtherTool: false,
  Ties: false,
  Platform: false,
  Rules: false,
  NoTarget: false,
  Unexamined: false,
  Momentary: false,
};

/** Whether a stuck guest can neither move nor go down, whatever the turns of other nodes change. */
export function isBlockedForGood(
  { spec, settings, survey }: DrainQuestion,
  stuck: readonly LeavingGuest[],
  cluster: Cluster,
): boolean {
  if (stuck.length === 0) return false;
  const index = indexCluster(cluster, settings);
  return stuck.some(({ vmid, why }) => {
    const guest = why?.stalled ? index.guest(vmid) : undefined;
    const block = guest && lastingBlock(guest, index);
    if (guest === undefined || block === undefined) return false;
    const { nature, group } = traitsOfGuestBlock(block);
    return (
      IS_GUESTS_OWN[group] && (nature === 'Excluded' || !mayShutDown(guest, spec, survey.impact.haOnReboot))
    );
  });
}
