import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { ascending } from '../../lib/collections.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { activeNode } from '../state/node-entries.ts';
import { guestsDueToReturn, homesOf, withHomes, withoutReturnedGuests } from './guest-homes.ts';
import { isRoundOver } from './last-round.ts';
import { withColocatedVms } from './note-homes.ts';

const MAX_PLACES = MAINTENANCE_LIMITS['places.guests'];

/**
 * Brings the record up to date with the cluster. During a reboot's turn, colocated control-plane VMs are promised a return.
 * After the last turn, the guests that a user or a policy has brought home are forgotten.
 */
export function withHomesInCluster(maintenance: Maintenance, cluster: Cluster): NodeMaintenanceStatus {
  const { spec, status = {} } = maintenance;
  const node = rebootsNodes(spec.action) ? activeNode(status) : undefined;
  const homes = node ? withColocatedVms(homesOf(status), node.name, cluster) : homesOf(status);
  const awaitsLateReturns = isRoundOver(status) && guestsDueToReturn(maintenance).size > 0;
  return withGuestPlaces(
    withHomes(status, awaitsLateReturns ? withoutReturnedGuests(homes, cluster) : homes),
    cluster,
  );
}

/**
 * Returns the status with the present node of each guest in its history or with a home. The history cannot tell that: a migration
 * that counts as failed may have moved its guest, and admins and HA move guests too.
 */
function withGuestPlaces(status: NodeMaintenanceStatus, cluster: Cluster): NodeMaintenanceStatus {
  const { history = [] } = status;
  const [newest] = history;
  if (!newest) return status;
  const vmids = new Set(
    [...history.flatMap(movedGuests).map(({ vmid }) => vmid), ...homesOf(status).keys()].slice(0, MAX_PLACES),
  );
  const guests = [...cluster.guests, ...cluster.unreadable]
    .flatMap(({ vmid, node }) => (vmids.has(vmid) && node ? [{ vmid, node }] : []))
    .sort(ascending(({ vmid }) => vmid));
  return { ...status, places: { afterMigration: newest.id, guests } };
}
