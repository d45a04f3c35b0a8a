import type { Reading } from '../../balancing/outage/outage.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { isLocalError } from '../../lib/local-error.ts';
import { asPhrase } from '../../lib/text/sentence.ts';

/** Turns a failed read into `Unreadable`. Rethrows errors that affect the whole connection. */
export async function toReading<T>(read: Promise<T>): Promise<Reading<T>> {
  try {
    return { kind: 'Read', value: await read };
  } catch (error) {
    if (!isLocalError(error) && !isOperatorError(error, 'Forbidden')) throw error;
    return { kind: 'Unreadable', detail: asPhrase(error.message) };
  }
}
