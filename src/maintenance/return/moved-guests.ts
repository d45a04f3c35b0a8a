import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { nodeAfter } from '../../migrations/record/foreign-moves.ts';
import { isFailure } from '../../migrations/record/migration-record.ts';
import type { AbsentGuest } from '../homes/guest-homes.ts';

/**
 * Whether somebody has moved the guest since its return failed, so that a second attempt would undo that act. A move
 * before the first attempt does not count, because a blocked drain asks the user for such moves.
 *
 * @param history The maintenance's migrations, newest first.
 * @param retriedIds The migrations whose failures a user has asked to retry.
 */
export function isMovedSinceFailure(
  { vmid, home, node }: Pick<AbsentGuest, 'vmid' | 'home' | 'node'>,
  history: readonly HistoryEntry[],
  retriedIds: readonly string[] = [],
): boolean {
  const moves = history.filter((entry) => movedGuests(entry).some((guest) => guest.vmid === vmid));
  const attempt = moves.find(({ target }) => target === home);
  if (!attempt || !isFailure(attempt.outcome) || retriedIds.includes(attempt.id)) return false;
  // A container's retreat may have followed the attempt.
  const [lastMove = attempt] = moves;
  return node !== undefined && node !== nodeAfter(lastMove);
}
