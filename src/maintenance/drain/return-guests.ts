import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { specInForce } from '../../api/suspension.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import type { SkippedGuest } from '../../balancing/model/plan.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';
import type { LeavingGuest } from '../state/next-step.ts';
import { inState } from '../state/node-entries.ts';
import { IMMEDIATE_REQUEUE_MS } from '../state/poll-intervals.ts';
import { report } from '../status/report.ts';
import { planFor, startMigrations } from './maintenance-migrations.ts';
import { whyPaused } from './node-facts.ts';

const RETURN_POLL_MS = 5_000;
const BUSY_POLL_MS = 60_000;
// The size limit that the CRD schema enforces.
const MAX_AWAY_GUESTS = 256;
/** How long the guests of an interrupted drain are remembered. After that, they are not migrated back. */
const MAX_AWAY_MS = 2 * 86_400_000;

/**
 * Returns the VMIDs to migrate back after the reboot. These are the guests that leave the node now, plus the
 * guests that left it in a recent, interrupted drain.
 */
export function guestsToReturn(
  { status = {} }: StoredMaintenance,
  { name, state, since }: MaintainedNode,
  leaving: readonly LeavingGuest[],
  now: number,
): readonly number[] {
  const isLate = state !== 'Drained' && now - Date.parse(since) > MAX_AWAY_MS;
  const earlier = status.awayFrom === name && !isLate ? (status.away ?? []) : [];
  return [...new Set([...earlier, ...leaving.map(({ vmid }) => vmid)])].slice(0, MAX_AWAY_GUESTS);
}

/** Migrates guests back to a rebooted node. The node is done once no more guests can return. */
export async function returnGuests(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<number> {
  const { name, message } = node;
  const progress = await continueReturn(context, node, inventory);
  if (progress.kind === 'Waits') return await report(context, { node: name, requeueMs: progress.requeueMs });
  return await report(context, {
    node: name,
    entry: inState(node, 'Done', context.clock.now(), {
      notes: present([message, describeStaying(progress.staying)]),
    }),
    change: ({ away: _, awayFrom: __, ...status }) => status,
    event: `All guests that can return to ${name} have returned.`,
    requeueMs: IMMEDIATE_REQUEUE_MS,
  });
}

type ReturnProgress =
  | { readonly kind: 'Waits'; readonly requeueMs: number }
  | { readonly kind: 'Finished'; readonly staying: readonly StayingGuest[] };

type StayingGuest = Pick<SkippedGuest, 'vmid' | 'name' | 'node' | 'reason'>;

function describeStaying(staying: readonly StayingGuest[]): string | undefined {
  const listed = staying.map(
    ({ name, vmid, node, reason }) => `${name} (${vmid}) stays on ${node}: ${reason}`,
  );
  return listed.length === 0 ? undefined : `${abbreviateList(listed, 2, '; ')}.`;
}

/** Starts the return migrations, if any are left. */
async function continueReturn(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<ReturnProgress> {
  const { spec, status } = context.record.object;
  const now = context.clock.now();
  const isLate = now - Date.parse(node.since) > timeoutOf(spec, 'drain');
  if (isLate || whyPaused(specInForce(context.record.object), now, 0))
    return { kind: 'Finished', staying: [] };
  const returnPlan = await planFor(context, node, inventory);
  const isCurrent = await startMigrations(context, inventory, returnPlan);
  if (!isCurrent || returnPlan.plan.migrations.length > 0)
    return { kind: 'Waits', requeueMs: RETURN_POLL_MS };
  const isAway = (guest: Pick<Guest, 'vmid' | 'node'>) =>
    guest.node !== node.name && status?.away?.includes(guest.vmid);
  // Wait for guests that are temporarily busy, for example with a nightly backup. A permanently locked guest
  // cannot be among them, because it could not have left the node in the first place.
  const isBusy = inventory.cluster.guests.some(
    (guest) => isAway(guest) && (guest.lock !== undefined || guest.activeTask !== undefined),
  );
  if (isBusy) return { kind: 'Waits', requeueMs: BUSY_POLL_MS };
  const reasons = new Map(returnPlan.plan.skipped.map(({ vmid, reason }) => [vmid, reason]));
  const staying = inventory.cluster.guests.filter(isAway).map((guest) => {
    const otherwise =
      guest.status === 'stopped' ? 'it is stopped' : `capacity or a rule keeps it off ${node.name}`;
    return { ...guest, reason: reasons.get(guest.vmid) ?? otherwise };
  });
  return { kind: 'Finished', staying };
}
