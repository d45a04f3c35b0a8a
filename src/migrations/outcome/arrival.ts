import { getOrCreate } from '../../lib/collections.ts';
import type { GuestOnNode } from '../../proxmox/responses/guest-responses.ts';
import type { MigrationContext } from '../migration-context.ts';
import { describeOutcome, type GuestHarm } from '../watch/harm-messages.ts';
import { hasFailedToStart } from '../watch/watch-state.ts';
import { harmIn, type PresentGuest, readGuestState } from './guest-state.ts';

/**
 * The state of a guest on the target node when its migration ends. Proxmox does not check this state. For example,
 * the migration task can end with `OK` although the VM stays paused, or the container stops right after
 * starting (docs/development/proxmox-api.md §6.6).
 */
export type Arrival =
  /** The guest is running, or a user put it into its current state. */
  | { readonly kind: 'Up' }
  /** The guest is being started or resumed. */
  | { readonly kind: 'Unclear' }
  /** The guest is down. `message` gives its state and the cause. */
  | { readonly kind: 'Down'; readonly harm: GuestHarm; readonly message: string };

/** How long a guest may take to start. Without a timeout, a stuck guest would block its policy forever. */
export const STARTUP_TIMEOUT_MS = 600_000;

/**
 * Reads whether a migrated guest has come up on the target node.
 *
 * @param since The earliest time at which the migration can have started, on the target's clock. Older tasks on the target are ignored.
 * @param unclearSince Maps each VMID to the monotonic time at which the guest's state was first `Unclear`.
 *   The caller keeps this map between polls.
 */
export async function readArrival(
  context: Pick<MigrationContext, 'proxmox' | 'signal' | 'clock'>,
  guest: GuestOnNode,
  reading: PresentGuest,
  { since, unclearSince }: { readonly since: number; readonly unclearSince: Map<number, number> },
): Promise<Arrival> {
  const downArrival = (harm: GuestHarm): Arrival => ({
    kind: 'Down',
    harm,
    message: describeOutcome({ ...guest, ...harm }),
  });
  const state = await readGuestState(context, guest, reading, since);
  if (state.kind !== 'Down' && state.kind !== 'Changing') return { kind: 'Up' };
  if (state.kind === 'Down' && !awaitsHa(reading, state.harm)) return downArrival(state.harm);
  const now = context.clock.monotonic();
  const firstUnclearAt = getOrCreate(unclearSince, guest.vmid, () => now);
  return now - firstUnclearAt < STARTUP_TIMEOUT_MS ? { kind: 'Unclear' } : downArrival(harmIn(reading));
}

/** Whether HA is about to start or relocate the guest. It does nothing for a paused VM, which it takes for running. */
export function awaitsHa({ haManaged }: PresentGuest, harm: GuestHarm): boolean {
  return haManaged && harm.state === 'Stopped' && !hasFailedToStart(harm);
}
