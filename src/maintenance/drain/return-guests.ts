import { findCondition } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { specInForce } from '../../api/suspension.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import type { SkippedGuest } from '../../balancing/model/plan.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import {
  assessDisplacedGuests,
  returningGuests,
  withDisplacedGuests,
  withPlannedGuests,
} from '../state/displaced-guests.ts';
import { type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';
import { inState } from '../state/node-entries.ts';
import { IMMEDIATE_REQUEUE_MS } from '../state/poll-intervals.ts';
import { report } from '../status/report.ts';
import { planFor, policySpecOf, settingsFor, startMigrations } from './maintenance-migrations.ts';
import { type NodeReading, whyPaused } from './node-facts.ts';

const RETURN_POLL_MS = 5_000;
const BUSY_POLL_MS = 60_000;
/** How long the guests of an interrupted drain are remembered. After that, they are not migrated back. */
const MAX_AWAY_MS = 2 * 86_400_000;

/** Notes which of the guests that are about to leave are displaced, and which return after the reboot. */
export function withLeavingGuests(
  { spec, status: stored = {} }: StoredMaintenance,
  { name, state, since }: MaintainedNode,
  { guests, drain }: Pick<NodeReading, 'guests' | 'drain'>,
  now: number,
): NodeMaintenanceStatus {
  const { away: earlier = [], awayFrom, displaced: known = [], ...rest } = stored;
  const displaced = drain ? withPlannedGuests(known, drain) : known;
  const status = withDisplacedGuests(rest, displaced);
  const isLate = state === 'Waiting' && now - Date.parse(since) > MAX_AWAY_MS;
  // An older CRD does not store `awayFrom`.
  const isResumed = (awayFrom ?? (state === 'Draining' && name)) === name && !isLate;
  const away = returningGuests(
    spec,
    name,
    displaced,
    state === 'Draining' ? [] : guests,
    isResumed ? earlier : [],
  );
  if (away.length === 0) return status;
  return { ...status, away: away.slice(0, MAINTENANCE_LIMITS.away), awayFrom: name };
}

/** Brings `status.displaced` and its condition up to date. */
export async function reportDisplacedGuests(
  context: MaintenanceContext,
  { cluster }: Inventory,
): Promise<void> {
  const { record, announce } = context;
  const before = findCondition(record.status.conditions, 'GuestsDisplaced');
  if (!record.status.displaced && !before) return;
  const { entries, condition } = assessDisplacedGuests(
    record.object,
    cluster,
    policySpecOf(context).migration.ignoreTies,
  );
  await record.storeConditions([condition], (status) => withDisplacedGuests(status, entries));
  if (!before && condition.status === 'True') announce.displaced(condition.message);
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
  const staying = describeStaying(progress.staying);
  return await report(context, {
    node: name,
    entry: inState(node, 'Done', context.clock.now(), {
      notes: present([message, staying]),
    }),
    change: ({ away: _, awayFrom: __, ...status }) => status,
    event: staying === undefined ? `All guests have returned to ${name}.` : `${name} is done, but ${staying}`,
    requeueMs: IMMEDIATE_REQUEUE_MS,
  });
}

type ReturnProgress =
  | { readonly kind: 'Waits'; readonly requeueMs: number }
  | { readonly kind: 'Finished'; readonly staying: readonly StayingGuest[] };

type StayingGuest = Pick<SkippedGuest, 'vmid' | 'name' | 'node' | 'reason'>;

function describeStaying(staying: readonly StayingGuest[]): string | undefined {
  const listed = [...Map.groupBy(staying, ({ reason }) => reason)].map(([reason, guests]) => {
    const names = guests.map(({ name, vmid, node }) => `${name} (${vmid}) stays on ${node}`);
    return `${abbreviateList(names)}: ${reason}`;
  });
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
  const away = inventory.cluster.guests.filter(
    (guest) => guest.node !== node.name && status?.away?.includes(guest.vmid),
  );
  const finished = (reasonOf: (guest: Guest) => string): ReturnProgress => ({
    kind: 'Finished',
    staying: away.map((guest) => ({ ...guest, reason: reasonOf(guest) })),
  });
  if (now - Date.parse(node.since) > timeoutOf(spec, 'drain'))
    return finished(() => 'the return took longer than timeouts.drain');
  const pause = whyPaused(specInForce(context.record.object), now, 0);
  if (pause)
    return finished(() =>
      pause.reason === 'Suspended' ? 'the maintenance was suspended' : 'the window closed',
    );
  const returnPlan = await planFor(context, settingsFor(context, node, inventory.cluster.nodes), inventory);
  const isCurrent = await startMigrations(context, inventory, returnPlan);
  if (!isCurrent || returnPlan.plan.migrations.length > 0)
    return { kind: 'Waits', requeueMs: RETURN_POLL_MS };
  // Wait for guests that are temporarily busy, for example with a nightly backup. A permanently locked guest
  // cannot be among them, because it could not have left the node in the first place.
  const isBusy = away.some((guest) => guest.lock !== undefined || guest.activeTask !== undefined);
  if (isBusy) return { kind: 'Waits', requeueMs: BUSY_POLL_MS };
  const reasons = new Map(returnPlan.plan.skipped.map(({ vmid, reason }) => [vmid, reason]));
  return finished(
    ({ vmid, status }) =>
      reasons.get(vmid) ??
      (status === 'stopped' ? 'it is stopped' : `capacity or a rule keeps it off ${node.name}`),
  );
}
