import { IDENTITY_VERSION, returnNeedsUpdate } from '../../balancing/constraints/platform-ties.ts';
import { copiedDisks } from '../../balancing/constraints/volumes.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { isReturnedByHa } from '../../balancing/model/high-availability.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { describeAwayGuests } from '../homes/away-guests.ts';
import { absentGuests, type Homes } from '../homes/guest-homes.ts';
import { movesOf } from '../homes/note-homes.ts';
import { hasJustBooted } from '../reboot/reboot-progress.ts';
import { explainReturnObstacles } from '../return/return-obstacle.ts';

/**
 * Says what the return after a node's reboot costs, and which guests it leaves away.
 *
 * @param back The maintenance's own plan for the return, if it has one.
 * @param after The predicted cluster after the return.
 * @param leftToHa The guests that HA moves away.
 */
export function returnNotes(
  back: LivePlan | undefined,
  returning: Homes,
  after: Cluster,
  leftToHa: readonly Guest[],
): readonly string[] {
  const returnedByHa = leftToHa.filter(isReturnedByHa);
  if (!back) return secondOutages(returnedByHa);
  const guests = movesOf(back).map(({ guest }) => guest);
  return [
    ...secondOutages([...guests, ...returnedByHa]),
    ...secondCopies(guests, back),
    ...stayingGuests(back, returning, after),
  ];
}

/**
 * Returns the guests that leave for a node from which Proxmox lets them return only after their own node's update.
 *
 * @param targetLists The guests' targets by VMID, in the plan and in each forecast of HA's moves.
 */
export function guestsAwaitingUpdate(
  cluster: Cluster,
  targetLists: readonly ReadonlyMap<number, string>[],
): readonly Guest[] {
  return cluster.guests.filter(({ vmid, node }) =>
    targetLists.some((targets) => returnNeedsUpdate(node, targets.get(vmid) ?? node, cluster)),
  );
}

export function updateNotes(awaitingUpdate: readonly Guest[]): readonly string[] {
  return [...Map.groupBy(awaitingUpdate.toSorted(byVmid), ({ node }) => node)].map(
    ([node, guests]) =>
      `${abbreviateList(guests.map(vmidAndName))} cannot return to ${node} until that node is updated to Proxmox VE ${IDENTITY_VERSION} or newer, because Proxmox refuses the way back from an updated node.`,
  );
}

function secondCopies(returning: readonly Guest[], { cluster, settings }: LivePlan): readonly string[] {
  const index = indexCluster(cluster, settings);
  const names = returning
    .filter((guest) => copiedDisks(guest, index).length > 0)
    .sort(byVmid)
    .map(vmidAndName);
  if (names.length === 0) return [];
  return [`Local disks are copied a second time when their guests return: ${abbreviateList(names)}.`];
}

function secondOutages(returning: readonly Guest[]): readonly string[] {
  const containers = returning
    .filter(({ type, status }) => type === 'lxc' && status !== 'stopped')
    .sort(byVmid);
  if (containers.length === 0) return [];
  return [
    `Containers are down a second time when they return, for about as long: ${abbreviateList(containers.map(vmidAndName))}.`,
  ];
}

function stayingGuests({ plan, settings }: LivePlan, returning: Homes, after: Cluster): readonly string[] {
  // A home that has just booted, or accepts no guests for now, as under this maintenance's hold, may take them later.
  const isOpenNow = (home: string) =>
    !hasJustBooted(home, after) &&
    after.nodes.find(({ name }) => name === home)?.noGuestsReason === undefined;
  // Stopped guests have plans of their own.
  const awayGuests = absentGuests(returning, after).filter(
    ({ isStopped, home }) => !isStopped && isOpenNow(home),
  );
  if (awayGuests.length === 0) return [];
  const obstacleTo = explainReturnObstacles(after, settings);
  const stayingGuests = awayGuests.map((guest) => ({
    ...guest,
    reason: plan.skipped.find(({ vmid }) => vmid === guest.vmid)?.reason ?? obstacleTo(guest),
  }));
  return describeAwayGuests(stayingGuests, 'Predicted');
}
