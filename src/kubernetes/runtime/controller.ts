import { randomUUID } from 'node:crypto';
import { type Timeout, whenAborted, withTimeout } from '../../lib/abort.ts';
import type { Clock } from '../../lib/clock.ts';
import { isOperatorError, messageOf, OperatorError } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import { parseKey } from '../client/kubernetes-object.ts';
import type { WorkQueue } from './work-queue.ts';

export type ReconcileResult =
  | { readonly kind: 'Done' }
  /** Reconcile again after a delay. This is not a failure unless `failure` is set. */
  | {
      readonly kind: 'RequeueAfter';
      readonly milliseconds: number;
      /** Set if the reconcile failed. The reconciler has already reported why. */
      readonly failure?: 'Failed' | 'Stalled';
    }
  /** Retry with exponential backoff. An error given here is logged as if it had been thrown. */
  | {
      readonly kind: 'Retry';
      readonly error?: unknown;
      /** The maximum delay before the retry. */
      readonly withinMs?: number;
      /** The failure to report if there is no `error`. Defaults to `Failed`. */
      readonly failure?: 'Failed' | 'Stalled';
    };

export interface ReconcileContext {
  /** Aborted when the reconcile times out (with `DeadlineExceeded`) or the operator shuts down. */
  readonly signal: AbortSignal;
  /** Aborted only on shutdown, so a reconcile that timed out can still write its status. */
  readonly stopSignal: AbortSignal;
  /** Adds controller, object and reconcileID to each line. */
  readonly logger: Logger;
}

export interface ControllerObserver {
  reconcileStarted(reconcile: { readonly controller: string; readonly key: string }): void;
  reconcileEnded(reconcile: EndedReconcile): void;
}

export interface EndedReconcile {
  readonly controller: string;
  readonly key: string;
  readonly result: ReconcileResult['kind'];
  readonly failure: ReconcileFailure | undefined;
  readonly milliseconds: number;
  /** Whether the reconcile exceeded its deadline. */
  readonly timedOut: boolean;
}

export interface Deadline {
  readonly milliseconds: number;
  /** The error message on a timeout: what was aborted, and what to do. */
  readonly message: string;
}

/**
 * Why a reconcile failed:
 * - `Failed`: a network or server error, or a bug.
 * - `Stalled`: a user must act.
 * - `Conflict`: another client changed or deleted the object first.
 * - `CutShort`: the operator is shutting down.
 */
export type ReconcileFailure = 'Failed' | 'Stalled' | 'Conflict' | 'CutShort';

export interface ControllerOptions {
  readonly name: string;
  readonly queue: WorkQueue;
  readonly workers: number;
  /** The deadline of one reconcile, so that no key blocks a worker forever. */
  readonly deadline: Deadline;
  /** Reconciles one object. It is level-triggered, so it receives only the key and never the event. */
  readonly reconcile: (key: string, context: ReconcileContext) => Promise<ReconcileResult>;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly observer?: ControllerObserver;
}

/**
 * Runs reconciles until `signal` is aborted. Then shuts the queue down and waits for the running reconciles,
 * which are aborted by the same signal. Never rejects.
 */
export async function runController(options: ControllerOptions): Promise<void> {
  const { queue, signal } = options;
  const removeListener = whenAborted(signal, () => queue.shutDown());
  await Promise.all(Array.from({ length: options.workers }, () => work(options)));
  removeListener();
}

async function work(options: ControllerOptions): Promise<void> {
  const { queue, signal, deadline, clock } = options;
  // A worker's reconciles share this error, because capturing a stack trace for each is slow.
  const reason = new OperatorError('DeadlineExceeded', deadline.message);
  const timeout = { clock, milliseconds: deadline.milliseconds, reason };
  for (let key = await queue.next(signal); key !== undefined; key = await queue.next(signal)) {
    try {
      requeue(queue, key, await reconcileOnce(options, key, timeout));
    } catch (error) {
      // This error comes from the observer or the logger, because `reconcileOnce` catches the reconciler's
      // errors. Log the error and requeue the key, so that the worker keeps running.
      options.logger.error(
        { controller: options.name, key, err: error },
        'Controller failed outside the reconciler',
      );
      queue.addRateLimited(key);
    } finally {
      queue.done(key);
    }
  }
}

async function reconcileOnce(
  options: ControllerOptions,
  key: string,
  timeout: Timeout,
): Promise<ReconcileResult> {
  const { name, queue, clock, signal: stopSignal, observer } = options;
  const logger = options.logger.child({ controller: name, object: parseKey(key), reconcileID: randomUUID() });
  const startedAt = clock.monotonic();
  observer?.reconcileStarted({ controller: name, key });
  const { result, timedOut } = await withTimeout(timeout, stopSignal, async (signal) => {
    const context = { logger, signal, stopSignal };
    const result = await options
      .reconcile(key, context)
      .catch((error: unknown): ReconcileResult => ({ kind: 'Retry', error }));
    return { result, timedOut: signal.reason === timeout.reason };
  });
  const failure = failureOf(result, logger, queue.retries(key), stopSignal);
  const milliseconds = clock.monotonic() - startedAt;
  if (timedOut) logger.warn({ milliseconds: Math.round(milliseconds) }, 'Reconcile timed out');
  observer?.reconcileEnded({ controller: name, key, result: result.kind, failure, milliseconds, timedOut });
  return result;
}

/** Classifies a reconcile's failure, and logs it unless the reconciler has already reported it. */
function failureOf(
  result: ReconcileResult,
  logger: Logger,
  retries: number,
  stopSignal: AbortSignal,
): ReconcileFailure | undefined {
  if (result.kind === 'Done') return undefined;
  if (result.kind === 'RequeueAfter') return result.failure;
  const { error, failure = 'Failed' } = result;
  if (error === undefined) return stopSignal.aborted ? 'CutShort' : failure;
  if (stopSignal.aborted) {
    logger.debug({ error: messageOf(error) }, 'Reconcile was interrupted by shutdown');
    return 'CutShort';
  }
  if (isOperatorError(error, 'Conflict', 'ObjectGone')) {
    // Normal: another client changed or deleted the object first, and the watch will report that soon.
    logger.debug({ error: messageOf(error) }, 'Object changed meanwhile, reconciling again');
    return 'Conflict';
  }
  if (isOperatorError(error)) {
    logger.warn({ code: error.code, error: error.message, retries }, 'Reconcile failed, trying again');
    return 'Failed';
  }
  // Any other error is a bug, so log its stack.
  logger.error({ err: error, retries }, 'Reconcile failed unexpectedly, trying again');
  return 'Failed';
}

function requeue(queue: WorkQueue, key: string, result: ReconcileResult): void {
  if (result.kind === 'Retry') {
    queue.addRateLimited(key);
    // Cap the backoff at `withinMs`: if a key is scheduled twice, the queue keeps the earlier time.
    if (result.withinMs !== undefined) queue.addAfter(key, result.withinMs);
    return;
  }
  queue.forget(key);
  if (result.kind === 'RequeueAfter') queue.addAfter(key, result.milliseconds);
}
