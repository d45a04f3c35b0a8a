import type { HarmedGuest, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { ifNodeResponds, isLocalOrForbidden } from '../../lib/local-error.ts';
import { isLongWait, LONG_POLL_MS } from '../../lib/long-wait.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { type Sightings, sightingIn } from '../guest-watch.ts';
import type { MigrationContext } from '../migration-context.ts';
import { sendOnce } from '../send-once.ts';
import { checkRetreat, checkStranding } from './check-retreat.ts';
import { createLookContext, type Look, type LookContext } from './guest-finding.ts';
import {
  afterLook,
  isRetreatLate,
  type JudgedLook,
  mayBeStranded,
  mayRestart,
  retreatStep,
  suspicionAfter,
} from './judge-look.ts';
import { lookAtGuest } from './look-at-guest.ts';
import { isForgiven } from './node-trust.ts';
import { withRetreat } from './retreats.ts';
import {
  isHarmed,
  type ListedGuest,
  listedGuests,
  openHarm,
  unacceptedGuests,
  unacceptedHarm,
  type WatchRecord,
  withWatched,
} from './watch-record.ts';
import { harmStateOf, isAfterRetreat } from './watch-state.ts';

/** Looks after the guests of one watch record. The operator does so for each PveCluster, and `cslb balance` itself. */

export interface WatchContext
  extends Pick<MigrationContext, 'proxmox' | 'leadership' | 'clock' | 'logger' | 'signal' | 'graceSignal'> {
  /** Returns the record as it was last written. */
  lists(): WatchRecord;
  /** Retries until the change is written. */
  store(change: StatusUpdate<WatchRecord>): Promise<void>;
  readonly sightings: Sightings;
  /** Whether another migration of ours moves the guest now. The guest is watched anew when that one ends. */
  isMigrating(guest: ListedGuest): boolean;
  /** Whether a maintenance is working on a node of the cluster. */
  isMaintaining(): boolean;
  /** Whether a history shows that a policy has made the guest's migration. */
  isFromBalancing(guest: ListedGuest): boolean;
  /** False in a dry run, which sends no request that changes anything. */
  readonly mayStartContainers: boolean;
  readonly announce: WatchAnnouncer;
}

export interface WatchAnnouncer {
  harmed(guest: HarmedGuest): void;
  possiblyHarmed(guest: HarmedGuest): void;
  /** Reports a guest whose entry has ended, because it runs, is deleted or was stopped by a user. */
  recovered(guest: HarmedGuest): void;
  /** Reports the start of a container that its failed migration had shut down. */
  restarted(guest: WatchedGuest): void;
}

/** The time between two looks at a guest. `eachHarmed` is multiplied by the number of harmed guests that stop all work. */
const POLL_MS = {
  awaited: 5_000,
  newHarm: 15_000,
  proven: 30_000,
  eachHarmed: 45_000,
  rare: 300_000,
} as const;
/** Harm often ends by itself in its first minutes, as when a VM has only rebooted. */
const NEW_HARM_MS = 180_000;
const REQUEST_TIMEOUT_MS = 60_000;

/** Which guests to look at. `All` includes those that are not due yet. */
export type LookScope = 'Due' | 'All';

/**
 * Looks at the guests that are due, and stores what has changed. Returns the milliseconds until the next look, or
 * undefined if no guest is listed.
 */
export async function watchGuests(
  context: WatchContext,
  scope: LookScope = 'Due',
): Promise<number | undefined> {
  const { sightings, clock, isMigrating } = context;
  const dueInMs = (guest: ListedGuest) =>
    isMigrating(guest)
      ? POLL_MS.awaited
      : Math.max(0, (sightingIn(sightings, guest)?.nextLookAt ?? 0) - clock.monotonic());
  const lookContext = createLookContext(context);
  async function lookAtDueGuests() {
    const dueGuests = listedGuests(context.lists()).filter((guest) =>
      scope === 'All' ? !isMigrating(guest) : dueInMs(guest) === 0,
    );
    const looks = await Promise.all(
      dueGuests.map(async (guest) => ({ guest, look: await tryLook(lookContext, context, guest) })),
    );
    await storeLooks(context, lookContext, looks);
    return looks;
  }
  // A guest that has moved is judged on its new node before the caller starts anything.
  if ((await lookAtDueGuests()).some(({ look }) => look.finding.kind === 'Moved')) await lookAtDueGuests();
  const guests = listedGuests(context.lists());
  for (const vmid of sightings.keys())
    if (!guests.some((guest) => guest.vmid === vmid)) sightings.delete(vmid);
  return guests.length === 0 ? undefined : Math.min(...guests.map(dueInMs));
}

/** An error that concerns one guest or node says nothing about the guest. Any other error is thrown. */
async function tryLook(lookContext: LookContext, context: WatchContext, guest: ListedGuest): Promise<Look> {
  const { proxmox, signal, sightings, logger } = context;
  const sighting = sightingIn(sightings, guest);
  try {
    const look = await lookAtGuest(lookContext, guest, sighting);
    const isOver = await readIsFailedStartOver(lookContext, context, guest);
    return isOver ? { ...look, finding: { kind: 'Released' } } : look;
  } catch (error) {
    if (!isLocalOrForbidden(error)) throw error;
    logger.debug({ vmid: guest.vmid, detail: error.message }, 'Could not read a watched guest');
    const proxmoxTime = await proxmox.readTime(signal);
    return { finding: { kind: 'Unreadable' }, heartbeatTime: sighting?.heartbeatTime, proxmoxTime };
  }
}

/**
 * Whether a start that failed under balancing is a day old or its target has booted, which ends the guest's entry. After
 * a maintenance's failed start, the entry stays, so that neither that maintenance nor the next night's goes on by itself.
 */
async function readIsFailedStartOver(
  { readInventory }: LookContext,
  { isFromBalancing }: WatchContext,
  guest: ListedGuest,
): Promise<boolean> {
  if (!isHarmed(guest) || harmStateOf(guest) !== 'RunsElsewhere' || !isFromBalancing(guest)) return false;
  const { cluster, quorate, proxmoxTime } = await readInventory();
  // A stale uptime makes a boot seem later than it was. Only an online node has confirmed its uptime itself.
  const target = onlineNodes(cluster).find(({ name }) => quorate && name === guest.target);
  return isForgiven(guest, target, proxmoxTime);
}

async function storeLooks(
  context: WatchContext,
  lookContext: LookContext,
  looks: readonly { readonly guest: ListedGuest; readonly look: Look }[],
): Promise<void> {
  const { sightings, clock } = context;
  const oldLists = context.lists();
  const changes: StatusUpdate<WatchRecord>[] = [];
  for (const { guest, look } of looks) {
    const sighting = sightingIn(sightings, guest);
    const suspectSince = suspicionAfter(look, sighting?.suspectSince);
    const judgedLook = { ...look, suspectSince, isMaintaining: context.isMaintaining() };
    const step = retreatStep(guest, judgedLook);
    const strandingCheck = mayBeStranded(guest, look, !sighting) ? checkStranding : undefined;
    const check = step === 'Check' ? checkRetreat : strandingCheck;
    const retreatCheck = await check?.(lookContext, guest);
    const isStartDue = isHarmed(guest) ? step === 'Start' : mayRestart(guest, judgedLook);
    const isRestarted = isStartDue && (await requestRestart(context, guest, look));
    sightings.set(guest.vmid, {
      startTime: guest.startTime,
      nextLookAt: nextLookTime(pollMsOf(oldLists, guest, judgedLook), clock.monotonic()),
      heartbeatTime: look.heartbeatTime,
      wellProcessStart: look.wellProcessStart,
      // The container gets the usual time to show that its start has worked.
      suspectSince: isRestarted ? look.proxmoxTime : suspectSince,
      stoppedSince: look.finding.kind === 'Busy' ? look.finding.stoppedSince : undefined,
      doubtsTarget: 'lostTarget' in look.finding,
    });
    // Nothing is known about the guest on its new node, so it is due at once.
    if (look.finding.kind === 'Moved') sightings.delete(guest.vmid);
    if (!isRestarted) changes.push((record) => afterLook(record, guest, { ...judgedLook, retreatCheck }));
  }
  await context.store((record) => changes.reduce((lists, change) => change(lists), record));
  announceChanges(context.announce, oldLists, context.lists());
}

function announceChanges(announce: WatchAnnouncer, oldLists: WatchRecord, newLists: WatchRecord): void {
  const missingFrom =
    (list: readonly HarmedGuest[] = []) =>
    (guest: HarmedGuest) =>
      !list.some(({ vmid }) => vmid === guest.vmid);
  for (const guest of unacceptedHarm(newLists)) {
    // A guest that was down is announced again once it runs elsewhere, because the advice has changed.
    const isNews = harmStateOf(guest) === 'RunsElsewhere' && !missingFrom(openHarm(oldLists))(guest);
    if (isNews || missingFrom(unacceptedHarm(oldLists))(guest)) announce.harmed(guest);
  }
  for (const guest of (newLists.possiblyHarmedGuests ?? []).filter(
    missingFrom(oldLists.possiblyHarmedGuests),
  ))
    announce.possiblyHarmed(guest);
  for (const guest of unacceptedGuests(oldLists).filter(missingFrom(unacceptedGuests(newLists))))
    announce.recovered(guest);
}

/** Rare looks are due together, so that the guests of a dead node share one inventory. Times are monotonic. */
function nextLookTime(pollMs: number, now: number): number {
  return pollMs === POLL_MS.rare ? (Math.floor(now / pollMs) + 1) * pollMs : now + pollMs;
}

/** Returns the time until the next look. Old harm is read rarely, so that a long stall costs few requests. */
function pollMsOf(record: WatchRecord, guest: ListedGuest, look: JudgedLook): number {
  if (!isHarmed(guest)) {
    if (look.finding.kind === 'Unreadable' && isLongWait(look.proxmoxTime - Date.parse(guest.since)))
      return LONG_POLL_MS.unreadableGuest;
    return guest.proven && look.suspectSince === undefined ? POLL_MS.proven : POLL_MS.awaited;
  }
  if (isAfterRetreat(guest)) return POLL_MS.newHarm;
  if (harmStateOf(guest) === 'Accepted') return POLL_MS.rare;
  const ageMs = look.proxmoxTime - Date.parse(guest.harmTime);
  if (ageMs < NEW_HARM_MS) return POLL_MS.newHarm;
  const entries = openHarm(record);
  // An unreadable guest is read rarely, because looking for it takes a whole inventory.
  const isStalling = entries.some(({ vmid }) => vmid === guest.vmid) && look.finding.kind !== 'Unreadable';
  return isStalling ? Math.min(POLL_MS.rare, entries.length * POLL_MS.eachHarmed) : POLL_MS.rare;
}

/** Starts a container once, if the credentials may. Returns whether a request was made. */
async function requestRestart(
  context: WatchContext,
  guest: ListedGuest,
  { proxmoxTime }: Look,
): Promise<boolean> {
  const { proxmox, signal, announce } = context;
  const { vmid, node } = guest;
  if (!context.mayStartContainers || !(await ifNodeResponds(proxmox.mayStartGuest(vmid, signal))))
    return false;
  const response = await sendOnce(context, {
    timeoutMs: REQUEST_TIMEOUT_MS,
    async storeIntent() {
      if (isHarmed(guest))
        return await context.store((record) => withRetreat(record, vmid, { retreat: 'Starting' }));
      const since = formatTime(await proxmox.readTime(signal));
      const { proven: _, ...entry } = guest;
      await context.store((record) => withWatched(record, [{ ...entry, since, restart: 'Requested' }]));
    },
    send: (limit, maySend) => proxmox.startGuests({ node, vmids: [vmid] }, limit, maySend),
  });
  if (response.kind === 'Refused')
    context.logger.warn({ vmid, detail: response.message }, 'Could not start a container again');
  else announce.restarted(guest);
  // Only this request ends a retreat, so it is repeated for a while unless Proxmox has taken it.
  if (response.kind !== 'Accepted' && isHarmed(guest) && !isRetreatLate(guest, proxmoxTime))
    await context.store((record) => withRetreat(record, vmid, { retreat: 'Arrived' }));
  return true;
}
