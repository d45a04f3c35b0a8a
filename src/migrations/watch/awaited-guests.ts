import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { type Explanation, untilEvent } from '../../api/wait.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { indexBy, minBy } from '../../lib/collections.ts';
import { isLocalOrForbidden } from '../../lib/local-error.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { Sighting } from '../guest-watch.ts';
import type { MigrationContext } from '../migration-context.ts';
import { evidentState } from '../outcome/guest-state.ts';
import { movedBytes, movedGuests } from '../record/companions.ts';
import { allEntriesInFlight } from '../record/in-flight.ts';
import { wasRunning } from '../record/migration-record.ts';
import { createLookContext } from './guest-finding.ts';
import { readTargetLoss } from './lost-target.ts';
import { trustIn } from './node-trust.ts';
import { PROOF_MS, unprovenGuests, WATCH_MS, type WatchRecord } from './watch-record.ts';
import { causeOf } from './watch-state.ts';
import { isMigratingAgain } from './watched-migrations.ts';

/** Decides which watched guests a migration or a reboot has to wait for. */

type DoubtContext = Pick<MigrationContext, 'guestWatch' | 'proxmox' | 'signal' | 'record' | 'others'>;

export const UNTIL_CHECKED = untilEvent('The work goes on once that guest is found well.');

const PROOF_TEXT = `${PROOF_MS / 1_000} s`;

/**
 * Returns a phrase about a watched guest that may be harmed, or undefined if there is none. It takes two looks to
 * list a guest, and nothing may start between them.
 *
 * @param inventory If it is given, a guest that looks well in it costs no request.
 */
export async function readDoubt(context: DoubtContext, inventory?: Inventory): Promise<string | undefined> {
  const { guestWatch, record } = context;
  const { watchedGuests = [] } = guestWatch.lists();
  if (watchedGuests.length === 0 && !inventory) return undefined;
  const inFlight = allEntriesInFlight(record.status, context.others());
  // A task may take minutes to notice that its target is gone.
  const strandedEntry = inFlight.find(({ target }) =>
    inventory?.cluster.nodes.some(({ name, availability }) => name === target && availability === 'Offline'),
  );
  if (strandedEntry) return describeDoubtedTarget(strandedEntry);
  const guestsByVmid = indexBy(inventory?.cluster.guests ?? [], ({ vmid }) => vmid);
  for (const guest of watchedGuests.filter((each) => !isMigratingAgain(each, inFlight))) {
    const sighting = guestWatch.sightingOf(guest);
    if (sighting ? sighting.doubtsTarget : await readIsTargetInDoubt(context, guest))
      return describeDoubtedTarget(guest);
    if (guest.wasStopped) continue;
    const { status, lock } = guestsByVmid.get(guest.vmid) ?? {};
    const looksWell = sighting !== undefined && status === 'running' && lock !== 'migrate';
    if (sighting?.suspectSince !== undefined || (!looksWell && (await readIsDown(context, guest, sighting))))
      return `guest ${guest.vmid} on ${guest.node} may have been harmed, and is being checked`;
  }
  return undefined;
}

function describeDoubtedTarget({ vmid, target }: Pick<WatchedGuest, 'vmid' | 'target'>): string {
  return `${target} may have gone down during the migration of guest ${vmid}, and is being checked`;
}

/** Asks the target of a failed migration, which the watch has not looked at yet. */
async function readIsTargetInDoubt(context: DoubtContext, guest: WatchedGuest): Promise<boolean> {
  if (causeOf(guest) !== 'FailedMigration') return false;
  const now = await context.proxmox.readTime(context.signal);
  return (await readTargetLoss(createLookContext(context), guest, now)) !== undefined;
}

/** Whether the guest may be down, locked or missing. Its node is asked, because the cluster's statistics lag. */
async function readIsDown(
  { proxmox, signal }: Pick<MigrationContext, 'proxmox' | 'signal'>,
  guest: WatchedGuest,
  sighting: Sighting | undefined,
): Promise<boolean> {
  try {
    const reading = await proxmox.readGuest(guest, signal);
    // The first look has yet to find a guest that is not where its migration should have left it.
    if (reading.kind === 'Absent') return sighting === undefined;
    const state = evidentState(reading)?.kind;
    if (state === undefined || state === 'Changing' || reading.lock === 'migrate') return true;
    // The first look has yet to find out why a guest is back on its source.
    if (sighting !== undefined || guest.node !== guest.source) return false;
    return (await proxmox.readHandoverTime(guest, Date.parse(guest.startTime), signal)) !== undefined;
  } catch (error) {
    if (!isLocalOrForbidden(error)) throw error;
    return false;
  }
}

/** The guest that has to run on a node before the node receives another running guest. */
export interface FirstGuest {
  readonly vmid: number;
  /** Whether the node is suspect, so that the guest has to pass its whole watch. */
  readonly isOnTrial: boolean;
}

