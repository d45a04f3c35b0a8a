/**
 * All error codes, each with the action that it requires:
 * - `Retry`: the operator retries with exponential backoff.
 * - `Wait`: something else must happen first, so the operator checks again at a fixed interval.
 * - `Stall`: a user must fix the cluster, Secret or policy. The operator checks again at a long interval, and
 *   immediately when one of them changes.
 * - `User`: the command's user must correct the input. The command exits with code 2.
 *
 * `error-outcomes.ts` maps each code to a controller's requeue, condition, event and log level.
 */
export const ERROR_CATALOGUE = {
  // The Proxmox API
  Unreachable: 'Retry',
  CertificateUntrusted: 'Stall',
  Unauthorized: 'Stall',
  Forbidden: 'Stall',
  InvalidRequest: 'Retry',
  ServerError: 'Retry',
  NotImplemented: 'Retry',
  NodeUnreachable: 'Retry',
  UnexpectedAnswer: 'Retry',
  MemoryShort: 'Retry',
  DeadlineExceeded: 'Retry',
  // The state of a cluster
  NotQuorate: 'Wait',
  DataIncomplete: 'Wait',
  GuestHarmed: 'Stall',
  // Planning
  PlanningFailed: 'Retry',
  // Kubernetes objects
  CredentialsNotFound: 'Stall',
  CredentialsInvalid: 'Stall',
  ClusterNotFound: 'Stall',
  ClusterNotReady: 'Wait',
  ClusterChanged: 'Stall',
  InvalidSpec: 'Stall',
  Conflict: 'Retry',
  ObjectGone: 'Wait',
  ApiServerUnavailable: 'Retry',
  ApiServerRefused: 'Retry',
  // Leader election
  LeadershipUncertain: 'Wait',
  LeadershipLost: 'Retry',
  // The command line
  Usage: 'User',
  InvalidInput: 'User',
} as const;

export type ErrorCode = keyof typeof ERROR_CATALOGUE;

/**
 * An error with a code from the catalogue. Its message states the problem and the fix, and has no secrets.
 */
export class OperatorError extends Error {
  override readonly name = 'OperatorError';
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }

  get action() {
    return ERROR_CATALOGUE[this.code];
  }
}

/** Returns the error for an invalid command line. */
export function usageError(message: string, cause?: unknown): OperatorError {
  return new OperatorError('Usage', message, cause === undefined ? undefined : { cause });
}

/** Returns the error for input that a command cannot use. */
export function invalidInput(message: string, cause?: unknown): OperatorError {
  return new OperatorError('InvalidInput', message, cause === undefined ? undefined : { cause });
}

/** Awaits `result`, and converts a rejection to `InvalidInput` with the message from `describe`. */
export async function orInvalidInput<T>(result: Promise<T>, describe: (why: string) => string): Promise<T> {
  try {
    return await result;
  } catch (error) {
    throw invalidInput(describe(messageOf(error)), error);
  }
}

export function isOperatorError(error: unknown, ...codes: readonly ErrorCode[]): error is OperatorError {
  return error instanceof OperatorError && (codes.length === 0 || codes.includes(error.code));
}

/** Whether the error may pass without anybody's help. */
export function isTransient(error: unknown): boolean {
  return isOperatorError(error) && (error.action === 'Retry' || error.action === 'Wait');
}

/** The message of an error, or of whatever else was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
