import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { StoredMaintenance } from '../resources.ts';
import { type MaintenanceCycle, timeoutOf } from './maintenance-cycle.ts';
import { beginMigrations, planFor } from './maintenance-migrations.ts';
import type { LeavingGuest } from './next-step.ts';
import { inState } from './node-entries.ts';
import { whyPaused } from './node-facts.ts';
import { AT_ONCE_MS } from './poll-intervals.ts';
import { report } from './report.ts';

const RETURN_POLL_MS = 5_000;
const BUSY_POLL_MS = 60_000;
// The CRD's bound.
const MOST_AWAY = 256;
/** How long guests from an earlier attempt are remembered. After that, their current node counts as home. */
const LONGEST_AWAY_MS = 2 * 86_400_000;

/** Returns the guests that leave the node now, plus those that left in a recent, interrupted drain. */
export function guestsToReturn(
  { status = {} }: StoredMaintenance,
  { name, state, since }: MaintainedNode,
  leaving: readonly LeavingGuest[],
  now: number,
): readonly number[] {
  const isLate = state !== 'Drained' && now - Date.parse(since) > LONGEST_AWAY_MS;
  const earlier = status.awayFrom === name && !isLate ? (status.away ?? []) : [];
  return [...new Set([...earlier, ...leaving.map(({ vmid }) => vmid)])].slice(0, MOST_AWAY);
}

/** Migrates guests back to a rebooted node. The node is done once no more guests can return. */
export async function returnGuests(
  cycle: MaintenanceCycle,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<number> {
  const { name, message } = node;
  const pauseMs = await untilReturned(cycle, node, inventory);
  if (pauseMs !== undefined) return await report(cycle, { node: name, pauseMs });
  return await report(cycle, {
    node: name,
    entry: inState(node, 'Done', cycle.clock.now(), { notes: message === undefined ? [] : [message] }),
    change: ({ away: _, awayFrom: __, ...status }) => status,
    event: `The guests of ${name} have returned as far as they can.`,
    pauseMs: AT_ONCE_MS,
  });
}

/** Starts the return migrations. Returns the requeue delay, or undefined if the return is finished. */
async function untilReturned(
  cycle: MaintenanceCycle,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<number | undefined> {
  const { spec, status } = cycle.record.object;
  const now = cycle.clock.now();
  const isLate = now - Date.parse(node.since) > timeoutOf(spec, 'drain');
  if (isLate || whyPaused(spec, now, 0)) return undefined;
  const wanted = await planFor(cycle, node, inventory);
  const isCurrent = await beginMigrations(cycle, inventory, wanted);
  if (!isCurrent || wanted.plan.migrations.length > 0) return RETURN_POLL_MS;
  // A busy guest, such as one in a nightly backup, is worth waiting for. A permanent block would already have
  // prevented the drain.
  const isBusy = inventory.cluster.guests.some(
    (guest) =>
      status?.away?.includes(guest.vmid) &&
      guest.node !== node.name &&
      (guest.lock !== undefined || guest.activeTask !== undefined),
  );
  return isBusy ? BUSY_POLL_MS : undefined;
}
