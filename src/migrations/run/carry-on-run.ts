import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { indexCluster } from '../../balancing/cluster-index.ts';
import type { PlannedMigration } from '../../balancing/plan.ts';
import { SPEC_TERMS } from '../../balancing/setting-terms.ts';
import { whatIsUndecided } from '../../balancing/sufficiency.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { MigrationContext } from '../migration-context.ts';
import type { Run } from '../migration-memory.ts';
import { readQuorate } from '../quorum.ts';
import { guestMovesOf, movedGuests } from '../record/companions.ts';
import { liveCooldowns, MOST_COOLDOWNS } from '../record/cooldowns.ts';
import { type ConcurrencyLimits, hasRoomFor, migratingGuests, unaccounted } from '../record/under-way.ts';
import { entriesOf, type Start, takeLastLook } from './last-look.ts';
import { requestMigration } from './request-migration.ts';
import { dropRun, endRunIfStopped, stateAt, withoutStep } from './run.ts';
import { mayStillBecomePossible, NO_BONDS, ruleBonds, stepReadiness } from './step-order.ts';

/** The poll interval while other migrations keep the cluster busy. */
export const OTHERS_POLL_MS = 10_000;

/**
 * Starts as many of the run's migrations as the limits allow. Reads the inventory unless `freshInventory` is
 * given. Nothing is read while the owner's own migrations use up the limits.
 */
export async function carryOnRun(context: MigrationContext, justRead?: Inventory): Promise<void> {
  const { memory, proxmox, clock } = context;
  const { run } = memory;
  if (!run || run.remaining.length === 0) return;
  if (clock.monotonic() < (run.waitsUntil ?? 0)) return;
  const others = context.others();
  const entries = entriesOf({ context, others });
  if (entries.some(({ state }) => state === 'Overdue')) return;
  const { concurrency } = context.limits();
  if (!mayBeginAny(entries, run, concurrency)) return;

  const inventory = justRead ?? (await readQuorate(context));
  const { settings } = run;
  const strangers = unaccounted(entries, inventory.runningMigrations, proxmox.user, memory.ended);
  const why =
    strangers.length > 0
      ? 'another client is migrating guests as our Proxmox user'
      : whatIsUndecided(inventory.cluster, settings.exclusions);
  if (why !== undefined) {
    dropRun(context, why);
    return;
  }
  await beginMigrations({ context, inventory, settings, others }, run);

  if (memory.run && mayBeginAny(entriesOf({ context, others }), memory.run, concurrency)) {
    memory.run = { ...memory.run, waitsUntil: clock.monotonic() + OTHERS_POLL_MS };
  }
}

/** Whether any step might be able to start, based on the records alone. */
function mayBeginAny(entries: readonly MigrationEntry[], run: Run, limits: ConcurrencyLimits): boolean {
  const ours = migratingGuests(entries, []);
  const unread = { bonds: NO_BONDS, proxmoxTime: 0 };
  return run.remaining.some(
    (step) =>
      hasRoomFor(step, ours, limits) &&
      stepReadiness(step, stateAt(run, step, entries, unread)).kind !== 'Waits',
  );
}

/**
 * Starts the steps in plan order, skipping those that wait for others (`step-order.ts`). Each step passes a
 * preflight check and has its intent stored before its only request is sent
 * (docs/development/architecture.md).
 */
async function beginMigrations(start: Start, run: Run): Promise<void> {
  const { context, inventory, settings } = start;
  const { memory, announce } = context;
  const bonds = ruleBonds(indexCluster(inventory.cluster, settings));
  const { proxmoxTime } = inventory;
  let holdUp: string | undefined;
  for (const migration of run.remaining) {
    // Storing an outcome reads the object again, and it may have changed since the plan was made.
    if (context.signal.aborted || endRunIfStopped(context)) return;
    if (isFullOfCooldowns(context, migration)) {
      dropRun(context, `${(settings.terms ?? SPEC_TERMS).cooldowns} is full`);
      return;
    }
    const state = stateAt(memory.run ?? run, migration, entriesOf(start), { bonds, proxmoxTime });
    const readiness = stepReadiness(migration, state);
    if (readiness.kind === 'Waits') {
      holdUp ??= `${nameOf(migration)} waits: ${readiness.why}`;
      continue;
    }
    if (readiness.kind === 'Never') {
      announce.dropped(1, `${nameOf(migration)}: ${readiness.why}`);
      withoutStep(memory, migration);
      continue;
    }
    const underWay = migratingGuests(entriesOf(start), inventory.runningMigrations);
    if (!hasRoomFor(migration, underWay, context.limits().concurrency)) continue;
    const look = await takeLastLook(start, migration);
    if (
      look.kind === 'Prevented' &&
      guestMovesOf(migration).some((move) => mayStillBecomePossible(move, state))
    ) {
      holdUp ??= `${nameOf(migration)} waits: ${look.why}`;
      continue;
    }
    // Reading the guest may have taken long.
    if (endRunIfStopped(context)) return;
    if (look.kind === 'Clear') await requestMigration(context, run.planId, migration, look);
    else announce.dropped(1, `${nameOf(migration)}: ${look.why}`);
    withoutStep(memory, migration);
  }
  if (memory.run) memory.run = { ...memory.run, holdUp };
}

function nameOf({ type, vmid, name }: PlannedMigration): string {
  return `${type}/${vmid} '${name}'`;
}

/**
 * Whether the cooldown list would overflow if every in-flight guest and the next migration needed an entry.
 */
function isFullOfCooldowns({ record, clock }: MigrationContext, next: PlannedMigration): boolean {
  const guests = [...(record.status.migrations ?? []), next].flatMap(movedGuests).length;
  return liveCooldowns(record.status, clock.now()).length + guests > MOST_COOLDOWNS;
}
