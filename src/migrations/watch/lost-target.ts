import type { WatchedGuest } from '../../api/generated/pve-cluster.ts';
import type { Sighting } from '../guest-watch.ts';
import { CONFIRM_MS, type GuestFinding, type Look, type LookContext } from './guest-finding.ts';
import { ONLY_TARGET_HARMED } from './harm-messages.ts';
import { readTargetFate } from './locate-guest.ts';
import { causeOf } from './watch-state.ts';

/**
 * Finds out whether the target of a failed migration has gone down during it
 * (docs/development/decisions/guest-watch.md#lost-targets). All times are on the Proxmox clock.
 */

/** How a target was lost: it has booted again, is offline, or only does not respond. An orderly shutdown is no loss. */
type TargetLoss = 'Reset' | 'Offline' | 'Silent';

/** For how long after a failed migration its target is in doubt. A node resets itself a minute after it has lost its quorum. */
const TARGET_CHECK_MS = 180_000;

const LOSS_CONFIRM_MS: Readonly<Record<TargetLoss, number>> = {
  Reset: 0,
  Offline: CONFIRM_MS.nodeOffline,
  // A target that only does not respond holds up new work, but is never confirmed as lost.
  Silent: Number.POSITIVE_INFINITY,
};

/** Returns undefined if nothing suggests that the guest's failed migration has taken its target down. */
export async function readTargetLoss(
  context: LookContext,
  guest: WatchedGuest,
  now: number,
  sighting?: Sighting,
): Promise<TargetLoss | undefined> {
  const checkEnd = Date.parse(guest.since) + TARGET_CHECK_MS;
  // The time for the check is over, and the last look did not doubt the target, so it is not read again.
  if (guest.proven && now > checkEnd && sighting !== undefined && !sighting.doubtsTarget) return undefined;
  const { fate, bootTime } = await readTargetFate(context, guest);
  if (fate === 'Up' || fate === 'ShutDown') return undefined;
  // If an earlier look has found nothing wrong, the target has failed later, for another reason.
  const wasTargetSeenUp = guest.proven || (guest.hasRun && now > checkEnd && !sighting?.doubtsTarget);
  if (bootTime !== undefined) return wasTargetSeenUp && bootTime > checkEnd ? undefined : 'Reset';
  if (wasTargetSeenUp) return undefined;
  if (fate === 'WentDown') return 'Offline';
  return now > checkEnd && (await context.readInventory()).quorate ? undefined : 'Silent';
}

/** Adds the loss of its migration's target to what was found about a guest. */
export async function checkLostTarget(
  context: LookContext,
  guest: WatchedGuest,
  { finding, proxmoxTime }: Look,
  sighting: Sighting | undefined,
): Promise<GuestFinding> {
  if (causeOf(guest) !== 'FailedMigration') return finding;
  if (finding.kind === 'Moved' && finding.node === guest.target) return finding;
  const loss = await readTargetLoss(context, guest, proxmoxTime, sighting);
  if (loss === undefined) return finding;
  const lossFlags = { nodeWentDown: true, lostTarget: true };
  if (finding.kind === 'Suspect') return loss === 'Silent' ? finding : { ...finding, ...lossFlags };
  const confirmMs = LOSS_CONFIRM_MS[loss];
  return { kind: 'Suspect', harm: ONLY_TARGET_HARMED, confirmMs, isHaManaged: false, ...lossFlags };
}
