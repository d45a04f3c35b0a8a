import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { HarmedGuest, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import type { Wait } from '../../api/wait.ts';
import { present } from '../../lib/text/listing.ts';
import { guestsBeforeReboot, readWhyAwaited } from '../../migrations/watch/awaited-guests.ts';
import {
  openHarm,
  unacceptedHarm,
  unprovenGuests,
  type WatchRecord,
} from '../../migrations/watch/watch-record.ts';
import { causeOf, harmStateOf, suspectedNode } from '../../migrations/watch/watch-state.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { homesOf } from '../homes/guest-homes.ts';
import { hasForgottenAbsentGuest } from '../homes/guest-places.ts';
import { retryPhrase } from '../state/maintenance.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { describeKernels } from '../state/node-defects.ts';
import { nodeIn } from '../state/node-entries.ts';

/** Decides what watched and harmed guests mean for a maintenance. */

type HarmContext = Pick<MaintenanceContext, 'migrations' | 'record' | 'host'>;

/** Whether the guest is listed for one of the maintenance's migrations, or for the reboot of one of its nodes. */
function isOwn({ history = [], nodes = [] }: NodeMaintenanceStatus, guest: WatchedGuest): boolean {
  return causeOf(guest) === 'Reboot'
    ? nodes.some(({ name }) => name === guest.target)
    : history.some(({ id }) => id === guest.migration);
}

/**
 * Returns the guests that stall the maintenance. A guest that runs elsewhere does so if it is the maintenance's own, or
 * on one of its nodes, because it would be tried on the next node.
 * A return goes on despite them, because it would otherwise keep the policies waiting.
 */
function stallingGuests(status: NodeMaintenanceStatus, lists: WatchRecord): readonly HarmedGuest[] {
  const openGuests = openHarm(lists);
  if (nodeIn(status, 'Returning')) return openGuests;
  const isOnOwnNode = ({ node }: HarmedGuest) => status.nodes?.some(({ name }) => name === node);
  return unacceptedHarm(lists).filter(
    (guest) => openGuests.includes(guest) || isOwn(status, guest) || isOnOwnNode(guest),
  );
}

/** Returns why nothing may start, if a guest has been harmed. After a reboot, the message names both kernels. */
export function whyHarmed({ migrations: { guestWatch }, record, host }: HarmContext): Wait | undefined {
  const harm = guestWatch.harmWait((lists) => stallingGuests(record.status, lists));
  if (harm === undefined) return undefined;
  const guests = stallingGuests(record.status, guestWatch.lists());
  const suspects = guests.map(suspectedNode);
  const rebootedNode = record.status.nodes?.find(
    ({ name, kernelAfter }) => kernelAfter && suspects.includes(name),
  );
  const retry =
    guests.every((guest) => harmStateOf(guest) === 'RunsElsewhere') &&
    `After the repair, run ${retryPhrase(host.terms)}.`;
  const advice = present([retry, harm.advice]).join(' ');
  return { ...harm, advice, details: rebootedNode && describeKernels(rebootedNode) };
}

/** Returns why the node does not reboot yet, if a watched guest is too new, in doubt or harmed. */
export async function whyNotProven(
  context: HarmContext,
  node: string,
  inventory: Inventory,
): Promise<Wait | undefined> {
  return await awaiting(context, guestsBeforeReboot(node, context.migrations.guestWatch.lists(), inventory));
}

/** Returns why a maintenance whose nodes are all done is not complete yet. */
export async function whyNotFinished(context: HarmContext): Promise<Wait | undefined> {
  const { migrations, record } = context;
  const { history = [], nodeInHaMode } = record.status;
  const ownGuests = unprovenGuests(migrations.guestWatch.lists()).filter((each) =>
    isOwn(record.status, each),
  );
  const wait = await awaiting(context, ownGuests);
  // A return forgets the homes of the guests that are back. The record lacks the guests that HA has moved for its maintenance mode.
  const areAllHome =
    history.length > 0 &&
    nodeInHaMode === undefined &&
    homesOf(record.status).size === 0 &&
    !hasForgottenAbsentGuest(record.status);
  return wait?.reason === 'Maintaining' && areAllHome
    ? { ...wait, cause: `All guests are home. ${wait.cause}` }
    : wait;
}

async function awaiting(context: HarmContext, guests: readonly WatchedGuest[]): Promise<Wait | undefined> {
  const wait = await readWhyAwaited(context.migrations, guests);
  // The watch runs alongside. A guest that it has listed during the caller's reads is no longer in doubt.
  return whyHarmed(context) ?? (wait && { reason: 'Maintaining', ...wait });
}
