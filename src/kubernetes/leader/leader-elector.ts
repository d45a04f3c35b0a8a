import { withTimeout } from '../../lib/abort.ts';
import { messageOf, OperatorError } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import { objectKey } from '../client/kubernetes-object.ts';
import { type Attempt, createLeaseRecord, type LeaseOptions, type Moment } from './lease.ts';
import { checkLeaseTiming, RETRY_JITTER } from './lease-timing.ts';

export interface LeaderObserver {
  leadershipChanged(isLeader: boolean): void;
}

/** The options of a leader elector. `identity` must be unique to this process. */
export interface LeaderElectorOptions extends LeaseOptions {
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly logger: Logger;
  readonly observer?: LeaderObserver;
}

const RELEASE_TIMEOUT_MS = 3_000;

/**
 * Elects one leader among several processes with a Lease, like client-go. It provides no fencing: a paused
 * process may briefly continue after another has taken over. Check `isCertain` right before each action that
 * must not happen twice.
 */
export type LeaderElector = ReturnType<typeof createLeaderElector>;

/** Creates an elector. Throws a `Usage` error if the lease timing is inconsistent. */
export function createLeaderElector(options: LeaderElectorOptions) {
  const { identity, timing, clock, random, observer } = options;
  const { renewDeadlineMs, retryPeriodMs } = timing;
  checkLeaseTiming(timing);
  const key = objectKey({ metadata: options.lease });
  const logger = options.logger.child({ lease: key });
  const record = createLeaseRecord(options);
  const lost = new AbortController();
  const stopping = new AbortController();
  let tried = false;
  // When the lease was last renewed. Undefined while this process is not the leader.
  let renewedAt: Moment | undefined;
  let renewing: Promise<void> | undefined;

  function setRenewedAt(since: Moment | undefined): void {
    const hasChanged = (since === undefined) !== (renewedAt === undefined);
    renewedAt = since;
    if (hasChanged) observer?.leadershipChanged(since !== undefined);
  }

  /** Makes one attempt to acquire or renew the lease. Returns undefined on an error or a conflict. */
  async function tryOnce(renewOnly: boolean, signal: AbortSignal): Promise<Attempt | undefined> {
    try {
      return await record.attempt(renewOnly, signal);
    } catch (error) {
      signal.throwIfAborted();
      const message = renewOnly ? 'Could not renew the lease' : 'Could not acquire the lease';
      logger.warn({ error: messageOf(error) }, message);
      return undefined;
    }
  }

  /** Retries until the lease is renewed or lost. Returns the reason if it was lost. */
  async function renew(signal: AbortSignal): Promise<string | undefined> {
    for (;;) {
      const attempt = await tryOnce(true, signal);
      if (attempt?.kind === 'HeldByOther') return `it is held by ${attempt.holder ?? 'nobody'}`;
      if (attempt) {
        setRenewedAt(attempt.writtenAt);
        return undefined;
      }
      await clock.sleep(retryPeriodMs, signal);
    }
  }

  async function keepRenewing(): Promise<void> {
    const reason = new Error(`it could not be renewed within ${renewDeadlineMs / 1_000} s`);
    const timeout = { clock, milliseconds: renewDeadlineMs, reason };
    let lossReason: string | undefined;
    while (lossReason === undefined) {
      await clock.sleep(retryPeriodMs, stopping.signal);
      lossReason = await withTimeout(timeout, stopping.signal, renew).catch((error: unknown) => {
        if (error === reason) return reason.message;
        throw error;
      });
    }
    setRenewedAt(undefined);
    const message = `Lost the lease ${key}: ${lossReason}. Another operator may lead now, so this one must exit.`;
    lost.abort(new OperatorError('LeadershipLost', message));
  }

  return {
    /**
     * A signal that is aborted with `LeadershipLost` when the lease is lost. The process must then exit.
     * Calling `release` does not abort this signal.
     */
    lost: lost.signal,

    /**
     * Resolves when this process becomes the leader, and then keeps renewing the lease. Rejects with the
     * signal's reason. Must be called only once.
     */
    async acquire(signal: AbortSignal): Promise<void> {
      signal.throwIfAborted();
      tried = true;
      let holder: string | undefined;
      for (;;) {
        const attempt = await tryOnce(false, signal);
        if (attempt?.kind === 'Held') {
          setRenewedAt(attempt.writtenAt);
          break;
        }
        if (attempt && attempt.holder !== holder) {
          holder = attempt.holder;
          logger.info({ holder }, 'Waiting for the lease');
        }
        await clock.sleep(retryPeriodMs * (1 + RETRY_JITTER * random()), signal);
      }
      logger.info({ identity }, 'Acquired the lease');
      renewing = keepRenewing().catch(() => undefined);
    },

    /**
     * Whether the lease was renewed within the renew deadline, so that no other operator can have taken it
     * yet. The deadline is checked on both the monotonic clock and the wall clock. Neither is enough alone:
     * the monotonic clock stops while the machine is suspended, and the wall clock can be set back.
     */
    isCertain(): boolean {
      if (!renewedAt) return false;
      const elapsed = clock.monotonic() - renewedAt.monotonic;
      return elapsed < renewDeadlineMs && clock.now() - renewedAt.wall < renewDeadlineMs;
    },

    /** How long ago the lease was renewed; undefined while this process does not lead. */
    renewalAgeMs: () => (renewedAt ? clock.monotonic() - renewedAt.monotonic : undefined),

    /**
     * Stops renewing, and releases the lease if we hold it. The caller must first stop everything that the
     * lease protects and abort a pending `acquire`. Never rejects, because an unreleased lease expires
     * anyway.
     */
    async release(): Promise<void> {
      const wasLost = lost.signal.aborted;
      stopping.abort(new Error('the lease is being released'));
      await renewing;
      setRenewedAt(undefined);
      // Try to release the lease even if `acquire` was aborted, because its write may still have succeeded.
      if (!tried || wasLost) return;
      try {
        const timeout = { clock, milliseconds: RELEASE_TIMEOUT_MS };
        await withTimeout(timeout, new AbortController().signal, record.release);
        logger.info({}, 'Released the lease');
      } catch (error) {
        logger.warn({ error: messageOf(error) }, 'Could not release the lease');
      }
    },
  };
}
