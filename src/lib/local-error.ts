import { isOperatorError, type OperatorError } from './errors.ts';

/** Whether an error concerns only one node or guest. Any other error concerns the whole cluster. */
export function isLocalError(error: unknown): error is OperatorError {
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
export async function ifNodeResponds<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (!isLocalError(error)) throw error;
    return undefined;
  }
}

/**
 * Whether an error rules out only one guest as a migration candidate: a local error, or missing privileges.
 */
export function isLocalOrForbidden(error: unknown): error is OperatorError {
  return isLocalError(error) || isOperatorError(error, 'Forbidden');
}
