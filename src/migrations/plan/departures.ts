import { examinationBlock, guestBlock } from '../../balancing/constraints/guest-block.ts';
import { localDisks } from '../../balancing/constraints/volumes.ts';
import { type Cluster, examined, type Guest } from '../../balancing/model/cluster.ts';
import { leavesDrainedNode } from '../../balancing/model/exclusions.ts';
import type { ExaminedGuest, GuestExamination } from '../../balancing/model/guest-examination.ts';
import { type BalanceSettings, type Plan, targetsOf } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';

/**
 * Examines the departure of each guest that the plan moves, or that may have to leave a drained node. Returns the
 * examinations that have changed, by VMID. The plan holds only if there are none.
 */
export async function examineDepartures(
  { migrations, nextRound = [] }: Plan,
  cluster: Cluster,
  settings: BalanceSettings,
  examineDeparture: (vmid: number, examination: ExaminedGuest) => Promise<GuestExamination>,
): Promise<ReadonlyMap<number, GuestExamination>> {
  const targets = targetsOf([...migrations, ...nextRound]);
  const leavingGuests = cluster.guests.filter(
    (guest) => targets.has(guest.vmid) || leavesDrainedNode(guest, settings.placement),
  );
  if (leavingGuests.length === 0) return new Map();
  const index = indexCluster(cluster, settings);
  // A guest with local disks is compared with all its neighbours. The first of a node reads them, and the others take
  // their turns, because thousands of waiting comparisons would cost memory and CPU time.
  const queues = Map.groupBy(leavingGuests, (guest) => {
    const examination = examined(guest);
    return examination && localDisks(examination, index).length > 0 ? guest.node : guest.vmid;
  });
  const changes = new Map<number, GuestExamination>();
  async function examineInTurn(queue: readonly Guest[]): Promise<void> {
    for (const guest of queue) {
      const examination = examined(guest);
      if (examination === undefined || examinationBlock(examination, guest, index)) continue;
      if (!targets.has(guest.vmid) && guestBlock(guest, index)) continue;
      const newExamination = await examineDeparture(guest.vmid, examination);
      if (newExamination !== examination) changes.set(guest.vmid, newExamination);
    }
  }
  await Promise.all([...queues.values()].map(examineInTurn));
  return changes;
}
