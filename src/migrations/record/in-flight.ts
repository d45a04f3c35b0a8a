import type { BalancePolicySpec, MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { ListedRun } from '../../api/generated/pve-cluster.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import { type Cluster, requiredMemoryBytes } from '../../balancing/model/cluster.ts';
import { parseBytes } from '../../lib/bytes.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import type { RunningMigration } from '../../proxmox/inventory/running-migration.ts';
import { guestMovesOf, movedGuests } from './companions.ts';
import type { MigrationRecord } from './migration-record.ts';

/**
 * Finds the migrations in flight in a Proxmox cluster. There are two sources: the entries in
 * `status.migrations`, and the running Proxmox tasks of all users. Each `entries` parameter must include the
 * entries of every BalancePolicy and NodeMaintenance on the cluster.
 */

/** A guest that is being migrated, by us or by another user. Its target may be unknown. */
export interface MigratingGuest {
  readonly source: string;
  readonly target: string | undefined;
}

/**
 * Returns the guests that count towards the concurrency limits: the guests in our status entries, plus the
 * guests of all other running migration tasks.
 */
export function migratingGuests(
  entries: readonly MigrationEntry[],
  tasks: readonly RunningMigration[],
): MigratingGuest[] {
  const moves = foreignMigrations(entries, tasks).map(({ node: source, target }) => ({ source, target }));
  return [...entries.flatMap(guestMovesOf), ...moves];
}

/** Returns the running migration tasks that match none of the status entries, whoever started them. */
export function foreignMigrations(
  entries: readonly MigrationEntry[],
  tasks: readonly RunningMigration[],
): readonly RunningMigration[] {
  return tasks.filter((task) => !entries.some((entry) => isEntryOf(entry, task)));
}

/** Returns the running migrations of our own user that have no entry and are not known to have ended. */
export function untrackedMigrations(
  entries: readonly MigrationEntry[],
  tasks: readonly RunningMigration[],
  user: string,
  endedUpids: ReadonlySet<string>,
): readonly RunningMigration[] {
  return foreignMigrations(entries, tasks).filter((task) => task.user === user && !endedUpids.has(task.upid));
}

/** Also matches by guest and source, because a lost response leaves no UPID, and HA migrates in a task of its own. */
function isEntryOf(entry: MigrationEntry, task: RunningMigration): boolean {
  if (entry.upid === task.upid) return true;
  if (entry.source !== task.node) return false;
  return movedGuests(entry).some(({ vmid, type }) => vmid === task.vmid && type === task.type);
}

/**
 * Returns a copy of the cluster in which each migrating guest's memory is reserved on its target node. Guests
 * that already have a reservation in `cluster.incoming` are not added again.
 */
export function withIncomingMemory(cluster: Cluster, entries: readonly MigrationEntry[]): Cluster {
  const arrivals = entries.flatMap((entry) =>
    movedGuests(entry).flatMap(({ vmid }) => {
      const node = entry.target;
      const guest = cluster.guests.find((each) => each.vmid === vmid);
      // Once the guest has arrived, the target's statistics include its memory.
      if (guest?.node === node) return [];
      if (cluster.incoming.some((each) => each.vmid === vmid && each.node === node)) return [];
      // If the guest could not be read, use the memory stored in the entry. That value is an upper bound,
      // because it is the total for all guests in the migration.
      const bytes = guest ? requiredMemoryBytes(guest) : parseBytes(entry.memory ?? '');
      return [{ node, vmid, bytes: bytes ?? 0 }];
    }),
  );
  return arrivals.length === 0 ? cluster : { ...cluster, incoming: [...cluster.incoming, ...arrivals] };
}

/** The limits on concurrent migrations. `perNode` counts both incoming and outgoing migrations. */
export type ConcurrencyLimits = BalancePolicySpec['migration']['concurrency'];

/**
 * Whether the concurrency limits allow a migration to start. If HA moves a group of guests together,
 * each guest counts separately. A migration with an unknown target counts against every node's limit. A group
 * that exceeds the limits by itself may start once nothing else is in flight.
 */
export function fitsConcurrencyLimits(
  move: { readonly source: string; readonly target: string; readonly companions?: readonly unknown[] },
  inFlight: readonly MigratingGuest[],
  limits: ConcurrencyLimits,
): boolean {
  const count = 1 + (move.companions?.length ?? 0);
  if (count > 1 && count > Math.min(limits.total, limits.perNode)) return inFlight.length === 0;
  if (inFlight.length + count > limits.total) return false;
  return [move.source, move.target].every((node) => countOn(node, inFlight) + count <= limits.perNode);
}

function countOn(node: string, inFlight: readonly MigratingGuest[]): number {
  return inFlight.filter(({ source, target }) => source === node || target === node || target === undefined)
    .length;
}

/** The migrations that a policy or a maintenance had in flight when it was deleted. */
export interface AbandonedMigrations {
  readonly deletedOwner: ListedRun['owner'];
  readonly vmids: readonly number[];
}

/** Returns whose the untracked migrations are, if one of the abandoned runs has them all. */
export function findAbandoned(
  untracked: readonly RunningMigration[],
  abandonedRuns: readonly ListedRun[] = [],
): AbandonedMigrations | undefined {
  const run = abandonedRuns.find(({ moves }) =>
    untracked.every((task) => moves.some(({ vmid, source }) => vmid === task.vmid && source === task.node)),
  );
  return run && { deletedOwner: run.owner, vmids: untracked.map(({ vmid }) => vmid) };
}

export function abandonedWait(
  { deletedOwner, vmids }: AbandonedMigrations,
  owner: 'policy' | 'maintenance',
): Wait {
  const guests = vmids.map((vmid) => `guest ${vmid}`);
  return {
    reason: 'ClusterHeld',
    cause: `${deletedOwner.kind} '${deletedOwner.name}' was deleted during its migration of ${abbreviateList(guests, 3)}.`,
    until: untilEvent(`This ${owner} waits until Proxmox has finished it.`),
  };
}

/** Returns the wait for the result of `untrackedMigrations`, unless those are abandoned. */
export function untrackedWait(
  untracked: readonly Pick<RunningMigration, 'vmid' | 'upid'>[],
  user: string,
  owner: 'policy' | 'maintenance',
): Wait {
  const guests = untracked.map(({ vmid }) => `guest ${vmid}`);
  const tasks = untracked.map(({ upid }) => withoutBackticks(upid));
  return {
    reason: 'ForeignMigrations',
    cause: `Another client is migrating guests with the balancer's own login (${withoutBackticks(user)}): ${abbreviateList(guests, 3)}.`,
    until: untilEvent(`The ${owner} waits until these migrations have ended.`),
    advice: 'If that client is a second installation of the balancer, give it a token of its own.',
    details: `${tasks.length === 1 ? 'Task' : 'Tasks'}: ${abbreviateList(tasks, 3)}.`,
  };
}

/** Returns the in-flight migrations of all BalancePolicies and NodeMaintenances on the Proxmox cluster. */
export function allEntriesInFlight(
  record: MigrationRecord,
  others: { readonly entries: readonly MigrationEntry[] },
) {
  return [...(record.migrations ?? []), ...others.entries];
}
