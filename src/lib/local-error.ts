import { isOperatorError, type OperatorError } from './errors.ts';

/** Whether a Proxmox API error is local, meaning that it affects one node or guest and not the cluster. */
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
 * Whether an error is local (see `isLocalError`) or reports a missing privilege. Such an error excludes only
 * the affected guest from migration.
 */
export function isLocalOrForbidden(error: unknown): error is OperatorError {
  return isLocalError(error) || isOperatorError(error, 'Forbidden');
}
