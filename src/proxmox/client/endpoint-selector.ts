import { exponentialBackoff } from '../../lib/backoff.ts';
import type { Clock } from '../../lib/clock.ts';
import { unique } from '../../lib/collections.ts';
import type { OperatorError } from '../../lib/errors.ts';

interface EndpointFailure {
  readonly error: OperatorError;
  readonly sequence: number;
  attempts: number;
  /** When to try the endpoint again, on the monotonic clock. */
  retryAt: number;
}

const BACKOFF_BASE_MS = 30_000;
const MAX_BACKOFF_MS = 300_000;

/** Tracks which endpoints work, and prefers the working endpoint that comes first in `endpoints`. */
export function createEndpointSelector(endpoints: readonly string[], clock: Pick<Clock, 'monotonic'>) {
  const failures = new Map<string, EndpointFailure>();
  const responsive = new Set<string>();
  let lastResponsive: string | undefined;
  let sequence = 0;

  function working(): readonly string[] {
    return endpoints.filter((endpoint) => !failures.has(endpoint));
  }

  function firstResponsive(): string | undefined {
    return working().find((endpoint) => responsive.has(endpoint));
  }

  function postpone(failure: EndpointFailure): void {
    failure.retryAt =
      clock.monotonic() + exponentialBackoff(failure.attempts, BACKOFF_BASE_MS, MAX_BACKOFF_MS);
    failure.attempts += 1;
  }

  /**
   * Whether to try an endpoint. A failed endpoint gets one call when its backoff expires, and the next
   * backoff starts immediately.
   */
  function shouldTry(endpoint: string): boolean {
    const failure = failures.get(endpoint);
    if (!failure) return true;
    if (failure.retryAt > clock.monotonic()) return false;
    postpone(failure);
    return true;
  }

  function startingWith(first: string | undefined): readonly string[] {
    return unique([...(first === undefined ? [] : [first]), ...working(), ...endpoints]);
  }

  return {
    /**
     * Returns the endpoints in the order to try. When the backoff of a failed, higher-priority endpoint
     * expires, one call tries that endpoint first.
     */
    forRead(): readonly string[] {
      const [best] = working();
      // None works, so try them all.
      if (best === undefined) return endpoints;
      return startingWith(endpoints.slice(0, endpoints.indexOf(best)).find(shouldTry));
    },
    shouldTry,
    working,
    /**
     * Returns the endpoints in the order to try for a write. A write is sent only once, so an endpoint that
     * is known to work comes first.
     */
    forWrite: () => startingWith(firstResponsive()),
    /** Records a response. Returns whether the endpoint has recovered from a failure. */
    responded(endpoint: string): boolean {
      responsive.add(endpoint);
      lastResponsive = endpoint;
      return failures.delete(endpoint);
    },
    /** Records a failure. Returns whether it is the first since the endpoint last worked. */
    failed(endpoint: string, error: OperatorError): boolean {
      sequence += 1;
      const before = failures.get(endpoint);
      const failure: EndpointFailure = { attempts: 0, retryAt: 0, ...before, error, sequence };
      if (!before) postpone(failure);
      failures.set(endpoint, failure);
      return before === undefined;
    },
    /** Returns the sequence number of the latest failure, for `failedSince`. */
    mark: () => sequence,
    /** Returns the endpoint's error if it failed after sequence number `since` and has not recovered. */
    failedSince(endpoint: string, since: number): OperatorError | undefined {
      const failure = failures.get(endpoint);
      return failure && failure.sequence > since ? failure.error : undefined;
    },
    /** The endpoint in use. Undefined until one has responded. */
    get active(): string | undefined {
      return firstResponsive() ?? lastResponsive;
    },
  };
}
