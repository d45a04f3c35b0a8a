import type { HistoryEntry } from '../api/generated/balance-policy.ts';

/**
 * The command that releases up to 3a1ffec9 stored in the message of a harmed guest's migration. A long message may
 * end within it.
 */
const STORED_ADVICE = /: repair the cause, then run `[^`]*(` there)?/;

/**
 * Converts a history entry of an earlier release, whose message says what to do about the guest. The guest may have
 * recovered since, so only the list of harmed guests gives such advice.
 */
export function asPast<T extends Pick<HistoryEntry, 'message'>>(entry: T): T {
  const { message = '' } = entry;
  if (!STORED_ADVICE.test(message)) return entry;
  return { ...entry, message: message.replace(STORED_ADVICE, '').replace('The guest is ', 'The guest was ') };
}
