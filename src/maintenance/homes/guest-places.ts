import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { ascending } from '../../lib/collections.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { homesOf } from './guest-homes.ts';

const MAX_PLACES = MAINTENANCE_LIMITS['places.guests'];

/**
 * Returns the status with the present node of each guest in its history or with a home. The history cannot tell that: a migration
 * that counts as failed may have moved its guest, and admins and HA move guests too.
 */
export function withGuestPlaces(status: NodeMaintenanceStatus, cluster: Cluster): NodeMaintenanceStatus {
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
