import type { HarmedGuest, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { isRecent } from '../../lib/clock.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import type { DownCause } from '../../proxmox/guests/down-cause.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { isMigrateTask } from '../../proxmox/responses/upid.ts';
import type { Sighting } from '../guest-watch.ts';
import type { MigrationContext } from '../migration-context.ts';
import { awaitsHa, STARTUP_TIMEOUT_MS } from '../outcome/arrival.ts';
import { harmOf, type PresentGuest, readGuestState } from '../outcome/guest-state.ts';
import type { GuestHarm } from '../record/harm-messages.ts';

/** Takes one look at a watched or harmed guest. All times are on the Proxmox clock. */

export interface LookContext extends Pick<MigrationContext, 'proxmox' | 'signal'> {
  /** Reads the cluster, at most once for all guests. Only a guest that is absent or looks harmed needs it. */
  inventory(): Promise<Inventory>;
}

export type GuestFinding =
  /** `hasHeartbeat` says that the VM's balloon driver reports. */
  | { readonly kind: 'Well'; readonly hasHeartbeat: boolean }
  /** The guest is deleted, or a user has taken it down. */
  | { readonly kind: 'Released' }
  /** `wasDown` says that the guest had run on the node that it has left, and then failed to start there. */
  | { readonly kind: 'Moved'; readonly node: string; readonly wasDown: boolean }
  /** Another task or HA is working on the guest. */
  | { readonly kind: 'Busy' }
  | { readonly kind: 'Unreadable' }
  /** It is harm once the guest has looked like this for `confirmMs`. */
  | {
      readonly kind: 'Suspect';
      readonly harm: GuestHarm;
      readonly confirmMs: number;
      readonly isHaManaged: boolean;
    };

export interface Look {
  readonly finding: GuestFinding;
  readonly heartbeatTime: number | undefined;
  readonly proxmoxTime: number;
}

/** How long a guest has to look harmed. Each time outlasts what looks the same without being harm. */
const CONFIRM_MS = {
  /** A user's reboot stops a guest between two tasks. */
  usual: 20_000,
  /** HA starts a stopped guest within a few of its rounds, and its tasks then show whether that was a crash. */
  awaitsHa: 60_000,
  /** A VM that reboots itself has no heartbeat until its balloon driver is loaded again. */
  frozen: 120_000,
  /** A backup in stop mode removes its lock before it starts the guest again. */
  backup: 300_000,
} as const;

/** Proxmox asks for a heartbeat every two seconds. The rest allows for the difference between the nodes' clocks. */
const MAX_HEARTBEAT_AGE_MS = 30_000;

/** Whether a single reading shows that the VM's balloon driver reports. */
export function hasFreshHeartbeat({ heartbeatTime, proxmoxTime }: PresentGuest): boolean {
  return heartbeatTime !== undefined && isRecent(heartbeatTime, proxmoxTime, MAX_HEARTBEAT_AGE_MS);
}

/** Reads a guest, wherever it is. Throws if the guest or its tasks cannot be read. */
export async function lookAtGuest(
  context: LookContext,
  guest: WatchedGuest | HarmedGuest,
  last: Sighting | undefined,
): Promise<Look> {
  const reading = await ifNodeResponds(context.proxmox.readGuest(guest, context.signal));
  if (reading?.kind !== 'Present') {
    const { proxmoxTime } = await context.inventory();
    const finding = await locate(context, guest, reading?.kind === 'Absent');
    return { finding, heartbeatTime: last?.heartbeatTime, proxmoxTime };
  }
  const { heartbeatTime, proxmoxTime } = reading;
  const finding = await judge(context, guest, reading, last);
  return { finding: await withOtherTasks(context, guest, finding), heartbeatTime, proxmoxTime };
}

/** Finds a guest that its node does not have, or whose node does not respond. */
async function locate(
  { proxmox, signal, inventory }: LookContext,
  guest: WatchedGuest | HarmedGuest,
  isAbsent: boolean,
): Promise<GuestFinding> {
  const { guests, unreadable } = (await inventory()).cluster;
  const node = [...guests, ...unreadable].find(({ vmid }) => vmid === guest.vmid)?.node;
  if (node === undefined) return { kind: isAbsent ? 'Released' : 'Unreadable' };
  if (node === guest.node || node === '') return { kind: 'Unreadable' };
  // A user's stop before an offline migration shows only on the node that the guest has left.
  const cause = isAbsent
    ? await proxmox.readDownCause(guest, Date.parse(guest.startTime), signal)
    : undefined;
  if (isStopRequested(cause)) return { kind: 'Released' };
  // A user may have stopped the guest on its new node before this look. Our own migration's tasks are older.
  const later = await proxmox.readDownCause({ ...guest, node }, Date.parse(guest.since), signal);
  if (isStopRequested(later)) return { kind: 'Released' };
  // A container's failed start may be its arrival, but a VM arrives running.
  const hasRun = guest.type === 'qemu' || ('proven' in guest && guest.proven === true);
  const wasDown = hasRun && guest.node === guest.target && cause?.kind === 'StartFailed';
  return { kind: 'Moved', node, wasDown };
}

function isStopRequested(cause: DownCause | undefined): boolean {
  return cause?.kind === 'Intended' || cause?.kind === 'ShutdownTimedOut';
}

/** Whether HA has shut a container down for a migration that failed, and has yet to start it again. */
function awaitsHaOnSource(
  { type, node, source }: WatchedGuest | HarmedGuest,
  reading: PresentGuest,
): boolean {
  return type === 'lxc' && node === source && reading.haState === 'started';
}

async function judge(
  context: LookContext,
  guest: WatchedGuest | HarmedGuest,
  reading: PresentGuest,
  last: Sighting | undefined,
): Promise<GuestFinding> {
  const suspect = (harm: GuestHarm, confirmMs: number): GuestFinding => ({
    kind: 'Suspect',
    harm,
    confirmMs,
    isHaManaged: reading.haManaged,
  });
  const since = Date.parse(guest.startTime);
  const state = await readGuestState(context, guest, reading, since);
  switch (state.kind) {
    case 'Intended':
      return { kind: awaitsHaOnSource(guest, reading) ? 'Busy' : 'Released' };
    case 'Busy':
      return state;
    case 'Changing':
      // A listed guest keeps its state while a user starts it.
      return 'state' in guest ? { kind: 'Busy' } : suspect(harmOf(reading), STARTUP_TIMEOUT_MS);
    case 'Down':
      return suspect(state.harm, awaitsHa(reading, state.harm) ? CONFIRM_MS.awaitsHa : CONFIRM_MS.usual);
    case 'Running':
      break;
  }
  const locked = reading.lock === 'migrate';
  const hasHeartbeat = last ? hasAdvanced(reading, last) : hasFreshHeartbeat(reading);
  // A listed guest that a user starts is well at once, although its balloon driver is not loaded yet.
  const listedAs = 'state' in guest ? guest.state : undefined;
  const isSilent = guest.heartbeat === true && !hasHeartbeat && (listedAs ?? 'Frozen') === 'Frozen';
  // Only a user ends HA's error state, so the starts that led to it have been seen.
  const mayHaveCrashed = reading.haManaged && listedAs !== 'HaError';
  // A guest that has stayed on its source was never meant to start there.
  const upSince = guest.node === guest.target ? Date.parse(guest.since) : since;
  const restart =
    mayHaveCrashed || isSilent
      ? await context.proxmox.readRestartCause(guest, { since, upSince }, context.signal)
      : 'None';
  if (restart === 'Crash' && mayHaveCrashed) return suspect({ state: 'Restarted', locked }, 0);
  if (isSilent && restart !== 'None' && listedAs === undefined) return { kind: 'Released' };
  // The first heartbeat on a target takes a few seconds.
  const isNew = reading.proxmoxTime - Date.parse(guest.since) < MAX_HEARTBEAT_AGE_MS;
  if (isSilent)
    return isNew && !last ? { kind: 'Busy' } : suspect({ state: 'Frozen', locked }, CONFIRM_MS.frozen);
  return locked ? suspect({ state: 'Locked', locked }, CONFIRM_MS.usual) : { kind: 'Well', hasHeartbeat };
}

/** Compares two readings, because a single value may date from the guest's arrival. */
function hasAdvanced(reading: PresentGuest, { heartbeatTime }: Sighting): boolean {
  if (heartbeatTime === undefined) return hasFreshHeartbeat(reading);
  return reading.heartbeatTime !== undefined && reading.heartbeatTime !== heartbeatTime;
}

/** Allows for the tasks that stop or lock a guest without a task of the guest's own on its node. */
async function withOtherTasks(
  { inventory }: LookContext,
  { vmid }: WatchedGuest | HarmedGuest,
  finding: GuestFinding,
): Promise<GuestFinding> {
  if (finding.kind !== 'Suspect' || finding.harm.state === 'Restarted') return finding;
  const { activeTask, mayAwaitBackup } =
    (await inventory()).cluster.guests.find((each) => each.vmid === vmid) ?? {};
  if (activeTask !== undefined && isMigrateTask(activeTask)) return { kind: 'Busy' };
  const isInBackup = finding.harm.state === 'Stopped' && (mayAwaitBackup === true || activeTask === 'vzdump');
  return isInBackup ? { ...finding, confirmMs: Math.max(finding.confirmMs, CONFIRM_MS.backup) } : finding;
}
