import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { nodeAfter } from '../../migrations/record/foreign-moves.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { activeNode } from '../state/node-entries.ts';
import { guestsDueToReturn, homesOf, withHomes, withoutReturnedGuests } from './guest-homes.ts';
import { isRoundOver } from './last-round.ts';
import { withColocatedVms } from './note-homes.ts';

const MAX_PLACES = MAINTENANCE_LIMITS['places.guests'];

/**
 * Brings the record up to date with the cluster. During a reboot's turn, colocated control-plane VMs are promised a return.
 * After the last turn, the guests that a user or a policy has brought home are forgotten.
 *
 * @param keepsHomes Set while a guest that is at home may yet have to leave again.
 */
export function withHomesInCluster(
  maintenance: Maintenance,
  cluster: Cluster,
  keepsHomes: boolean,
): NodeMaintenanceStatus {
  const { spec, status = {} } = maintenance;
  const node = rebootsNodes(spec.action) ? activeNode(status) : undefined;
  const homes = node ? withColocatedVms(homesOf(status), node.name, cluster) : homesOf(status);
  const awaitsLateReturns = !keepsHomes && isRoundOver(status) && guestsDueToReturn(maintenance).size > 0;
  return withGuestPlaces(
    withHomes(
      withNodeInHaMode(status, cluster),
      awaitsLateReturns ? withoutReturnedGuests(homes, cluster) : homes,
    ),
    cluster,
  );
}

/** Notes that a node is in an admin's maintenance mode while it has or awaits its turn, because the return outlasts the mode. */
function withNodeInHaMode(status: NodeMaintenanceStatus, { nodes }: Cluster): NodeMaintenanceStatus {
  const entry = [activeNode(status), ...(status.nodes ?? [])].find(
    (each) => each?.state !== 'Done' && nodes.some(({ name, byRequest }) => byRequest && name === each?.name),
  );
  return entry ? { ...status, nodeInHaMode: entry.name } : status;
}

/**
 * Returns the status with the present node of each guest in its history or with a home. The history cannot tell that: a migration
 * that counts as failed may have moved its guest, and admins and HA move guests too.
 */
function withGuestPlaces(status: NodeMaintenanceStatus, cluster: Cluster): NodeMaintenanceStatus {
  const { history = [] } = status;
  const [newestEntry] = history;
  if (!newestEntry) return status;
  const vmids = new Set(
    [...history.flatMap(movedGuests).map(({ vmid }) => vmid), ...homesOf(status).keys()].slice(0, MAX_PLACES),
  );
  const guests = [...cluster.guests, ...cluster.unreadable]
    .flatMap(({ vmid, node }) => (vmids.has(vmid) && node ? [{ vmid, node }] : []))
    .sort(byVmid);
  return { ...status, places: { afterMigration: newestEntry.id, guests } };
}

/** A guest that a maintenance has tried to move. */
interface GuestPlace {
  readonly vmid: number;
  readonly name: string;
  /** The guest's home, or what the history suggests if the record has forgotten that home. */
  readonly origin: string;
  readonly node: string;
  /** Whether the cluster has shown the guest on `node`. Otherwise, its last successful migration went there. */
  readonly isSeen: boolean;
  readonly hasMigrated: boolean;
  /** The message of a container's last migration, if that has failed and the container has not been seen since. */
  readonly unseenFailure: string | undefined;
}

/**
 * Returns the place and the origin of each guest in the history.
 *
 * @param history The migrations, oldest first. A command that follows a maintenance may know more than the status.
 */
export function placesOf(
  status: NodeMaintenanceStatus,
  history: readonly HistoryEntry[] = status.history?.toReversed() ?? [],
): readonly GuestPlace[] {
  const { places, roundTime = '' } = status;
  const homes = homesOf(status);
  const seenAt = history.findIndex(({ id }) => id === places?.afterMigration);
  const moves = history
    .flatMap((entry, at) =>
      movedGuests(entry).map(({ vmid, name }) => ({ ...entry, vmid, name, isSeen: at <= seenAt })),
    )
    .filter(({ vmid, endTime }) => endTime >= roundTime || homes.has(vmid));
  return [...Map.groupBy(moves, ({ vmid }) => vmid).values()]
    .flatMap((own) => {
      const [firstMove, lastMove] = [own[0], own.at(-1)];
      if (!firstMove || !lastMove) return [];
      const { vmid, name } = lastMove;
      const leftOn = nodeAfter(lastMove);
      const seenOn = lastMove.isSeen ? places?.guests.find((guest) => guest.vmid === vmid)?.node : undefined;
      const node = seenOn ?? leftOn;
      // The history may begin with a guest's return. A guest whose home is forgotten is back, unless somebody has moved it on.
      const isBack =
        status.homes !== undefined && (node === leftOn || own.some(({ source }) => source === node));
      const origin = homes.get(vmid)?.home ?? (isBack ? node : firstMove.source);
      const hasMigrated = own.some(({ outcome }) => outcome === 'Succeeded');
      const isSeen = seenOn !== undefined;
      const mayBeDown = !isSeen && lastMove.type === 'lxc' && lastMove.outcome === 'Failed';
      return {
        vmid,
        name,
        origin,
        node,
        isSeen,
        hasMigrated,
        unseenFailure: mayBeDown ? lastMove.message : undefined,
      };
    })
    .sort(byVmid);
}

/** Whether a guest is away whose home the record has forgotten, as it does after a standstill. */
export function hasForgottenAbsentGuest(status: NodeMaintenanceStatus): boolean {
  const homes = homesOf(status);
  return placesOf(status).some(({ vmid, origin, node }) => origin !== node && !homes.has(vmid));
}
