import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { tieWarnings } from '../../balancing/constraints/node-ties.ts';
import { whyNoLongerPossible } from '../../balancing/constraints/recheck.ts';
import { localDisks } from '../../balancing/constraints/volumes.ts';
import { type Cluster, withExaminations } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import type { BalanceSettings, PlannedMigration } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { isLocalOrForbidden } from '../../lib/local-error.ts';
import { matchesShortened } from '../../lib/text/shortened-text.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { isRequestToHa } from '../../proxmox/responses/upid.ts';
import type { MigrateTasks } from '../../proxmox/tasks/tasks.ts';
import type { MigrationContext, OtherMigrations } from '../migration-context.ts';
import { type MovedGuest, movedGuests, onSource } from '../record/companions.ts';
import { markDisplaced } from '../record/displaced.ts';
import { withFailingTargets } from '../record/failing-targets.ts';
import { withIncomingMemory } from '../record/in-flight.ts';

/** The inputs for starting the migrations of a plan. */
export interface RunContext {
  readonly context: MigrationContext;
  /** A freshly read inventory. */
  readonly inventory: Inventory;
  readonly settings: BalanceSettings;
  readonly others: OtherMigrations;
}

/** Returns the in-flight migrations of all BalancePolicies and NodeMaintenances on the Proxmox cluster. */
export function allInFlightEntries({
  context,
  others,
}: Pick<RunContext, 'context' | 'others'>): readonly MigrationEntry[] {
  return [...(context.record.status.migrations ?? []), ...others.entries];
}

/**
 * Returns whether the guest was running or stopped when the plan was made. A `memoryBytes` of 0 means
 * stopped. Guests that HA moves as a group always count as running, because the group's total memory does not
 * reveal each guest's status. Proxmox accepts the request even if such a guest is in fact stopped.
 */
export function plannedStatus({ memoryBytes, companions }: PlannedMigration): 'running' | 'stopped' {
  return memoryBytes === 0 && companions.length === 0 ? 'stopped' : 'running';
}

/** The result of the check that runs right before a migration is requested. */
export type PreflightResult =
  /** The migration may start. `before` lists the guest's earlier migrate tasks. */
  | {
      readonly kind: 'Clear';
      readonly before: MigrateTasks;
      readonly withLocalDisks: boolean;
      readonly warnings: readonly string[];
    }
  | { readonly kind: 'Prevented'; readonly reason: string };

/**
 * Checks that a planned migration can still start:
 * - None of its guests is in `status.migrations`, has a running migrate task or has a recent HA request.
 * - Each guest is on the source node, is unlocked, and has the name, status and HA state that the plan
 *   assumed.
 * - The target node is still allowed after each guest's configuration has been read again.
 *
 * An error that affects only this migration is returned as `Prevented`. Cluster-wide errors are thrown.
 */
export async function runPreflight(
  runContext: RunContext,
  migration: PlannedMigration,
): Promise<PreflightResult> {
  try {
    return await checkMigration(runContext, migration);
  } catch (error) {
    if (!isLocalOrForbidden(error)) throw error;
    return { kind: 'Prevented', reason: `its preflight check failed (${error.message})` };
  }
}

async function checkMigration(runContext: RunContext, migration: PlannedMigration): Promise<PreflightResult> {
  const { settings } = runContext;
  const { proxmox, signal } = runContext.context;
  const prevented = (reason: string, { vmid }: Pick<MovedGuest, 'vmid'> = migration): PreflightResult => ({
    kind: 'Prevented',
    reason: vmid === migration.vmid ? reason : `guest ${vmid}, which moves along: ${reason}`,
  });
  const cluster = currentCluster(runContext);
  const reason =
    checkInFlightEntries(runContext, migration) ?? whyNoLongerPossible(migration, cluster, settings);
  if (reason !== undefined) return prevented(reason);
  const guests = movedGuests(migration);
  for (const guest of guests) {
    const reason = await checkGuest(runContext, migration, guest);
    if (reason !== undefined) return prevented(reason, guest);
  }

  const examinations = new Map<number, GuestExamination>();
  for (const guest of guests) {
    const place = { ...onSource(migration, guest), target: migration.target };
    examinations.set(guest.vmid, await proxmox.examineGuest(place, signal));
  }
  const examined = withExaminations(cluster, examinations);
  const found = whyNoLongerPossible(migration, examined, settings);
  if (found !== undefined) return prevented(found);

  const before = await proxmox.listMigrateTasks(onSource(migration, migration), signal);
  const busy = checkTasks(before);
  if (busy !== undefined) return prevented(busy);
  for (const companion of migration.companions) {
    const busy = checkTasks(await proxmox.listMigrateTasks(onSource(migration, companion), signal));
    if (busy !== undefined) return prevented(busy, companion);
  }
  const examination = examinations.get(migration.vmid);
  const withLocalDisks =
    examination?.kind === 'Examined' && localDisks(examination, indexCluster(examined, settings)).length > 0;
  return { kind: 'Clear', before, withLocalDisks, warnings: tieWarnings(migration, examined, settings) };
}

