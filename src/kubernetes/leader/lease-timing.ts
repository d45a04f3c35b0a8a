import { formatDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/errors.ts';

/** The timing of leader election. The three fields have the same meaning as in client-go. */
export interface LeaseTiming {
  readonly leaseDurationMs: number;
  readonly renewDeadlineMs: number;
  readonly retryPeriodMs: number;
}

/** The same defaults as in controller-runtime. */
export const DEFAULT_LEASE_TIMING: LeaseTiming = {
  leaseDurationMs: 15_000,
  renewDeadlineMs: 10_000,
  retryPeriodMs: 2_000,
};

/** Candidates wait up to this many extra retry periods, so that they do not all poll at the same time. */
export const RETRY_JITTER = 1.2;

/**
 * Validates the timing. A leader that cannot renew the lease must step down before the lease expires. The
 * renew deadline must also leave time for more than one renewal attempt.
 *
 * @throws OperatorError Usage
 */
export function checkLeaseTiming({ leaseDurationMs, renewDeadlineMs, retryPeriodMs }: LeaseTiming): void {
  if (retryPeriodMs <= 0) throw usageError('The retry period must be more than 0s.');
  if (leaseDurationMs < 1_000) throw usageError('The lease duration must be at least 1s.');
  if (leaseDurationMs <= renewDeadlineMs) {
    throw usageError(
      `The lease duration (${formatDuration(leaseDurationMs)}) must be longer than the renew deadline (${formatDuration(renewDeadlineMs)}).`,
    );
  }
  if (renewDeadlineMs <= retryPeriodMs * RETRY_JITTER) {
    throw usageError(
      `The renew deadline (${formatDuration(renewDeadlineMs)}) must be more than ${RETRY_JITTER} times the retry period (${formatDuration(retryPeriodMs)}).`,
    );
  }
}
