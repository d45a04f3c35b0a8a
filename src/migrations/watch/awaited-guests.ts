import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { indexBy, minBy } from '../../lib/collections.ts';
import { isLocalOrForbidden } from '../../lib/local-error.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { Sighting } from '../guest-watch.ts';
import type { MigrationContext } from '../migration-context.ts';
import { evidentState } from '../outcome/guest-state.ts';
import { movedBytes } from '../record/companions.ts';
import { wasRunning } from '../record/migration-record.ts';
import { isProvenNode, PROOF_MS, unprovenGuests, type WatchRecord } from '../record/watch-record.ts';
import { isMigratingAgain } from '../record/watched-migrations.ts';

/** Decides which watched guests a migration or a reboot has to wait for. */

type DoubtContext = Pick<MigrationContext, 'watch' | 'proxmox' | 'signal' | 'record' | 'others'>;

const PROOF = `${PROOF_MS / 1_000} s`;

/**
 * Returns a phrase about a watched guest that may be harmed, or undefined if there is none. It takes two looks to
 * list a guest, and nothing may start between them.
 *
 * @param inventory If it is given, a guest that looks well in it costs no request.
 */
export async function readDoubt(context: DoubtContext, inventory?: Inventory): Promise<string | undefined> {
  const { watch, record } = context;
  const { watchedGuests = [] } = watch.lists();
  if (watchedGuests.length === 0) return undefined;
  const inFlight = [...(record.status.migrations ?? []), ...context.others().entries];
  const listed = indexBy(inventory?.cluster.guests ?? [], ({ vmid }) => vmid);
  for (const guest of watchedGuests.filter((each) => !isMigratingAgain(each, inFlight))) {
    const sighting = watch.sightingOf(guest);
    const { status, lock } = listed.get(guest.vmid) ?? {};
    const looksWell = sighting !== undefined && status === 'running' && lock !== 'migrate';
    if (sighting?.suspectSince !== undefined || (!looksWell && (await readsAsDown(context, guest, sighting))))
      return `guest ${guest.vmid} on ${guest.node} may have been harmed, and is being checked`;
  }
  return undefined;
}

/** Asks the guest's node, because the cluster's statistics lag behind a migration. */
async function readsAsDown(
  { proxmox, signal }: Pick<MigrationContext, 'proxmox' | 'signal'>,
  guest: WatchedGuest,
  sighting: Sighting | undefined,
): Promise<boolean> {
  try {
    const reading = await proxmox.readGuest(guest, signal);
    // The first look has yet to find a guest that is not where its migration should have left it.
    if (reading.kind === 'Absent') return sighting === undefined;
    const state = evidentState(reading)?.kind;
    return state === undefined || state === 'Changing' || reading.lock === 'migrate';
  } catch (error) {
    if (!isLocalOrForbidden(error)) throw error;
    return false;
  }
}

/**
 * Returns the VMID of the guest that has to prove a node before the node receives another running guest. A node
 * that kills what it receives then costs one guest.
 */
export function firstGuestBefore(
  migration: PlannedMigration,
  lists: WatchRecord,
  inFlight: readonly MigrationEntry[],
  { cluster, proxmoxTime }: Inventory,
): number | undefined {
  const node = cluster.nodes.find(({ name }) => name === migration.target);
  // A stopped guest neither proves a node nor comes to harm there.
  if (!node || movedBytes(migration) === 0 || isProvenNode(lists, node, proxmoxTime)) return undefined;
  const arriving = inFlight.find((entry) => entry.target === node.name && wasRunning(entry));
  const arrived = unprovenGuests(lists).find(
    (guest) => guest.migration !== undefined && guest.node === node.name && guest.target === node.name,
  );
  return (arriving ?? arrived)?.vmid;
}

export function describeFirstGuest(vmid: number, node: string): string {
  return `guest ${vmid} has to run on ${node} for ${PROOF} first`;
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
  const own = cluster.nodes.find((node) => node.name === name);
  const last = minBy(onlineNodes(cluster), ({ uptimeSeconds }) => uptimeSeconds);
  // The nodes report their uptimes at different moments, so nodes that booted together differ a little.
  if (!own || !last || own.uptimeSeconds - last.uptimeSeconds < PROOF_MS / 1_000) return [];
  return unprovenGuests(lists).filter(({ node }) => node === last.name);
}

/** Names what work waits for: these unproven guests, or else any guest in doubt. Undefined if there is neither. */
export async function describeAwaited(
  context: DoubtContext,
  guests: readonly WatchedGuest[],
): Promise<string | undefined> {
  const named = abbreviateList(guests.map(({ vmid, node }) => `${vmid} on ${node}`));
  if (guests.length > 0) return `Waiting until guests have run for ${PROOF}: ${named}.`;
  const doubt = await readDoubt(context);
  return doubt && `Waiting, because ${doubt}.`;
}
