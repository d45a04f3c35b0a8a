import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { type Cluster, withExaminations } from '../../balancing/model/cluster.ts';
import { isOperatorError, messageOf } from '../../lib/errors.ts';
import { hasOpenReboot } from '../../maintenance/hold/hold.ts';
import { recoverFromLock } from '../../maintenance/hold/reboot-lock.ts';
import { homesOf } from '../../maintenance/homes/guest-homes.ts';
import { tiesIgnoredForGood } from '../../maintenance/moves/maintenance-migrations.ts';
import { followTurn } from '../../maintenance/reboot/follow-turn.ts';
import { describeGuestsDown } from '../../maintenance/reboot/guests-down.ts';
import { timeoutOf } from '../../maintenance/state/maintenance-context.ts';
import { examineIfFew } from '../../migrations/plan/examine-guests.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { clusterOfReboot } from './clean-up.ts';
import type { ConnectedObjectContext, ObjectContext } from './maintenance-services.ts';
import { connectedContext } from './object-context.ts';
import { type FinalReading, leftGuestMessages, strandedGuests } from './stranded-guests.ts';

/** Looks after the guests of a deleted maintenance. A cluster that cannot be read never delays the deletion. */

const UNREAD: Pick<Cluster, 'guests'> = { guests: [] };

/**
 * Stores a boot that the status does not show yet, so that the cleanup follows it. Returns whether the node's guests
 * are still in doubt, because it is going down or cannot be read.
 */
export async function lookForBoot(context: ObjectContext): Promise<boolean> {
  const { status } = context.record;
  if (!status.turn?.guests?.length || hasOpenReboot(status)) return false;
  const found = await ifReadable(context, async (connected, inventory) => {
    await recoverFromLock(connected, inventory);
    return hasOpenReboot(connected.record.status) ? 'Booted' : (await followTurn(connected, inventory)).kind;
  });
  return found !== 'Booted' && found !== 'Unchanged';
}

/** Whether to go on looking for a boot. The first call starts the timeout. */
export function mayAwaitBoot({ scratch, clock, record, clusters }: ObjectContext): boolean {
  scratch.awaitingBootSince ??= clock.monotonic();
  const isOverdue = clock.monotonic() - scratch.awaitingBootSince > timeoutOf(record.object.spec, 'reboot');
  return !isOverdue && clusterOfReboot(record.object, clusters) !== undefined;
}

/**
 * Names the guests that are down or away from home, in Events and in the log, which both outlive the object.
 *
 * @param isInDoubt The result of `lookForBoot`.
 */
export async function nameLeftGuests(context: ObjectContext, isInDoubt: boolean): Promise<void> {
  const { record, scratch, events, logger } = context;
  const { status, object } = record;
  const down = hasOpenReboot(status) ? status.reboot : isInDoubt && status.turn;
  const mayBeAway = homesOf(status).size > 0;
  if (scratch.namedGuestsOf === object.metadata.uid || !(down || mayBeAway)) return;
  const read = await ifReadable(context, readAbsentGuests);
  scratch.namedGuestsOf = object.metadata.uid;
  // The guests of a node that is going down may still be reported as running.
  const guests = (read?.cluster ?? UNREAD).guests.filter(
    ({ node }) => !isInDoubt || node !== status.turn?.node,
  );
  const stopped = down && describeGuestsDown(down.node, down.guests ?? [], { guests });
  for (const message of [...(stopped ? [stopped] : []), ...leftGuestMessages(object, read)]) {
    events.record(object, { type: 'Warning', reason: 'GuestsLeftBehind', action: 'Maintain', message });
    logger.warn({ detail: message }, 'A deleted maintenance leaves guests behind');
  }
}

async function readAbsentGuests(
  connected: ConnectedObjectContext,
  inventory: Inventory,
): Promise<FinalReading> {
  const { record, peers, proxmox, workloads, signal } = connected;
  const cluster = workloads?.identify(inventory.cluster) ?? inventory.cluster;
  const ignoredTies = tiesIgnoredForGood(connected);
  // A reboot brings its guests back unless the user has chosen `afterwards: Stay`.
  if (rebootsNodes(record.object.spec.action)) return { cluster, ignoredTies, stranded: new Map() };
  const homes = homesOf(record.status);
  const known = strandedGuests(homes, cluster, peers.policies);
  const doubtful = cluster.guests.filter(
    ({ vmid, node }) => (homes.get(vmid)?.home ?? node) !== node && !known.has(vmid),
  );
  const examinations = await examineIfFew(doubtful, (guest) => proxmox.examineGuest(guest, signal));
  const examined = withExaminations(cluster, examinations);
  return { cluster: examined, ignoredTies, stranded: strandedGuests(homes, examined, peers.policies) };
}

/** Returns undefined if the cluster cannot be read, or has no quorum. */
async function ifReadable<T>(
  context: ObjectContext,
  read: (connected: ConnectedObjectContext, inventory: Inventory) => Promise<T>,
): Promise<T | undefined> {
  const cluster = clusterOfReboot(context.record.object, context.clusters);
  if (!cluster) return undefined;
  const ended = new AbortController();
  try {
    const inventory = await cluster.proxmox.readInventory(context.signal, ended.signal);
    if (!inventory.quorate) return undefined;
    return await read(connectedContext(context, cluster, ended.signal), inventory);
  } catch (error) {
    if (!isOperatorError(error) || isOperatorError(error, 'Conflict')) throw error;
    context.logger.debug({ detail: messageOf(error) }, 'Could not read the guests of a deleted maintenance');
    return undefined;
  } finally {
    ended.abort();
  }
}