/** Returns the guest that a migration waits for. A node that kills what it receives then costs one guest at a time. */
export function firstGuestBefore(
  migration: PlannedMigration,
  lists: WatchRecord,
  inFlight: readonly MigrationEntry[],
  { cluster, proxmoxTime }: Inventory,
): FirstGuest | undefined {
  const node = cluster.nodes.find(({ name }) => name === migration.target);
  // A stopped guest neither proves a node nor comes to harm there.
  if (!node || movedBytes(migration) === 0) return undefined;
  const trustFor = ({ type }: Pick<WatchedGuest, 'type'>) => trustIn(lists, node, type, proxmoxTime);
  if (movedGuests(migration).every((guest) => trustFor(guest) === 'Proven')) return undefined;
  const types = movedGuests(migration).map(({ type }) => type);
  const isOnTrial = (guest: Pick<WatchedGuest, 'type'>) =>
    types.includes(guest.type) && trustFor(guest) === 'Suspect';
  const arrivingGuests = inFlight
    .filter((entry) => entry.target === node.name && wasRunning(entry))
    .flatMap(movedGuests);
  // A guest that has left the node at once may have failed there, so it is awaited too.
  const arrivedGuests = (lists.watchedGuests ?? []).filter(
    (guest) =>
      causeOf(guest) !== 'Reboot' &&
      guest.target === node.name &&
      (guest.node === node.name || guest.disturbed),
  );
  const undisturbedGuests = arrivedGuests.filter((guest) => causeOf(guest) === 'Arrival');
  const trialGuest = [...arrivingGuests, ...undisturbedGuests].find(isOnTrial);
  if (trialGuest) return { vmid: trialGuest.vmid, isOnTrial: true };
  const firstGuest = [...arrivingGuests, ...arrivedGuests.filter(({ proven }) => !proven)].find(
    (guest) => trustFor(guest) !== 'Proven',
  );
  return firstGuest && { vmid: firstGuest.vmid, isOnTrial: false };
}

export function describeFirstGuest({ vmid, isOnTrial }: FirstGuest, node: string): string {
  return isOnTrial
    ? `guest ${vmid} has run on ${node} for ${WATCH_MS / 60_000} minutes, because the last guest there came to harm`
    : `guest ${vmid} has run on ${node} for ${PROOF_TEXT}`;
}

/**
 * Returns until when balancing pauses, in Proxmox time, or undefined if it does not. After a guest has come to harm,
 * the guests that were migrated before that show whether it was the only one.
 */
export function balancingPausedUntil(lists: WatchRecord): number | undefined {
  const { incidents = [], possiblyHarmedGuests = [], watchedGuests = [] } = lists;
  const harmTimes = [
    ...incidents.map(({ time }) => time),
    ...possiblyHarmedGuests.map(({ harmTime }) => harmTime),
  ];
  const lastHarmTime = Math.max(...harmTimes.map(Date.parse));
  const awaitedGuests = watchedGuests.filter(({ startTime }) => Date.parse(startTime) < lastHarmTime);
  if (awaitedGuests.length === 0) return undefined;
  return Math.max(...awaitedGuests.map(({ since }) => Date.parse(since))) + WATCH_MS;
}

/**
 * Returns the guests that the reboot of a node waits for: those that are new on the node that booted last. Until
 * they have proven its kernel, the node with the older kernel is their refuge.
 */
export function guestsBeforeReboot(
  name: string,
  lists: WatchRecord,
  { cluster }: Inventory,
): readonly WatchedGuest[] {
  const ownNode = cluster.nodes.find((node) => node.name === name);
  const lastBootedNode = minBy(onlineNodes(cluster), ({ uptimeSeconds }) => uptimeSeconds);
  // The nodes report their uptimes at different moments, so nodes that booted together differ a little.
  if (!ownNode || !lastBootedNode || ownNode.uptimeSeconds - lastBootedNode.uptimeSeconds < PROOF_MS / 1_000)
    return [];
  return unprovenGuests(lists).filter(({ node }) => node === lastBootedNode.name);
}

/** Names what work waits for: these unproven guests, or else any guest in doubt. Undefined if there is neither. */
export async function readWhyAwaited(
  context: DoubtContext,
  guests: readonly WatchedGuest[],
): Promise<Explanation | undefined> {
  const guestList = abbreviateList(guests.map(({ vmid, node }) => `${vmid} on ${node}`));
  const isBooting = guests.some((guest) => causeOf(guest) === 'Reboot' && guest.heartbeat);
  const balloonClause = isBooting ? ', and their balloon drivers report' : '';
  if (guests.length > 0)
    return {
      cause: 'Waiting',
      until: untilEvent(`until guests have run for ${PROOF_TEXT}${balloonClause}: ${guestList}.`),
    };
  const doubt = await readDoubt(context);
  return doubt === undefined ? undefined : { cause: `Waiting, because ${doubt}.`, until: UNTIL_CHECKED };
}
