import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { entryState } from '../../api/node-states.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { interruptedReturn } from '../state/node-entries.ts';
import {
  absentGuests,
  filterHomes,
  type GuestHome,
  type Homes,
  homesOf,
  isTied,
  MAX_AWAY_MS,
  toHomes,
  withHomes,
  withoutPromises,
} from './guest-homes.ts';

/**
 * Forgets the guests of earlier turns if nodes need a reboot again after all were done, and notes the new round's start.
 * A round that has stood still for days forgets only the guests that a user or a policy may have placed since.
 *
 * @param waiting The nodes that need their turn now.
 * @param colocated The control-plane VMs that still have to return. Like tied guests, they keep their homes in any case.
 */
export function withoutLastRound(
  { spec, status = {} }: Pick<Maintenance, 'spec' | 'status'>,
  waiting: readonly MaintainedNode[],
  { cluster, now }: { readonly cluster: Cluster; readonly now: number },
  colocated: Homes,
): NodeMaintenanceStatus {
  if (!rebootsNodes(spec.action) || (waiting.length === 0 && !interruptedReturn(status))) return status;
  const { interrupted: _, ...rest } = status;
  const homesWith = (isKept: (guest: GuestHome) => boolean) =>
    withoutPromises(
      filterHomes(homesOf(status), (guest) => isTied(guest) || colocated.has(guest.vmid) || isKept(guest)),
    );
  if (areAllNodesDone(status))
    return withHomes(
      { ...rest, roundTime: formatTime(now) },
      homesWith(() => false),
    );
  const times = [status.lastEvaluationTime ?? '', ...waiting.map(({ since }) => since)];
  const hasStoodStill = times.every((time) => now - Date.parse(time) > MAX_AWAY_MS);
  if (!hasStoodStill) return status;
  const untouched = untouchedGuests(status, cluster);
  return withHomes(
    status,
    homesWith(({ vmid }) => untouched.has(vmid)),
  );
}

/** Returns the homes of the absent guests, unless the history shows that somebody else has moved them on. */
function untouchedGuests(status: NodeMaintenanceStatus, cluster: Cluster): Homes {
  const arrivals = (status.history ?? []).filter(({ outcome }) => outcome === 'Succeeded');
  const guests = absentGuests(homesOf(status), cluster).filter(({ vmid, node }) => {
    const lastArrival = arrivals.find((entry) => movedGuests(entry).some((guest) => guest.vmid === vmid));
    return lastArrival === undefined || !node || lastArrival.target === node;
  });
  return toHomes(guests);
}

/** Whether the round is over, and no interrupted return is left of it. */
export function areAllNodesDone(status: NodeMaintenanceStatus): boolean {
  return isRoundOver(status) && !interruptedReturn(status);
}

/** Whether no node has or awaits its turn. */
export function isRoundOver({ nodes = [] }: NodeMaintenanceStatus): boolean {
  return (
    nodes.length > 0 && nodes.every((node) => node.state === 'Done' || entryState(node) === 'SkippedOffline')
  );
}
