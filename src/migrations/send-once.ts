import { withTimeout } from '../lib/abort.ts';
import { OperatorError } from '../lib/errors.ts';
import type { SentWriteResult, WriteResult } from '../proxmox/client/client.ts';
import type { MigrationContext } from './migration-context.ts';

export interface SendOnceRequest<T extends object> {
  /** How long to wait for the response. After a timeout, the result must be read from the cluster's state. */
  readonly timeoutMs: number;
  /** Records in the status that the request is about to be sent, so that the next leader knows about it. */
  storeIntent(): Promise<void>;
  /** A final check after the intent is stored. Returning false cancels the request. */
  preflight?(): Promise<boolean>;
  /** Sends the request if `maySend` returns true immediately beforehand. Never throws. */
  send(signal: AbortSignal, maySend: () => boolean): Promise<WriteResult<T>>;
  /** Called if the intent was stored but the request was certainly not sent. */
  onNotSent?(): Promise<void> | void;
}

/**
 * Sends a request that must never be repeated, such as a migration or a reboot. Confirms leadership, stores
 * the intent and then sends the request. If the operator is shutting down, it still waits for the response.
 * If leadership cannot be confirmed, sends nothing and throws `LeadershipUncertain`.
 */
export async function sendOnce<T extends object>(
  { leadership, clock, graceSignal }: Pick<MigrationContext, 'leadership' | 'clock' | 'graceSignal'>,
  { timeoutMs, storeIntent, preflight, send, onNotSent }: SendOnceRequest<T>,
): Promise<SentWriteResult<T> | { readonly kind: 'Dropped' }> {
  if (!leadership.isCertain()) throw leadershipUncertain();
  await storeIntent();
  let isSent = false;
  try {
    if (preflight && !(await preflight())) return { kind: 'Dropped' };
    const limit = { clock, milliseconds: timeoutMs, reason: new Error('no response in time') };
    const response = await withTimeout(limit, graceSignal, (signal) => send(signal, leadership.isCertain));
    if (response.kind === 'NotSent') throw leadershipUncertain();
    isSent = true;
    return response;
  } finally {
    if (!isSent) await onNotSent?.();
  }
}

function leadershipUncertain(): OperatorError {
  return new OperatorError(
    'LeadershipUncertain',
    'The operator could not renew its Lease in time, so it starts no migration until it has confirmed its leadership: check the API server, and how much CPU the operator gets',
  );
}
