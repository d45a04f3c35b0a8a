import { type ErrorCode, isOperatorError, messageOf } from '../lib/errors.ts';
import { asSentence } from '../lib/text/sentence.ts';
import type { Reason } from './reasons.ts';
import { describeWait, untilEvent, type WayOut } from './wait.ts';

/** How a controller reports a failed reconcile. */
export interface ErrorOutcome {
  /** The reason to set in the conditions. */
  readonly reason: Reason;
  /** Whether a user must fix the error. If so, `Stalled` becomes True and the retry is delayed longer. */
  readonly stalled: boolean;
  /** Whether a Warning Event is recorded when the failure first occurs. */
  readonly event: boolean;
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly message: string;
  /** Set for a programming error, which may never clear. */
  readonly isBug?: true;
}

/**
 * The log levels of errors that get no Event, because they concern the operator or the API server rather than
 * the object.
 */
const LOG_ONLY_ERRORS: Readonly<Partial<Record<ErrorCode, ErrorOutcome['level']>>> = {
  MemoryShort: 'warn',
  Conflict: 'debug',
  ObjectGone: 'debug',
  ApiServerUnavailable: 'warn',
  ApiServerRefused: 'error',
  LeadershipLost: 'debug',
};

const REASONS = {
  Unreachable: 'Unreachable',
  CertificateUntrusted: 'CertificateUntrusted',
  Unauthorized: 'Unauthorized',
  Forbidden: 'Forbidden',
  InvalidRequest: 'DataIncomplete',
  ServerError: 'DataIncomplete',
  NotImplemented: 'DataIncomplete',
  NodeUnreachable: 'DataIncomplete',
  UnexpectedAnswer: 'DataIncomplete',
  DeadlineExceeded: 'Unreachable',
  MemoryShort: 'ProgressingWithRetry',
  NotQuorate: 'NotQuorate',
  DataIncomplete: 'DataIncomplete',
  GuestHarmed: 'GuestHarmed',
  PlanningFailed: 'ProgressingWithRetry',
  CredentialsNotFound: 'CredentialsNotFound',
  CredentialsInvalid: 'CredentialsInvalid',
  ClusterNotFound: 'ClusterNotFound',
  ClusterNotReady: 'ClusterNotReady',
  ClusterChanged: 'ClusterChanged',
  InvalidSpec: 'InvalidSpec',
  Conflict: 'ProgressingWithRetry',
  ObjectGone: 'ProgressingWithRetry',
  ApiServerUnavailable: 'ProgressingWithRetry',
  ApiServerRefused: 'ProgressingWithRetry',
  LeadershipUncertain: 'LeadershipUncertain',
  LeadershipLost: 'LeadershipUncertain',
  Usage: 'InvalidSpec',
  InvalidInput: 'InvalidSpec',
} as const satisfies Readonly<Record<ErrorCode, Reason>>;

const TRIED_AGAIN: WayOut = { until: untilEvent('The work resumes by itself once this clears.') };

/** The way out of each failed reconcile. With `InError`, every such error's own message names the remedy. */
const WAYS_OUT: Readonly<Record<(typeof REASONS)[ErrorCode], WayOut | 'InError'>> = {
  Unreachable: TRIED_AGAIN,
  DataIncomplete: TRIED_AGAIN,
  ProgressingWithRetry: TRIED_AGAIN,
  LeadershipUncertain: TRIED_AGAIN,
  ClusterNotReady: { until: untilEvent('The work goes on once the PveCluster is ready.') },
  InvalidSpec: { advice: 'Correct the spec.', stalled: true },
  NotQuorate: 'InError',
  CertificateUntrusted: 'InError',
  Unauthorized: 'InError',
  Forbidden: 'InError',
  GuestHarmed: 'InError',
  CredentialsNotFound: 'InError',
  CredentialsInvalid: 'InError',
  ClusterNotFound: 'InError',
  ClusterChanged: 'InError',
};

/** Returns the outcome with the message that a policy or a maintenance shows while the error lasts. */
export function withWayOut(outcome: ReturnType<typeof outcomeOfError>): ErrorOutcome {
  const wayOut = WAYS_OUT[outcome.reason];
  if (wayOut === 'InError' || outcome.isBug) return outcome;
  return { ...outcome, message: describeWait({ cause: asSentence(outcome.message), ...wayOut }) };
}

export function outcomeOfError(error: unknown): ErrorOutcome & { readonly reason: keyof typeof WAYS_OUT } {
  if (!isOperatorError(error)) {
    const message = `The operator has hit a bug. Please report it, with the stack trace from the operator's log. The error is: ${messageOf(error)}`;
    return {
      reason: 'ProgressingWithRetry',
      stalled: false,
      event: false,
      level: 'error',
      message,
      isBug: true,
    };
  }
  const { code, action, message } = error;
  return {
    reason: REASONS[code],
    stalled: action === 'Stall' || action === 'User',
    event: LOG_ONLY_ERRORS[code] === undefined,
    level: LOG_ONLY_ERRORS[code] ?? (action === 'Wait' ? 'info' : 'warn'),
    message,
  };
}
