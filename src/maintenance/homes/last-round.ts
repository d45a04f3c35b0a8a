import { findCondition, isComplete } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { entryState } from '../../api/node-states.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { nodeAfter } from '../../migrations/record/foreign-moves.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { activeNode, interruptedReturn } from '../state/node-entries.ts';
import { colocatedVms } from './colocated-vms.ts';
import {
  absentGuests,
  filterHomes,
  type Homes,
  homesOf,
  isTied,
  MAX_AWAY_MS,
  withHomes,
  withoutPromises,
} from './guest-homes.ts';

/**
 * Forgets the guests of earlier turns if nodes need a reboot again after all were done, and notes the new round's start.
 * A round that has stood still for days forgets only the guests that a user or a policy may have placed since.
 * Tied guests and colocated control-plane VMs keep their homes in any case.
 *
 * @param waiting The nodes that need their turn now.
 */
export function withoutLastRound(
  maintenance: Maintenance,
  waiting: readonly MaintainedNode[],
  { cluster, now }: { readonly cluster: Cluster; readonly now: number },
): NodeMaintenanceStatus {
  const { spec, status = {} } = maintenance;
  if (!rebootsNodes(spec.action) || (waiting.length === 0 && !interruptedReturn(status))) return status;
  const isNewRound = areAllNodesDone(status);
  const times = [status.lastEvaluationTime ?? '', ...waiting.map(({ since }) => since)];
  if (!isNewRound && !times.every((time) => now - Date.parse(time) > MAX_AWAY_MS)) return status;
  const vms = lastingColocations(maintenance, cluster);
  const keptVmids = new Set([...vms.keys(), ...(isNewRound ? [] : untouchedVmids(status, cluster))]);
  const homes = filterHomes(
    withoutPromises(homesOf(status)),
    (guest) => isTied(guest) || keptVmids.has(guest.vmid),
  );
  const { interrupted: _, nodeInHaMode: __, ...rest } = status;
  return withHomes(isNewRound ? { ...rest, roundTime: formatTime(now) } : status, homes);
}

/** Returns the absent guests, unless the history shows that somebody else has moved them on. */
function untouchedVmids(status: NodeMaintenanceStatus, cluster: Cluster): readonly number[] {
  const arrivals = (status.history ?? []).filter(({ outcome }) => outcome === 'Succeeded');
  return absentGuests(homesOf(status), cluster).flatMap(({ vmid, node }) => {
    const lastArrival = arrivals.find((entry) => movedGuests(entry).some((guest) => guest.vmid === vmid));
    return lastArrival === undefined || !node || nodeAfter(lastArrival) === node ? vmid : [];
  });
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

/**
 * Returns the control-plane VMs that a reboot has left beside another one, while no node has its turn. If a reboot has
 * ended without such VMs, it is not to blame for any that share a host later.
 */
export function lastingColocations({ spec, status = {} }: Maintenance, cluster: Cluster): Homes {
  const hasEndedWell =
    isComplete(status) && findCondition(status.conditions, 'GuestsDisplaced') === undefined;
  if (!rebootsNodes(spec.action) || activeNode(status) || hasEndedWell) return new Map();
  return colocatedVms(homesOf(status), cluster);
}
