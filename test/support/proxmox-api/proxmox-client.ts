import { type Clock, systemClock } from '../../../src/lib/clock.ts';
import { OperatorError } from '../../../src/lib/errors.ts';
import { type Logger, silentLogger } from '../../../src/lib/logger.ts';
import {
  createProxmoxClient,
  type ProxmoxClient,
  type ProxmoxClientOptions,
} from '../../../src/proxmox/client/client.ts';

export const TOKEN = { id: 'balancer@pve!operator', secret: '6e4b7a52-0000-4c1d-9f3e-0123456789ab' };

export const LOGIN = { username: 'balancer@pve', password: 'open = "sesame" & 100%' };

/** The default timeout of test clients. It is so long that only a request without any response hits it. */
export const REQUEST_TIMEOUT_MS = 30_000;

export interface InstantClock extends Clock {
  /** The requested sleep durations. */
  readonly slept: readonly number[];
  advance(milliseconds: number): void;
}

/** A clock that skips every sleep. */
export function instantClock(): InstantClock {
  const slept: number[] = [];
  let ahead = 0;
  return {
    now: () => systemClock.now() + ahead,
    monotonic: () => systemClock.monotonic() + ahead,
    deadline: systemClock.deadline,
    slept,
    advance(milliseconds) {
      ahead += milliseconds;
    },
    async sleep(milliseconds) {
      slept.push(milliseconds);
    },
  };
}

export function testClient(
  endpoints: readonly string[],
  options: Partial<ProxmoxClientOptions> & { readonly logger?: Logger } = {},
): ProxmoxClient {
  return createProxmoxClient({
    endpoints,
    credentials: { kind: 'Token', ...TOKEN },
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    clock: instantClock(),
    logger: silentLogger,
    ...options,
  });
}

/** The `OperatorError` a promise rejects with. */
export async function operatorError(promise: Promise<unknown>): Promise<OperatorError> {
  try {
    await promise;
  } catch (error) {
    if (error instanceof OperatorError) return error;
    throw error;
  }
  throw new Error('nothing was thrown');
}
