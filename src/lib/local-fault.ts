import { isOperatorError, type OperatorError } from './errors.ts';

/** Whether an error concerns only one node or guest. Any other error concerns the whole cluster. */
export function isLocalFault(error: unknown): error is OperatorError {
  return isOperatorError(
    error,
    'NodeUnreachable',
    'ServerError',
    'UnexpectedAnswer',
    'InvalidRequest',
    'NotImplemented',
  );
}

/** Returns a node's response, or undefined after an error that affects only one node or guest. */
export async function ifNodeAnswers<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (!isLocalFault(error)) throw error;
    return undefined;
  }
}

/**
 * Whether an error rules out only one guest as a migration candidate: a local error, or missing privileges.
 */
export function makesNoCandidate(error: unknown): error is OperatorError {
  return isLocalFault(error) || isOperatorError(error, 'Forbidden');
}
