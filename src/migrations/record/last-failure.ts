import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { guestLabel } from '../../balancing/model/guest-name.ts';
import { descending } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import { asSentence, uncapitalize } from '../../lib/text/sentence.ts';
import { isFailure } from './migration-record.ts';

/** Finds and describes the failed migration that a policy or a maintenance names while it backs off. */

export function lastFailure(history: readonly HistoryEntry[]): HistoryEntry | undefined {
  return history
    .filter(({ outcome }) => isFailure(outcome))
    .toSorted(descending(({ endTime }) => Date.parse(endTime)))
    .at(0);
}

export function describeFailedMigration({ vmid, name, target, message }: HistoryEntry): string {
  const failure = `The migration of ${guestLabel({ vmid, name })} to ${target} has failed`;
  return asSentence(present([failure, message && uncapitalize(message)]).join(': '));
}