// Checking the Proxmox tasks is not enough, because a request that got no response may have no task yet. This
// function therefore checks the entries in `status.migrations`.
function checkInFlightEntries(runContext: RunContext, migration: PlannedMigration): string | undefined {
  const moved = new Set(movedGuests(migration).map(({ vmid }) => vmid));
  const open = allInFlightEntries(runContext).find((entry) =>
    movedGuests(entry).some(({ vmid }) => moved.has(vmid)),
  );
  return open && `its migration from ${open.source} to ${open.target} has not finished`;
}

/** Returns the inventory's cluster, updated with the current in-flight migrations and failing targets. */
function currentCluster(runContext: RunContext): Cluster {
  const { context, inventory, others, settings } = runContext;
  const failing = [...(context.record.status.failingTargets ?? []), ...others.failingTargets];
  const displaced = [...(context.record.status.displaced ?? []), ...(others.displaced ?? [])];
  const known = markDisplaced(inventory.cluster, displaced, settings.ignoredTies);
  const cluster = withIncomingMemory(known, allInFlightEntries(runContext));
  return withFailingTargets(cluster, failing, inventory.proxmoxTime, settings);
}

async function checkGuest(
  { context, inventory }: RunContext,
  migration: PlannedMigration,
  { vmid, type, name }: MovedGuest,
): Promise<string | undefined> {
  const known = inventory.cluster.guests.find((each) => each.vmid === vmid);
  const guest = await context.proxmox.readGuest(onSource(migration, { vmid, type }), context.signal);
  if (guest.kind === 'Absent') return `the guest is not on ${migration.source} any more`;
  if (!matchesShortened(name, guest.name)) return `VMID ${vmid} is now another guest ('${guest.name}')`;
  if (guest.template) return 'the guest is a template now';
  if (guest.lock !== undefined) return `the guest is locked (${guest.lock})`;
  const status = migration.companions.length === 0 ? plannedStatus(migration) : known?.status;
  if (guest.status !== status) return `the guest is ${guest.status}`;
  // A change in HA management invalidates the plan, because HA rules apply only to managed guests.
  const managed = known?.ha !== undefined;
  if (guest.haManaged && !managed) return 'the guest is managed by Proxmox HA';
  if (managed && !guest.haManaged) return 'the guest is not managed by Proxmox HA any more';
  if (managed && guest.haState !== (status === 'running' ? 'started' : 'stopped'))
    return `its HA state is '${guest.haState ?? 'unknown'}'`;
  return undefined;
}

/**
 * An upper bound on the time HA takes to act on a request. Until then the guest's state does not show the
 * request.
 */
const HA_PICKUP_TIMEOUT_MS = 60_000;

function checkTasks({ tasks, proxmoxTime }: MigrateTasks): string | undefined {
  // Check for running tasks in addition to the guest's lock, because a new task has not taken the lock yet.
  const running = tasks.find((task) => task.running);
  if (running) return `it is being migrated (${running.upid})`;
  // Consider HA requests from all users. That includes our own user, in case our status entry was lost.
  const request = tasks.find(
    ({ upid, startTime }) => isRequestToHa(upid) && proxmoxTime - startTime < HA_PICKUP_TIMEOUT_MS,
  );
  return request && `HA may be about to migrate it (${request.upid})`;
}
