import { findCondition } from '../../api/condition-updates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { isSuspended } from '../../api/suspension.ts';
import { tieBlock } from '../../balancing/constraints/node-ties.ts';
import { describeTargetBlock } from '../../balancing/model/block.ts';
import type { Guest, UnreadableGuest } from '../../balancing/model/cluster.ts';
import { SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { whyHarmed } from '../state/harm.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { type MaintenanceContext, timeoutOf, WAITING_POLL_MS } from '../state/maintenance-context.ts';
import { inState } from '../state/node-entries.ts';
import { advance, report } from '../status/report.ts';
import {
  assessDisplacedGuests,
  returningGuests,
  withDisplacedGuests,
  withPlannedGuests,
} from './displaced-guests.ts';
import { planFor, policySpecOf, settingsFor, startMigrations } from './maintenance-migrations.ts';
import { type NodeReading, whyPaused } from './node-facts.ts';

const RETURN_POLL_MS = 5_000;
/** How often the lock is renewed while a guest is harmed. The end of the harm triggers a reconcile. */
const LOCK_POLL_MS = 300_000;
/** How long the guests of an interrupted drain are remembered. After that, they are not migrated back. */
export const MAX_AWAY_MS = 2 * 86_400_000;

/** Notes which of the guests that are about to leave are displaced, and which return after the reboot. */
export function withLeavingGuests(
  { spec, status: stored = {} }: Maintenance,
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
    { ...SPEC_TERMS, ...context.host.terms.settings },
  );
  await record.storeConditions([condition], (status) => withDisplacedGuests(status, entries));
  if (!before && condition.status === 'True') announce.displaced(condition.message);
}

/** An unreadable guest has no status, and may have no name or node. */
type AwayGuest = Omit<UnreadableGuest, 'detail'> & Partial<Pick<Guest, 'status'>>;

/** Migrates guests back to a rebooted node. The node is done once no more guests can return. */
export async function returnGuests(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<number> {
  const { record, clock } = context;
  const { name } = node;
  const now = clock.now();
  const isAway = (guest: AwayGuest) => guest.node !== name && record.status.away?.includes(guest.vmid);
  const away = inventory.cluster.guests.filter(isAway);
  const unreadable = inventory.cluster.unreadable.filter(isAway);
  const finish = (reasonOf: (guest: AwayGuest) => string) => {
    const staying = describeStaying([...away, ...unreadable], reasonOf);
    const entry = inState(node, 'Done', clock.now(), { notes: present([node.message, staying]) });
    const event =
      staying === undefined ? `All guests have returned to ${name}.` : `${name} is done, but ${staying}`;
    return advance(context, entry, event, ({ away: _, awayFrom: __, ...status }) => status);
  };
  if (whyHarmed(context) && !isSuspended(record.object))
    return await report(context, { node: name, requeueMs: LOCK_POLL_MS });
  if (now - Date.parse(node.since) > timeoutOf(record.object.spec, 'drain'))
    return await finish(() => 'the return took longer than timeouts.drain');
  const pause = whyPaused(record.object, now);
  if (pause?.reason === 'Suspended') return await finish(() => 'the maintenance was suspended');
  if (pause) return await finish(() => 'the window closed');
  const back = await planFor(context, settingsFor(context, node, inventory.cluster.nodes), inventory);
  const isCurrent = await startMigrations(context, inventory, back);
  if (!isCurrent || back.plan.migrations.length > 0)
    return await report(context, { node: name, requeueMs: RETURN_POLL_MS });
  // Wait for guests that are unreadable or busy, for example with a nightly backup. A permanently locked guest
  // cannot be among them, because it could not have left the node in the first place.
  const isBusy = away.some(
    (guest) => guest.lock !== undefined || guest.activeTask !== undefined || guest.mayAwaitBackup,
  );
  if (isBusy || unreadable.length > 0)
    return await report(context, { node: name, requeueMs: WAITING_POLL_MS });
  const reasons = new Map(back.plan.skipped.map(({ vmid, reason }) => [vmid, reason]));
  return await finish(
    ({ vmid, status }) =>
      reasons.get(vmid) ??
      tieAgainstReturn(vmid, name, back) ??
      (status === 'stopped' ? 'it is stopped' : `capacity or a rule keeps it off ${name}`),
  );
}

/** Returns the harm of a guest's return, such as that its node still runs an older release. */
function tieAgainstReturn(vmid: number, node: string, back: LivePlan): string | undefined {
  const guest = back.cluster.guests.find((each) => each.vmid === vmid && each.status !== 'stopped');
  const block = guest && tieBlock(guest, node, indexCluster(back.cluster, back.settings));
  return block && describeTargetBlock(block, node);
}

function describeStaying(
  staying: readonly AwayGuest[],
  reasonOf: (guest: AwayGuest) => string,
): string | undefined {
  const listed = [...Map.groupBy(staying, reasonOf)].map(([reason, guests]) => {
    const names = guests.map(
      ({ name = 'guest', vmid, node }) => `${name} (${vmid}) stays on ${node || 'another node'}`,
    );
    return `${abbreviateList(names)}: ${reason}`;
  });
  return listed.length === 0 ? undefined : `${abbreviateList(listed, 2, '; ')}.`;
}
