import type { WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { isRecent } from '../../lib/clock.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import type { RestartCause } from '../../proxmox/guests/down-cause.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import { isMigrateTask } from '../../proxmox/responses/upid.ts';
import type { Sighting } from '../guest-watch.ts';
import { awaitsHa, STARTUP_TIMEOUT_MS } from '../outcome/arrival.ts';
import { harmIn, type PresentGuest, readGuestState } from '../outcome/guest-state.ts';
import { CONFIRM_MS, type GuestFinding, type Look, type LookContext } from './guest-finding.ts';
import type { GuestHarm } from './harm-messages.ts';
import { locateGuest, readHasFailedOnTarget, readNodeFate } from './locate-guest.ts';
import { checkLostTarget } from './lost-target.ts';
import { isHarmed, type ListedGuest } from './watch-record.ts';
import { causeOf, hasFailedToStart, spansStart, tasksCountFrom } from './watch-state.ts';

/** Takes one look at a watched or harmed guest. All times are on the Proxmox clock. */

/** A heartbeat is fresh up to this age. If the nodes' clocks differ by more, only a second reading shows that it is. */
const MAX_HEARTBEAT_AGE_MS = 30_000;
/** How long a VM may boot before its silence looks like harm. Windows may install updates first. */
const MAX_BOOT_MS = 480_000;
/** A guest's arrival is a start task on the target, which may begin a little after the migration's end. */
const ARRIVAL_MARGIN_MS = 15_000;
/** A VM may still report for this long after the task that resets it has started. */
const RESET_MARGIN_MS = 15_000;
/** How far two readings of one process's start may differ. Uptimes have whole seconds, and a response may be slow. */
const SAME_PROCESS_MS = 4_000;

/** The states whose repair stops the guest first, and how long it may then be down before its owner seems to want that. */
const STOPPED_BY_REPAIR: readonly GuestHarm['state'][] = ['Halted', 'Frozen', 'HaError'];
const MAX_REPAIR_MS = 60_000;

/** Whether a VM's balloon driver has reported lately by any node's clock, so that a later silence is suspect. */
export function sendsHeartbeats(reading: PresentGuest): boolean {
  return hasFreshHeartbeat(reading, MAX_HEARTBEAT_AGE_MS + MAX_NODE_CLOCK_SKEW_MS);
}

/** Whether a single reading shows that the VM's balloon driver reports. */
function hasFreshHeartbeat(
  { heartbeatTime, proxmoxTime }: PresentGuest,
  maxAgeMs = MAX_HEARTBEAT_AGE_MS,
): boolean {
  return heartbeatTime !== undefined && isRecent(heartbeatTime, proxmoxTime, maxAgeMs);
}

/** Reads a guest, wherever it is. Throws if the guest or its tasks cannot be read. */
export async function lookAtGuest(
  context: LookContext,
  guest: ListedGuest,
  sighting: Sighting | undefined,
): Promise<Look> {
  const look = await lookAtGuestItself(context, guest, sighting);
  return isHarmed(guest) ? look : { ...look, finding: await checkLostTarget(context, guest, look, sighting) };
}

async function lookAtGuestItself(
  context: LookContext,
  guest: ListedGuest,
  sighting: Sighting | undefined,
): Promise<Look> {
  if (guest.wasStopped) {
    const proxmoxTime = await context.proxmox.readTime(context.signal);
    return { finding: { kind: 'Released' }, heartbeatTime: undefined, proxmoxTime };
  }
  if (!isHarmed(guest) && (await readHasFailedOnTarget(context, guest))) {
    // The next look begins on the target, so that the harm counts against that node.
    const { proxmoxTime } = await context.readInventory();
    const finding = { kind: 'Moved', node: guest.target, leftTime: proxmoxTime } as const;
    return { finding, heartbeatTime: undefined, proxmoxTime };
  }
  const reading = await ifNodeResponds(context.proxmox.readGuest(guest, context.signal));
  if (reading?.kind !== 'Present') {
    const { proxmoxTime } = await context.readInventory();
    const finding = await locateGuest(context, guest, reading?.kind === 'Absent');
    return { finding, heartbeatTime: sighting?.heartbeatTime, proxmoxTime };
  }
  // A QEMU that hangs does not show its last heartbeat.
  const { heartbeatTime = sighting?.heartbeatTime, proxmoxTime } = reading;
  const finding = await readOtherCauses(context, guest, await readFinding(context, guest, reading, sighting));
  const wellProcessStart = finding.kind === 'Well' ? processStartOf(reading) : undefined;
  return { finding, heartbeatTime, wellProcessStart, proxmoxTime };
}

function processStartOf({ uptimeSeconds, proxmoxTime }: PresentGuest): number | undefined {
  return uptimeSeconds === undefined ? undefined : proxmoxTime - uptimeSeconds * 1_000;
}

function suspect({ haManaged }: PresentGuest, harm: GuestHarm, confirmMs: number): GuestFinding {
  return { kind: 'Suspect', harm, confirmMs, isHaManaged: haManaged };
}

/** Whether HA has shut a container down for a migration that failed, and has yet to start it again. */
function awaitsHaOnSource({ type, node, source }: ListedGuest, reading: PresentGuest): boolean {
  return type === 'lxc' && node === source && reading.haState === 'started';
}

async function readFinding(
  context: LookContext,
  guest: ListedGuest,
  reading: PresentGuest,
  sighting: Sighting | undefined,
): Promise<GuestFinding> {
  const state = await readGuestState(context, guest, reading, tasksCountFrom(guest));
  switch (state.kind) {
    case 'Intended':
      return awaitsHaOnSource(guest, reading) ? { kind: 'Busy' } : findingAfterStop(guest, reading, sighting);
    case 'Busy':
      return state;
    case 'Changing':
      // A harmed guest keeps its state while a user starts it.
      return isHarmed(guest) ? { kind: 'Busy' } : suspect(reading, harmIn(reading), STARTUP_TIMEOUT_MS);
    case 'Down': {
      // Once a user has removed what blocked it, HA either starts the guest or reports an error.
      const isUnblocked = wasStartBlocked(guest) && reading.haState === 'started' && !state.harm.locked;
      if (isUnblocked && state.harm.state === 'Stopped') return { kind: 'Busy' };
      const confirmMs = awaitsHa(reading, state.harm) ? CONFIRM_MS.awaitsHa : CONFIRM_MS.usual;
      return suspect(reading, state.harm, confirmMs);
    }
    case 'Running':
      return await readRunningFinding(context, guest, reading, sighting);
  }
}

/**
 * Judges a guest that a user has taken down. If that may be the first step of its repair, the work does not go on yet,
 * because it could move the guest or reboot its node before the start. A process's first look does not wait.
 */
function findingAfterStop(
  guest: ListedGuest,
  { proxmoxTime }: PresentGuest,
  sighting: Sighting | undefined,
): GuestFinding {
  if (!sighting || !isHarmed(guest) || !STOPPED_BY_REPAIR.includes(guest.state)) return { kind: 'Released' };
  const { stoppedSince = proxmoxTime } = sighting;
  return isRecent(stoppedSince, proxmoxTime, MAX_REPAIR_MS)
    ? { kind: 'Busy', stoppedSince }
    : { kind: 'Released' };
}

/** Judges a guest that runs: it may have crashed and been started again, be frozen, or be left locked. */
async function readRunningFinding(
  context: LookContext,
  guest: ListedGuest,
  reading: PresentGuest,
  sighting: Sighting | undefined,
): Promise<GuestFinding> {
  const locked = reading.lock === 'migrate';
  const hasHeartbeat = sighting ? hasNewHeartbeat(reading, sighting) : hasFreshHeartbeat(reading);
  // Unless it was frozen, a harmed guest that a user starts is well at once, although its balloon driver is not loaded yet.
  const harmState = isHarmed(guest) ? guest.state : undefined;
  const isSilent = guest.heartbeat === true && !hasHeartbeat && (harmState ?? 'Frozen') === 'Frozen';
  const restart =
    !isSilent && isSameProcess(reading, sighting) ? 'None' : await readRestart(context, guest, reading);
  if (hasCrashed(guest, reading, restart)) {
    const detail = isHarmed(guest) ? guest.detail : undefined;
    return suspect(reading, { state: 'Restarted', locked, detail }, 0);
  }
  const wasRestarted = restart !== 'None';
  const mayBeBooting = wasRestarted && harmState === undefined;
  if (isSilent && (!mayBeBooting || (await readHasBooted(context, guest, reading, sighting)))) {
    const isFrozen = !isSilenceExplained(guest, reading, sighting);
    return isFrozen ? suspect(reading, { state: 'Frozen', locked }, CONFIRM_MS.frozen) : { kind: 'Busy' };
  }
  return locked
    ? suspect(reading, { state: 'Locked', locked }, CONFIRM_MS.usual)
    : { kind: 'Well', hasHeartbeat, wasRestarted };
}

/** Whether the guest still has the process with which it was last found well. Its tasks then show no new start. */
function isSameProcess(reading: PresentGuest, sighting: Sighting | undefined): boolean {
  const startTime = processStartOf(reading);
  if (startTime === undefined || sighting?.wellProcessStart === undefined) return false;
  return Math.abs(startTime - sighting.wellProcessStart) <= SAME_PROCESS_MS;
}

/**
 * Reads from its tasks whether the guest was restarted. Its arrival leaves a start task too, so a first start counts as
 * a restart only after `upSince`. That is shortly after the handover to the target, or else after the watch's beginning.
 */
async function readRestart(
  context: LookContext,
  guest: ListedGuest,
  reading: PresentGuest,
): Promise<RestartCause> {
  // A guest that has stayed on its source was never meant to start there. A user's migration sets a later `startTime`.
  const arrivalTime = Math.max(
    Date.parse(guest.startTime),
    guest.node === guest.target ? Date.parse(guest.since) : 0,
  );
  // The watch of an HA guest begins well after its start, and HA restarts it within seconds.
  const watchedSince = reading.haManaged ? arrivalTime : arrivalTime + ARRIVAL_MARGIN_MS;
  const handoverTime = (await readLiveArrival(context, guest)) ?? arrivalTime;
  const upSince = Math.min(watchedSince, handoverTime + ARRIVAL_MARGIN_MS);
  // A node whose clock is ahead dates the arrival too late. Allowing for that hides no crash if the guest's process is
  // older than `upSince`, or if the tasks include the arrival, so that a crash would leave a second start.
  const isOldProcess = (processStartOf(reading) ?? Number.POSITIVE_INFINITY) <= upSince;
  const skewMs = isOldProcess || (spansStart(guest) && !isHarmed(guest)) ? MAX_NODE_CLOCK_SKEW_MS : 0;
  const period = { since: tasksCountFrom(guest), upSince: upSince + skewMs };
  return await context.proxmox.readRestartCause(guest, period, context.signal);
}

/** Returns when a newly watched VM arrived. Its watch begins much later if the target or the operator was down. */
async function readLiveArrival(
  { proxmox, signal }: LookContext,
  guest: ListedGuest,
): Promise<number | undefined> {
  const { type, source, startTime } = guest;
  if (type !== 'qemu' || source === undefined) return undefined;
  if (isHarmed(guest) || guest.proven || causeOf(guest) !== 'Arrival') return undefined;
  return await ifNodeResponds(
    proxmox.readHandoverTime({ ...guest, node: source }, Date.parse(startTime), signal),
  );
}

/** Whether a VM has booted after a user's restart, which then no longer explains its silence. */
async function readHasBooted(
  { proxmox, signal }: LookContext,
  guest: ListedGuest,
  reading: PresentGuest,
  sighting: Sighting | undefined,
): Promise<boolean> {
  const heartbeatTime = reading.heartbeatTime ?? sighting?.heartbeatTime;
  if (heartbeatTime === undefined) return false;
  const startTime = await proxmox.readLastStartTime(guest, tasksCountFrom(guest), signal);
  return startTime !== undefined && heartbeatTime > startTime + RESET_MARGIN_MS;
}

/** Whether a running guest has crashed, and no user has dealt with it since. */
function hasCrashed(guest: ListedGuest, { haManaged }: PresentGuest, restart: RestartCause): boolean {
  if (!isHarmed(guest)) return restart === 'Crash' && (haManaged || !mayHaveBeenDown(guest));
  // A guest that has failed to start on its target, and runs there now, shows that the node is repaired.
  if (hasFailedToStart(guest) && guest.node === guest.target && !guest.nodeWentDown) return false;
  // A guest that has crashed already, or that was taken off a broken node, stays harmed until a user restarts it.
  const wasRecovered =
    (guest.nodeWentDown === true || guest.retreat !== undefined) && guest.node !== guest.target;
  if (guest.state === 'Restarted' || wasRecovered) return restart !== 'User';
  // Starting a harmed guest is its repair, unless HA or the node's boot does it.
  return restart === 'Crash' && (haManaged || guest.nodeWentDown === true) && !wasStartBlocked(guest);
}

/** Whether the guest is listed with HA's error state or with a lock. Only a user ends these, so a later start is a repair. */
function wasStartBlocked(guest: ListedGuest): boolean {
  return isHarmed(guest) && (guest.state === 'HaError' || guest.locked === true);
}

/**
 * Whether the guest may need a start although no task shows that it went down. A failed migration shuts a container
 * down, and a user may take a guest that did not start off its rebooted node.
 */
function mayHaveBeenDown(guest: WatchedGuest): boolean {
  return guest.restart !== undefined || (causeOf(guest) === 'Reboot' && guest.node !== guest.target);
}

/** Whether a VM that has reported before has a harmless reason to be silent. */
function isSilenceExplained(
  guest: ListedGuest,
  reading: PresentGuest,
  sighting: Sighting | undefined,
): boolean {
  // QEMU answers nothing while it works on a large snapshot.
  if (reading.lock !== undefined && reading.lock !== 'migrate') return true;
  const ageMs = reading.proxmoxTime - Date.parse(guest.since);
  if (causeOf(guest) === 'Reboot' && reading.heartbeatTime === undefined) return ageMs < MAX_BOOT_MS;
  // The first heartbeat on a target takes a few seconds.
  return !sighting && ageMs < MAX_HEARTBEAT_AGE_MS;
}

/** Whether the heartbeat has changed since the last look. A single value may date from the guest's arrival. */
function hasNewHeartbeat(reading: PresentGuest, { heartbeatTime }: Sighting): boolean {
  if (heartbeatTime === undefined) return hasFreshHeartbeat(reading);
  return reading.heartbeatTime !== undefined && reading.heartbeatTime !== heartbeatTime;
}

/**
 * Allows for what stops or locks a watched guest without a task of the guest's own: its node's end, a backup job, and
 * a migration to that node. A harmed guest may stay listed for days, so it costs these reads only if it has a new lock.
 */
async function readOtherCauses(
  context: LookContext,
  guest: ListedGuest,
  finding: GuestFinding,
): Promise<GuestFinding> {
  if (finding.kind !== 'Suspect') return finding;
  const { state, locked } = finding.harm;
  if (isHarmed(guest))
    return locked && !guest.locked && (await readIsMigrating(context, guest)) ? { kind: 'Busy' } : finding;
  const fate = state === 'Stopped' || state === 'Restarted' ? await readNodeFate(context, guest) : 'Up';
  if (fate === 'ShutDown') return { kind: 'Released' };
  if (fate === 'WentDown') return { ...finding, nodeWentDown: true };
  if (state === 'Restarted') return finding;
  const { cluster, quorate } = await context.readInventory();
  // A container that its migration has shut down cannot be started again without a quorum.
  if (!quorate && state === 'Stopped' && guest.restart !== undefined) return { kind: 'Busy' };
  if (await readIsMigrating(context, guest)) return { kind: 'Busy' };
  const backup = cluster.guests.find(({ vmid }) => vmid === guest.vmid)?.backup;
  const isInBackup = state === 'Stopped' && backup === 'Running';
  return isInBackup ? { ...finding, confirmMs: Math.max(finding.confirmMs, CONFIRM_MS.backup) } : finding;
}

async function readIsMigrating({ readInventory }: LookContext, guest: ListedGuest): Promise<boolean> {
  const { guests } = (await readInventory()).cluster;
  return guests.some(({ vmid, activeTask = '' }) => vmid === guest.vmid && isMigrateTask(activeTask));
}
