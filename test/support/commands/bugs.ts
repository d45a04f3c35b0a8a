import { isOperatorError } from '../../../src/lib/errors.ts';

/**
 * The operator retries after a programming error, and a command exits with 1 as it does after many expected errors.
 * Either could let a test pass, so the worlds report such an error as a failure.
 */

/** An error with which a test ends a simulated process. It is neither an `OperatorError` nor a bug. */
export class ProcessEnded extends Error {}

export function isBug(error: unknown): boolean {
  return !isOperatorError(error) && !(error instanceof ProcessEnded);
}

/**
 * Returns a function that fails the running test with an uncaught exception, which no code under test can catch.
 * Only its first call counts, because a retry of the same bug would fail the next test.
 */
export function createBugAlarm(): (bug: unknown) => void {
  let hasRung = false;
  return (bug) => {
    if (hasRung) return;
    hasRung = true;
    process.nextTick(() => {
      throw bug;
    });
  };
}
