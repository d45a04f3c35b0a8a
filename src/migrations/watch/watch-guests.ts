import type { HarmedGuest, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { ifNodeResponds, isLocalOrForbidden } from '../../lib/local-error.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { type Sightings, sightingIn } from '../guest-watch.ts';
import type { MigrationContext } from '../migration-context.ts';
import { openHarm, type WatchRecord, withWatched } from '../record/watch-record.ts';
import { sendOnce } from '../send-once.ts';
import { afterLook, mayRestart, suspicionAfter } from './judge-look.ts';
import { type Look, type LookContext, lookAtGuest } from './look-at-guest.ts';

/** Looks after the guests of one watch record. The operator does so for each PveCluster, and `cslb balance` itself. */

export interface WatchContext
  extends Pick<MigrationContext, 'proxmox' | 'leadership' | 'clock' | 'logger' | 'signal' | 'graceSignal'> {
  /** Returns the record as it was last written. */
  lists(): WatchRecord;
  /** Retries until the change is written. */
  store(change: StatusUpdate<WatchRecord>): Promise<void>;
  readonly sightings: Sightings;
  /** Whether another migration of ours moves the guest now. The guest is watched anew when that one ends. */
  isMigrating(guest: WatchedGuest | HarmedGuest): boolean;
  /** False in a dry run, which sends no request that changes anything. */
  readonly mayStartContainers: boolean;
  readonly announce: WatchAnnouncer;
}

export interface WatchAnnouncer {
  harmed(guest: HarmedGuest): void;
  /** Reports a guest whose entry has ended, because it runs, is deleted or was stopped by a user. */
  recovered(guest: HarmedGuest): void;
  /** Reports the start of a container that its failed migration had shut down. */
  restarted(guest: WatchedGuest): void;
}

/** How often a guest is read while work waits for it, and otherwise. */
const POLL_MS = { awaited: 5_000, harmed: 15_000, proven: 30_000, accepted: 300_000 } as const;
const REQUEST_TIMEOUT_MS = 60_000;

/**
 * Looks at the guests that are due, and stores what has changed. Returns the milliseconds until the next look, or
 * undefined if no guest is listed.
 */
export async function watchGuests(context: WatchContext): Promise<number | undefined> {
  const { proxmox, signal, sightings, clock, isMigrating } = context;
  const dueInMs = (guest: WatchedGuest | HarmedGuest) =>
    isMigrating(guest)
      ? POLL_MS.awaited
      : Math.max(0, (sightingIn(sightings, guest)?.nextLookAt ?? 0) - clock.monotonic());
  let inventory: Promise<Inventory> | undefined;
  const looking: LookContext = {
    proxmox,
    signal,
    inventory: () => (inventory ??= proxmox.readInventory(signal)),
  };
  async function lookAtDueGuests() {
    const due = listedGuests(context.lists()).filter((guest) => dueInMs(guest) === 0);
    const looks = await Promise.all(
      due.map(async (guest) => ({ guest, look: await tryLook(looking, context, guest) })),
    );
    await storeLooks(context, looks);
    return looks;
  }
  // A guest that has moved is judged on its new node before the caller starts anything.
  if ((await lookAtDueGuests()).some(({ look }) => look.finding.kind === 'Moved')) await lookAtDueGuests();
  const listed = listedGuests(context.lists());
  for (const vmid of sightings.keys())
    if (!listed.some((guest) => guest.vmid === vmid)) sightings.delete(vmid);
  return listed.length === 0 ? undefined : Math.min(...listed.map(dueInMs));
}

function listedGuests({ harmedGuests = [], watchedGuests = [] }: WatchRecord) {
  return [...harmedGuests, ...watchedGuests];
}

/** An error that concerns one guest or node says nothing about the guest. Any other error is thrown. */
async function tryLook(
  looking: LookContext,
  { proxmox, signal, sightings, logger }: WatchContext,
  guest: WatchedGuest | HarmedGuest,
): Promise<Look> {
  const last = sightingIn(sightings, guest);
  try {
    return await lookAtGuest(looking, guest, last);
  } catch (error) {
    if (!isLocalOrForbidden(error)) throw error;
    logger.debug({ vmid: guest.vmid, detail: error.message }, 'Could not read a watched guest');
    const proxmoxTime = await proxmox.readTime(signal);
    return { finding: { kind: 'Unreadable' }, heartbeatTime: last?.heartbeatTime, proxmoxTime };
  }
}

async function storeLooks(
  context: WatchContext,
  looks: readonly { readonly guest: WatchedGuest | HarmedGuest; readonly look: Look }[],
): Promise<void> {
  const { sightings, clock, announce } = context;
  const changes: StatusUpdate<WatchRecord>[] = [];
  for (const { guest, look } of looks) {
    const suspectSince = suspicionAfter(look, sightingIn(sightings, guest)?.suspectSince);
    const isRestarted =
      !('state' in guest) && mayRestart(guest, look, suspectSince) && (await restart(context, guest));
    sightings.set(guest.vmid, {
      startTime: guest.startTime,
      nextLookAt: clock.monotonic() + pollMsOf(guest, suspectSince),
      heartbeatTime: look.heartbeatTime,
      // The container gets the usual time to show that its start has worked.
      suspectSince: isRestarted ? look.proxmoxTime : suspectSince,
    });
    if (!isRestarted) changes.push((record) => afterLook(record, guest, look, suspectSince));
  }
  const before = openHarm(context.lists());
  await context.store((record) => changes.reduce((changed, change) => change(changed), record));
  const after = openHarm(context.lists());
  const lacks = (list: readonly HarmedGuest[]) => (guest: HarmedGuest) =>
    !list.some(({ vmid }) => vmid === guest.vmid);
  for (const guest of after.filter(lacks(before))) announce.harmed(guest);
  for (const guest of before.filter(lacks(after))) announce.recovered(guest);
}

function pollMsOf(guest: WatchedGuest | HarmedGuest, suspectSince: number | undefined): number {
  if ('state' in guest) return guest.acceptedTime === undefined ? POLL_MS.harmed : POLL_MS.accepted;
  return guest.proven && suspectSince === undefined ? POLL_MS.proven : POLL_MS.awaited;
}

/** Starts a container once, if the credentials may. Returns whether a request was made. */
async function restart(context: WatchContext, guest: WatchedGuest): Promise<boolean> {
  const { proxmox, signal, announce } = context;
  const { vmid, node } = guest;
  if (!context.mayStartContainers || !(await ifNodeResponds(proxmox.mayStartGuest(vmid, signal))))
    return false;
  const response = await sendOnce(context, {
    timeoutMs: REQUEST_TIMEOUT_MS,
    async storeIntent() {
      const since = formatTime(await proxmox.readTime(signal));
      const { proven: _, ...unproven } = guest;
      await context.store((record) => withWatched(record, [{ ...unproven, since, restart: 'Requested' }]));
    },
    send: (limit, maySend) => proxmox.startGuests({ node, vmids: [vmid] }, limit, maySend),
  });
  if (response.kind === 'Refused')
    context.logger.warn({ vmid, detail: response.message }, 'Could not start a container again');
  else announce.restarted(guest);
  return true;
}
