import type { BalancePolicyStatus, HistoryEntry } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { descending, indexBy, maxBy } from '../../lib/collections.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { isForeign, type ListedMigration } from '../../proxmox/inventory/listed-migrations.ts';
import { HA_USER } from '../../proxmox/responses/upid.ts';
import { movedGuests } from './companions.ts';

/**
 * Maintains `status.movedBack`, which counts how often other users have undone a policy's migrations. A tool such
 * as Terraform does that without end, so the policy gives way. Times use the Proxmox clock.
 */

export type MovedBack = NonNullable<BalancePolicyStatus['movedBack']>;

/** How long an entry lasts after its guest was last moved back. A week also catches a tool that runs once a day. */
const RETENTION_MS = 7 * DAY_MS;
/** A person may well move a guest back once. */
const MIN_COUNT = 2;

export interface MovedBackInput {
  /** The policy's own ended migrations. */
  readonly own: readonly HistoryEntry[];
  /** The ended migrations of other policies and of maintenances, which undo nothing. */
  readonly others: readonly HistoryEntry[];
  readonly inventory: Pick<Inventory, 'cluster' | 'listedMigrations' | 'proxmoxTime'>;
  /** The Proxmox user that only we migrate as, if there is one. */
  readonly recordedUser: string | undefined;
}

/** Returns the entries without the expired ones, and with the migrations that were undone since. */
export function countMovesBack(entries: MovedBack, input: MovedBackInput): MovedBack {
  const { proxmoxTime } = input.inventory;
  // A time far in the future, as after a clock was set back, expires too.
  const isLive = (timeMs: number) => Math.abs(proxmoxTime - timeMs) < RETENTION_MS;
  const liveEntries = indexBy(
    entries.filter(({ time }) => isLive(Date.parse(time))),
    ({ vmid }) => vmid,
  );
  const newEntries = undoneMigrations(input).flatMap(({ vmid, user, moveBackEnd, policyMoveEnd }) => {
    const oldEntry = liveEntries.get(vmid);
    // Each of our migrations can be undone only once.
    if (!isLive(policyMoveEnd) || (oldEntry && Date.parse(oldEntry.time) >= policyMoveEnd)) return [];
    const count = Math.min((oldEntry?.count ?? 0) + 1, POLICY_LIMITS['movedBack[].count']);
    return [
      { vmid, user: shorten(user, POLICY_LIMITS['movedBack[].user']), count, time: formatTime(moveBackEnd) },
    ];
  });
  return [...indexBy([...liveEntries.values(), ...newEntries], ({ vmid }) => vmid).values()]
    .sort(descending(({ time }) => Date.parse(time)))
    .slice(0, POLICY_LIMITS.movedBack);
}

/** Finds the guests that another user has taken back to the node from which the policy last moved them. */
function undoneMigrations({ own, others, inventory, recordedUser }: MovedBackInput) {
  const moves = [...own, ...others]
    .filter(({ outcome }) => outcome === 'Succeeded')
    .flatMap((entry) => movedGuests(entry).map(({ vmid }) => ({ vmid, entry })));
  const movesByVmid = Map.groupBy(moves, ({ vmid }) => vmid);
  const succeededTasks = inventory.listedMigrations.filter((move) => move.state === 'Succeeded');
  const tasksByVmid = Map.groupBy(succeededTasks, ({ vmid }) => vmid);
  return inventory.cluster.guests.flatMap((guest) => {
    const { vmid, node } = guest;
    const lastMove = maxBy(movesByVmid.get(vmid) ?? [], ({ entry }) => Date.parse(entry.endTime))?.entry;
    // The last move has to be this policy's, and the guest has to be back where that move began.
    if (lastMove === undefined || !own.includes(lastMove) || lastMove.source !== node) return [];
    const policyMoveEnd = Date.parse(lastMove.endTime);
    const laterTasks = (tasksByVmid.get(vmid) ?? []).filter(({ endTime }) => endTime > policyMoveEnd);
    const lastTask = maxBy(laterTasks, ({ endTime }) => endTime);
    // A task that left the guest's present node is our own move, which may be listed under an admin's name.
    if (lastTask === undefined || !isForeign(lastTask, recordedUser) || lastTask.source === node) return [];
    const isDirect = laterTasks.length === 1 && lastTask.source === lastMove.target;
    return wasAskedFor(lastTask, guest, isDirect)
      ? [{ vmid, user: lastTask.user, moveBackEnd: lastTask.endTime, policyMoveEnd }]
      : [];
  });
}

/**
 * Whether somebody has asked for the migration that took a guest back.
 *
 * @param isDirect Whether the guest came straight from the node to which the policy had moved it.
 */
function wasAskedFor({ cause }: ListedMigration, { ha }: Guest, isDirect: boolean): boolean {
  switch (cause) {
    case 'User':
      return true;
    case 'Companion':
    case 'Unknown':
      return false;
    case 'Ha':
      // HA also moves guests by itself for a node's maintenance. It sets `maintenanceNode` while the guest is away, and
      // the guest's return is a second migration, so it is not direct.
      return isDirect && ha?.maintenanceNode === undefined;
  }
}

/**
 * Returns the guests that the policy no longer moves. Once a user has moved any guest back repeatedly, one move
 * back is enough for that user's other guests. Otherwise every guest would first migrate twice.
 */
export function guestsLeftAlone(entries: MovedBack): MovedBack {
  const users = new Set(entries.filter(({ count }) => count >= MIN_COUNT).map(({ user }) => user));
  return entries.filter(({ user }) => users.has(user));
}

function expiryTimeOf({ time }: MovedBack[number]): string {
  return formatTime(Date.parse(time) + RETENTION_MS);
}

/** Marks the guests that the policy no longer moves, for the planner. */
export function markMovedBack(cluster: Cluster, entries: MovedBack): Cluster {
  const entryByVmid = indexBy(guestsLeftAlone(entries), ({ vmid }) => vmid);
  if (entryByVmid.size === 0) return cluster;
  const guests = cluster.guests.map((guest) => {
    const entry = entryByVmid.get(guest.vmid);
    return entry ? { ...guest, movedBack: { user: entry.user, until: expiryTimeOf(entry) } } : guest;
  });
  return { ...cluster, guests };
}

/** Returns one warning for each user who has moved these guests back. */
export function describeMovedBack(entriesLeftAlone: MovedBack): readonly string[] {
  return [...Map.groupBy(entriesLeftAlone, ({ user }) => user)].map(([user, entries]) => {
    const guests = abbreviateList(entries.map(({ vmid }) => `guest ${vmid}`));
    const expiryTime = entries.map(expiryTimeOf).sort()[0];
    const mover = user === HA_USER ? `${user}, or a tool that asks HA directly,` : withoutBackticks(user);
    return `${mover} keeps moving guests back, so the policy does not move ${guests} before ${expiryTime}. Exclude such guests, or make that user's tool ignore which node a guest is on.`;
  });
}
