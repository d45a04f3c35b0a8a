import type { Clock } from './clock.ts';
import { getOrCreate } from './collections.ts';

/** The signal for work that nothing cancels. */
export const NEVER_ABORTED = new AbortController().signal;

/**
 * The listeners of each signal. They share one event listener, because `addEventListener` takes time in
 * proportion to the listeners that a signal has, and thousands of reads may wait on one signal.
 */
const listenersBySignal = new WeakMap<AbortSignal, Set<() => void>>();

function callListeners(this: AbortSignal): void {
  for (const listener of listenersBySignal.get(this) ?? []) listener();
  listenersBySignal.delete(this);
}

/**
 * Calls `listener` once when the signal is aborted, or immediately if it already is. The returned function
 * removes the listener.
 */
export function whenAborted(signal: AbortSignal, listener: () => void): () => void {
  if (signal.aborted) {
    listener();
    return () => undefined;
  }
  const listeners = getOrCreate(listenersBySignal, signal, () => new Set());
  if (listeners.size === 0) signal.addEventListener('abort', callListeners, { once: true });
  listeners.add(listener);
  return () => {
    listeners.delete(listener);
    if (listeners.size === 0) signal.removeEventListener('abort', callListeners);
  };
}

/**
 * Waits for `promise`. If the signal is aborted first, rejects with the signal's reason. The operation behind
 * `promise` is not cancelled.
 */
export async function orAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  const aborted = Promise.withResolvers<never>();
  const removeListener = whenAborted(signal, () => aborted.reject(signal.reason));
  try {
    return await Promise.race([promise, aborted.promise]);
  } finally {
    removeListener();
  }
}

/**
 * The reason for an abort that only cleans up, such as cancelling a timer. Without a reason, each abort
 * captures a stack trace.
 */
export const WORK_ENDED = new Error('The work has ended.');

export interface Timeout {
  readonly clock: Pick<Clock, 'deadline'>;
  readonly milliseconds: number;
  /** The abort reason on a timeout. */
  readonly reason?: Error;
}

/**
 * Runs `work` with a timeout. `work` receives a derived signal and must honour it. The derived signal is
 * aborted when the timeout expires or the caller's `signal` is aborted, but never after `work` has settled.
 */
export async function withTimeout<T>(
  { clock, milliseconds, reason }: Timeout,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const limited = new AbortController();
  const ended = new AbortController();
  // Avoid AbortSignal.any: `signal` may live as long as the process, and Node 22 leaks a little memory for
  // each signal derived from it.
  const removeListener = whenAborted(signal, () => limited.abort(signal.reason));
  clock.deadline(milliseconds, ended.signal).then(
    () => limited.abort(reason ?? new Error(`no data received for ${milliseconds / 1_000} s`)),
    () => undefined,
  );
  try {
    return await work(limited.signal);
  } finally {
    ended.abort(WORK_ENDED);
    removeListener();
  }
}

/** Waits for the promise. Returns false if it rejects after the signal was aborted. */
export async function resolvesBeforeAbort(promise: Promise<unknown>, signal: AbortSignal): Promise<boolean> {
  try {
    await promise;
    return true;
  } catch (error) {
    if (signal.aborted) return false;
    throw error;
  }
}
