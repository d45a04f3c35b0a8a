import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { Wait } from '../../api/wait.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { whyNotStarted } from '../moves/maintenance-migrations.ts';
import { failureAfter, type NodeFailure, whyGuestsStay } from '../state/before-reboot.ts';
import { type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';
import { entryOf, withNode } from '../state/node-entries.ts';
import type { LeavingGuest } from '../state/stuck-guests.ts';
import { type NodeReading, whyPaused } from './node-facts.ts';

/** Detects drains that make no progress: guests keep coming back or cannot leave, or pods never leave. */

/** The maximum number of times that a guest is migrated off the node within `timeouts.drain`. */
const MAX_DEPARTURES = 2;

/**
 * Records in memory which guests have just migrated off the node. `status.history` cannot be used to count
 * these migrations, because it keeps too few entries for a node with many guests.
 *
 * @param before The history at the start of this reconcile.
 */
export async function countDepartures(
  context: MaintenanceContext,
  node: string,
  before: readonly HistoryEntry[],
): Promise<void> {
  const { record, scratch, clock } = context;
  const endedMoves = (record.status.history ?? []).filter(
    ({ id, source, outcome }) =>
      source === node && outcome === 'Succeeded' && !before.some((each) => each.id === id),
  );
  const departures = endedMoves.map(({ vmid }) => ({ vmid, at: clock.monotonic() }));
  scratch.departures = [...recentDepartures(context), ...departures];
  const goneVmids = endedMoves.flatMap(movedGuests).map(({ vmid }) => vmid);
  if (scratch.leaving) scratch.leaving = scratch.leaving.filter(({ vmid }) => !goneVmids.includes(vmid));
  // A drain that goes on reports `scratch.leaving` in its next write. A paused or restarted one repeats the stored list.
  const isReported = scratch.leaving !== undefined && !whyPaused(record.object, clock.now());
  if (goneVmids.length > 0 && !isReported)
    await record.store((status) => withoutDeparted(status, node, goneVmids));
}

function withoutDeparted(
  status: NodeMaintenanceStatus,
  node: string,
  gone: readonly number[],
): NodeMaintenanceStatus {
  const entry = entryOf(status, node);
  if (entry?.state !== 'Draining') return status;
  const { guests = [], guestsLeft = 0, ...rest } = entry;
  const otherGuests = guests.filter(({ vmid }) => !gone.includes(vmid));
  const count = Math.max(otherGuests.length, guestsLeft - gone.length);
  return withNode(status, count === 0 ? rest : { ...rest, guests: otherGuests, guestsLeft: count });
}

/** Why the drain has to stop; undefined if no guest has come back too often. */
export function whyUndone(
  context: MaintenanceContext,
  node: string,
  guests: readonly LeavingGuest[],
): NodeFailure | undefined {
  const byGuest = Map.groupBy(recentDepartures(context), ({ vmid }) => vmid);
  const backGuests = guests.filter(({ vmid }) => (byGuest.get(vmid)?.length ?? 0) >= MAX_DEPARTURES);
  if (backGuests.length === 0) return undefined;
  const message = `Guests keep coming back to ${node}: ${abbreviateList(backGuests.map(({ vmid }) => vmid))}. Stop whatever migrates them there: \`pvesh get /cluster/tasks\` shows its user.`;
  return { reason: 'NodeFailed', message };
}

/** How long the statistics may still show the effects of a finished migration. */
const SETTLE_MS = 120_000;

/** Returns why the drain starts no migration now. Undefined if it starts one, or only awaits fresh statistics. */
export function whyIdle(
  context: MaintenanceContext,
  node: string,
  facts: NodeReading,
  inventory: Inventory,
): Wait | undefined {
  const { scratch, clock } = context;
  if (facts.drain?.plan.migrations.length) {
    const why = whyNotStarted(context, inventory);
    // A guest that makes room on another node stays in the plan, and only its preflight check waits for a job.
    return why?.reason === 'GuestsLeft' ? (facts.backupRisk ?? why) : why;
  }
  if (facts.guests.some(({ why }) => why === undefined)) return facts.backupRisk;
  const hasJustMigrated = scratch.departures.some(({ at }) => clock.monotonic() - at < SETTLE_MS);
  return hasJustMigrated ? facts.nextAttempt : whyGuestsStay(node, facts);
}

/**
 * Returns the failure for a Kubernetes drain that has timed out. After the second timeout, the node waits for
 * the next scheduled retry. Each attempt disrupts pods, and a dry run cannot show that they have nowhere to go.
 */
export function whyNotEvicted({ scratch }: MaintenanceContext, node: string, why: Wait): NodeFailure {
  const isRepeated = scratch.timedOutNode === node;
  scratch.timedOutNode = node;
  return failureAfter(isRepeated ? { ...why, reason: 'NodeFailed' } : why);
}

function recentDepartures({ scratch, clock, record }: MaintenanceContext) {
  const since = clock.monotonic() - timeoutOf(record.object.spec, 'drain');
  return scratch.departures.filter(({ at }) => at > since);
}
