import { getOrCreate } from '../../lib/collections.ts';
import type { GuestReading } from '../../proxmox/guests/guest.ts';
import type { GuestOnNode } from '../../proxmox/responses/guest-responses.ts';
import type { MigrationContext } from '../migration-context.ts';

/**
 * The state of a guest on the target node after a migration. Proxmox does not check this state. For example,
 * the migration task can end with `OK` although the VM stays paused, or the container stops right after
 * starting (docs/development/proxmox-api.md §6.6).
 */
export type Arrival =
  /** The guest is running, or a user put it into its current state. */
  | { readonly kind: 'Up' }
  /** The guest is being started or resumed. */
  | { readonly kind: 'Unclear' }
  /** The guest is down. `message` gives the fix and the cause. */
  | { readonly kind: 'Down'; readonly message: string };

export type PresentGuest = GuestReading & { readonly kind: 'Present' };

/** How long a guest may take to start. Without a timeout, a stuck guest would block its policy forever. */
const STARTUP_TIMEOUT_MS = 600_000;

/**
 * Reads whether a migrated guest has come up on the target node.
 *
 * @param since When the migration started, on the Proxmox clock. Older tasks on the target are ignored.
 * @param unclearSince Maps each VMID to the monotonic time at which the guest's state was first `Unclear`.
 *   The caller keeps this map between polls.
 */
export async function readArrival(
  context: Pick<MigrationContext, 'proxmox' | 'signal' | 'clock'>,
  guest: GuestOnNode,
  reading: PresentGuest,
  { since, unclearSince }: { readonly since: number; readonly unclearSince: Map<number, number> },
): Promise<Arrival> {
  const arrival = await evaluateArrival(context, guest, reading, since);
  if (arrival.kind !== 'Unclear') return arrival;
  const now = context.clock.monotonic();
  const first = getOrCreate(unclearSince, guest.vmid, () => now);
  return now - first < STARTUP_TIMEOUT_MS ? arrival : neverCameUp(guest, reading);
}

const RUNNING_STATES = ['running', 'suspended'];
const TRANSIENT_STATES = ['inmigrate', 'finish-migrate', 'restore-vm', 'save-vm'];

async function evaluateArrival(
  { proxmox, signal }: Pick<MigrationContext, 'proxmox' | 'signal'>,
  guest: GuestOnNode,
  reading: PresentGuest,
  since: number,
): Promise<Arrival> {
  const { status, lock, haManaged, haState } = reading;
  if (RUNNING_STATES.includes(status)) return { kind: 'Up' };
  if (TRANSIENT_STATES.includes(status)) return { kind: 'Unclear' };
  // Any lock other than `migrate` comes from a user action, such as a hibernation, a backup or a rollback.
  if (lock !== undefined && lock !== 'migrate') return { kind: 'Up' };
  // If the HA state is not `started`, a user has asked HA not to run the guest, so this is not a failure.
  if (haManaged && haState !== 'started') return { kind: 'Up' };
  const cause = await proxmox.readDownCause(guest, since, signal);
  switch (cause.kind) {
    case 'Intended':
      return { kind: 'Up' };
    case 'Pending':
      return { kind: 'Unclear' };
    case 'StartFailed':
      return downArrival(
        guest,
        reading,
        `It did not start${cause.errorText ? ` (${cause.errorText})` : ''}.`,
      );
    case 'Unexplained':
      // Keep waiting for a stopped HA guest, because HA will restart or relocate it. Do not wait for a paused
      // VM, because HA treats it as running.
      return haManaged && status === 'stopped' ? { kind: 'Unclear' } : neverCameUp(guest, reading);
  }
}

function neverCameUp(guest: GuestOnNode, reading: PresentGuest): Arrival {
  return downArrival(guest, reading, `After its migration it was ${reading.status}.`);
}

function downArrival({ vmid, type, node }: GuestOnNode, { status }: PresentGuest, reason: string): Arrival {
  const command = `${type === 'qemu' ? 'qm' : 'pct'} ${remedyFor(status)} ${vmid}`;
  return {
    kind: 'Down',
    message: `Down on ${node}: repair the cause, then run \`${command}\` there. ${reason}`,
  };
}

/**
 * Returns the `qm` or `pct` subcommand that brings the guest up. `start` works only for a stopped guest,
 * because in every other state the QEMU process already exists.
 */
function remedyFor(status: string): 'start' | 'resume' | 'reset' {
  if (status === 'stopped') return 'start';
  return ['paused', 'prelaunch', 'postmigrate', 'io-error'].includes(status) ? 'resume' : 'reset';
}
