import type { GuestReading } from '../../proxmox/guests/guest.ts';
import type { GuestOnNode } from '../../proxmox/responses/guest-responses.ts';
import type { MigrationContext } from '../migration-context.ts';
import type { GuestHarm } from '../watch/harm-messages.ts';

export type PresentGuest = GuestReading & { readonly kind: 'Present' };

/** What one reading says about a guest that ran before we touched it. */
export type GuestState =
  | { readonly kind: 'Running' }
  /** A user has stopped or paused the guest, made it a template or moved it to another cluster, or it sleeps by its own choice. */
  | { readonly kind: 'Intended' }
  /** A backup, a snapshot or HA is working on the guest, so its state says nothing. */
  | { readonly kind: 'Busy' }
  /** The guest is being started, resumed or stopped. */
  | { readonly kind: 'Changing' }
  | { readonly kind: 'Down'; readonly harm: GuestHarm };

const TRANSIENT_STATES = ['inmigrate', 'finish-migrate', 'restore-vm', 'save-vm'];
const PAUSED_STATES = ['paused', 'prelaunch', 'postmigrate'];
/** The HA states that follow a user's request not to run the guest. */
const HA_STOPPED_STATES = ['request_stop', 'stopped', 'disabled'];

/** Returns the guest's state, or undefined if the guest is down and only its tasks can say why. */
export function evidentState({
  status,
  lock,
  template,
  haManaged,
  haState,
}: PresentGuest): GuestState | undefined {
  if (template) return { kind: 'Intended' };
  if (status === 'running') return { kind: 'Running' };
  if (status === 'suspended' || lock === 'suspended') return { kind: 'Intended' };
  if (lock !== undefined && lock !== 'migrate') return { kind: 'Busy' };
  if (TRANSIENT_STATES.includes(status)) return { kind: 'Changing' };
  if (!haManaged || haState === 'started' || haState === 'error') return undefined;
  return { kind: HA_STOPPED_STATES.includes(haState ?? '') ? 'Intended' : 'Busy' };
}

/**
 * Tells a harmed guest from one that is down on purpose.
 *
 * @param since Proxmox time. Older tasks predate what we did to the guest, and are ignored.
 */
export async function readGuestState(
  { proxmox, signal }: Pick<MigrationContext, 'proxmox' | 'signal'>,
  guest: GuestOnNode & { readonly source?: string | undefined },
  reading: PresentGuest,
  since: number,
): Promise<GuestState> {
  const state = evidentState(reading);
  if (state) return state;
  const cause = await proxmox.readDownCause(guest, since, signal);
  // A migration that succeeds and leaves its guest here, stopped, went to another cluster. But HA, or a retreat to the
  // source, brings a guest back without starting it at once.
  const mayBeBack = reading.haManaged || (guest.node === guest.source && reading.lock === undefined);
  if (cause.hasMigrated && reading.status === 'stopped' && !mayBeBack) return { kind: 'Intended' };
  switch (cause.kind) {
    case 'Intended':
      // HA stops a guest before it gives up on it, so that stop is no user's.
      return reading.haState === 'error' ? { kind: 'Down', harm: harmIn(reading) } : { kind: 'Intended' };
    case 'ShutdownTimedOut': {
      const harm = harmIn(reading);
      return harm.state === 'Stopped' && !harm.locked ? { kind: 'Intended' } : { kind: 'Down', harm };
    }
    case 'Pending':
      return { kind: 'Changing' };
    case 'StartFailed':
      return { kind: 'Down', harm: { ...harmIn(reading), detail: cause.errorText } };
    case 'Unexplained':
      return { kind: 'Down', harm: harmIn(reading) };
  }
}

/** Names the state of a guest that does not run. */
export function harmIn({ status, lock, haState }: PresentGuest): GuestHarm {
  const locked = lock === 'migrate';
  if (haState === 'error') return { state: 'HaError', locked };
  if (status === 'stopped') return { state: 'Stopped', locked };
  if (status === 'io-error') return { state: 'IoError', locked };
  return { state: PAUSED_STATES.includes(status) ? 'Paused' : 'Halted', locked };
}
