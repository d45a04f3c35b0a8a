import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import type { Wait } from '../../api/wait.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { dropRun } from '../../migrations/run/run.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { hasTimedOut } from '../state/drain-timer.ts';
import { absentGuests, homesOf } from '../state/guest-homes.ts';
import { IDLE_POLL_MS, type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';
import { entryOf, inState, withNode } from '../state/node-entries.ts';
import { advance, report, reportWork } from '../status/report.ts';
import { describeStayingAway } from '../status/unreturned-guests.ts';
import { retryFailedGuests } from './failure-wait.ts';
import { returnGuests } from './return-guests.ts';
import { claimReturn, type ReturnWait } from './return-waits.ts';

/**
 * The return that a user asks for, with the action `Return` or with `cslb … --end --return`. Its node goes from
 * Waiting to Returning and Done, and back to Waiting at an obstacle (docs/development/decisions/guest-homes.md).
 */

/** Ends a drain in any state. Migrations in flight finish, and those that have failed do not delay the return. */
export async function endDrain(context: MaintenanceContext, { name }: MaintainedNode): Promise<number> {
  dropRun(context.migrations, 'the drain has ended');
  await retryFailedGuests(context);
  const entry: MaintainedNode = { name, state: 'Waiting', since: formatTime(context.clock.now()) };
  return await advance(context, entry, `The drain of ${name} has ended.`);
}

/** Takes the next step of a maintenance with the action `Return`. */
export async function followReturnAction(context: MaintenanceContext, inventory: Inventory): Promise<number> {
  const { record, clock } = context;
  const [name = ''] = record.object.spec.nodes;
  const now = clock.now();
  const node = entryOf(record.status, name) ?? { name, state: 'Waiting', since: formatTime(now) };
  // An object that was created with this action may have inherited some homes from an earlier one of its name.
  const hasRecord = record.status.nodes !== undefined && homesOf(record.status).size > 0;
  await record.store(({ preview: _, ...status }) => ({ ...status, nodes: [node] }));
  if (node.state === 'Done') return await reportResult(context, node, inventory);
  if (hasRecord)
    return await returnOnRequest(context, node, inventory, await claimReturn(context, name, inventory));
  const event = `This maintenance has no record of guests that a drain has moved off ${name}, so it moves nothing.`;
  return await advance(context, inState(node, 'Done', now, { notes: [event] }), event);
}

/**
 * Takes one step towards all homes, in the turn of one node. The timer starts anew after each wait, arrival and
 * outage, because no later turn would bring the other guests.
 */
export async function returnOnRequest(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
  wait: ReturnWait | undefined,
): Promise<number> {
  const { record, clock, migrations, announce } = context;
  const { name, state } = node;
  const now = clock.now();
  if (wait) {
    migrations.scratch.verdict = undefined;
    // The views take the outage of an awaited node as planned, which holds only while the node is empty.
    const hasGuests = inventory.cluster.guests.some((guest) => guest.node === name && !guest.template);
    const why: Wait =
      wait.why.reason === 'AwaitingNode' && hasGuests ? { ...wait.why, reason: 'NodeUnavailable' } : wait.why;
    return await report(context, { ...wait, entry: inState(node, 'Waiting', now, { why }) });
  }
  const isExtended = deservesMoreTime(context, node);
  context.scratch.returnSteppedAt = clock.monotonic();
  if (state === 'Returning' && !isExtended) return await returnGuests(context, node, inventory, 'Request');
  const entry = { ...inState(node, 'Returning', now), since: formatTime(now) };
  await record.store((status) => withNode(status, entry));
  if (state !== 'Returning') announce.reached(name, 'Returning', `Guests return to ${name}.`);
  return await returnGuests(context, entry, inventory, 'Request');
}

/** Whether a guest has come home since the timer's start, or the return has timed out because an outage kept it from working. */
function deservesMoreTime({ record, scratch, clock }: MaintenanceContext, node: MaintainedNode): boolean {
  const hasProgressed = (record.status.history ?? []).some(
    ({ outcome, endTime }) => outcome === 'Succeeded' && Date.parse(endTime) > Date.parse(node.since),
  );
  const hasStoodStill =
    clock.monotonic() - (scratch.returnSteppedAt ?? Number.NEGATIVE_INFINITY) > IDLE_POLL_MS;
  return (
    hasProgressed || (hasStoodStill && hasTimedOut(node, timeoutOf(record.object.spec, 'drain'), clock.now()))
  );
}

/** Says which guests are away now. A user or a policy may have moved some since the return has ended. */
function reportResult(
  context: MaintenanceContext,
  node: MaintainedNode,
  { cluster }: Inventory,
): Promise<number> {
  const absent = absentGuests(homesOf(context.record.status), cluster);
  const cameBackLater = absent.length === 0 && node.guestsLeft !== undefined;
  const entry = cameBackLater ? inState(node, 'Done', context.clock.now()) : node;
  const result =
    absent.length > 0
      ? describeStayingAway(absent, entry, cluster)
      : (entry.message ?? 'Every guest is back on its node.');
  return reportWork(context, { entry, result, requeueMs: IDLE_POLL_MS });
}
