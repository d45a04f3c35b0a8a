import type { ConditionUpdate } from '../../api/condition-updates.ts';
import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import type { Wait } from '../../api/wait.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { describeAwayGuests, guestsAwayByHa } from '../homes/away-guests.ts';
import { absentGuests, homesOf, withHomes, withoutReturnedGuests } from '../homes/guest-homes.ts';
import { describeStayingAway } from '../homes/unreturned-guests.ts';
import { retryFailedGuests } from '../moves/failure-wait.ts';
import { dropPendingMoves, stopGiveUpTimer } from '../moves/give-up-timer.ts';
import { retryPhrase } from '../state/maintenance.ts';
import { IDLE_POLL_MS, type MaintenanceContext } from '../state/maintenance-context.ts';
import { entryOf, inState, withNode } from '../state/node-entries.ts';
import { advance, report, reportWork } from '../status/report.ts';
import { returnGuests } from './return-guests.ts';
import { awaitNode, claimReturn, type ReturnWait } from './return-waits.ts';

/**
 * The return that a user asks for, with the action `Return` or with `cslb … --end --return`. Its node goes from
 * Waiting to Returning and Done, and back to Waiting at an obstacle or a retry (docs/development/decisions/guest-homes.md).
 */

/** Ends a drain in any state, so that its return can begin. Migrations in flight finish, and those that have failed do not delay the return. */
export async function startReturn(context: MaintenanceContext, { name }: MaintainedNode): Promise<number> {
  dropPendingMoves(context, 'the drain has ended');
  context.proxmox.forgetExaminations(homesOf(context.record.status).keys());
  await retryFailedGuests(context);
  const entry: MaintainedNode = { name, state: 'Waiting', since: formatTime(context.clock.now()) };
  // Only an earlier return can have failed on this node, which has probably been repaired since.
  return await advance(
    context,
    entry,
    `The drain of ${name} has ended.`,
    ({ failingTargets, ...status }) => ({
      ...status,
      ...(failingTargets && { failingTargets: failingTargets.filter(({ node }) => node !== name) }),
    }),
  );
}

/** Ends a return in any state, because its action is `Drain` again. The guests that are away keep their homes. */
export async function revertReturn(context: MaintenanceContext, node: MaintainedNode): Promise<number> {
  const { name } = node;
  dropPendingMoves(context, 'the return has been reverted');
  await retryFailedGuests(context);
  // An awaited node is still empty and may be off, so it must not wait for the checks before a new drain.
  const state = node.reason === 'AwaitingNode' ? 'Drained' : 'Waiting';
  const entry: MaintainedNode = { name, state, since: formatTime(context.clock.now()) };
  return await advance(context, entry, `The return to ${name} has been reverted.`);
}

/** The conditions that are stored together with a repeated return, so that no reader takes the old result for the new. */
export const REPEATED_RETURN: readonly ConditionUpdate[] = [
  { type: 'Ready', status: 'True', reason: 'Maintaining', message: 'The return is tried again.' },
  { type: 'Complete', status: 'False', reason: 'NodesLeft', message: 'The return is tried again.' },
];

/** Takes the next step of a maintenance with the action `Return`. */
export async function followReturnAction(context: MaintenanceContext, inventory: Inventory): Promise<number> {
  const { record, clock } = context;
  const { cluster } = inventory;
  const [name = ''] = record.object.spec.nodes;
  const node = entryOf(record.status, name);
  await record.store(({ preview: _, ...status }) => ({ ...status, ...(node && { nodes: [node] }) }));
  // An object that was created with this action may have inherited some homes from an earlier one of its name.
  if (!node)
    return await moveNothing(context, { name, state: 'Waiting', since: formatTime(clock.now()) }, cluster);
  if (node.state === 'Done') return await reportResult(context, node, inventory);
  const hasRecord = record.status.history?.length || absentGuests(homesOf(record.status), cluster).length > 0;
  if (hasRecord || node.state === 'Returning')
    return await returnOnRequest(context, node, inventory, await claimReturn(context, name, inventory));
  // Even without guests to move, the node is not back in service while it is off or in HA's maintenance mode.
  const wait = awaitNode(context, name, cluster);
  return await (wait ? returnOnRequest(context, node, inventory, wait) : moveNothing(context, node, cluster));
}

function moveNothing(context: MaintenanceContext, node: MaintainedNode, cluster: Cluster): Promise<number> {
  const event = `This maintenance has no record of guests that a drain has moved off ${node.name}, so it moves nothing.`;
  const entry = inState(node, 'Done', context.clock.now(), { notes: [event] });
  return advance(context, entry, event, (status) => ({
    ...withHomes(status, withoutReturnedGuests(homesOf(status), cluster)),
    nodes: [entry],
  }));
}

/** Takes one step towards all homes, with one active node. The timer starts anew after each wait. */
export async function returnOnRequest(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
  wait: ReturnWait | undefined,
): Promise<number> {
  const { record, clock, announce } = context;
  const { name, state } = node;
  const now = clock.now();
  if (wait) {
    stopGiveUpTimer(context);
    // The views take the outage of an awaited node as planned, which holds only while the node is empty.
    const hasGuests = inventory.cluster.guests.some((guest) => guest.node === name && !guest.template);
    // The entry names the outage even if a stop or a closed window holds up the return too.
    const { why: cause } = awaitNode(context, name, inventory.cluster) ?? wait;
    const why: Wait =
      cause.reason === 'AwaitingNode' && hasGuests ? { ...cause, reason: 'NodeUnavailable' } : cause;
    return await report(context, { ...wait, entry: inState(node, 'Waiting', now, { why }) });
  }
  if (state === 'Returning') return await returnGuests(context, node, inventory, 'Request');
  const entry = inState(node, 'Returning', now);
  await record.store((status) => withNode(status, entry));
  announce.reached(name, 'Returning', `Guests return to ${name}.`);
  return await returnGuests(context, entry, inventory, 'Request');
}

/** Says which guests are away now. A user or a policy may have moved some since the return has ended. */
function reportResult(
  context: MaintenanceContext,
  node: MaintainedNode,
  { cluster }: Inventory,
): Promise<number> {
  const awayGuests = absentGuests(homesOf(context.record.status), cluster);
  const cameBackLater = awayGuests.length === 0 && node.guestsLeft !== undefined;
  const entry = cameBackLater
    ? inState(node, 'Done', context.clock.now())
    : { ...node, ...(awayGuests.length > 0 && { guestsLeft: awayGuests.length }) };
  const ownResult =
    awayGuests.length > 0
      ? describeStayingAway(awayGuests, entry, cluster, retryPhrase(context.host.terms))
      : entry.message;
  const haNotes = describeAwayGuests(guestsAwayByHa(node.name, cluster, context.record.status));
  const result = present([ownResult, ...haNotes]).join(' ') || 'Every guest is back on its node.';
  return reportWork(context, { entry, result, requeueMs: IDLE_POLL_MS });
}
