import { exponentialBackoff } from '../../lib/backoff.ts';
import type { Clock } from '../../lib/clock.ts';
import type { OperatorError } from '../../lib/errors.ts';

interface Fault {
  readonly error: OperatorError;
  readonly mark: number;
  attempts: number;
  /** When to try the endpoint again, on the monotonic clock. */
  retryAt: number;
}

const FIRST_PAUSE_MS = 30_000;
const LONGEST_PAUSE_MS = 300_000;

/** Remembers which endpoints work, and prefers the first of them in the list. */
export function createEndpointChoice(endpoints: readonly string[], clock: Pick<Clock, 'monotonic'>) {
  const faults = new Map<string, Fault>();
  const heard = new Set<string>();
  let lastHeard: string | undefined;
  let mark = 0;

  function working(): readonly string[] {
    return endpoints.filter((endpoint) => !faults.has(endpoint));
  }

  function known(): string | undefined {
    return working().find((endpoint) => heard.has(endpoint));
  }

  function postpone(fault: Fault): void {
    fault.retryAt = clock.monotonic() + exponentialBackoff(fault.attempts, FIRST_PAUSE_MS, LONGEST_PAUSE_MS);
    fault.attempts += 1;
  }

  /**
   * Whether to try an endpoint. A failed endpoint gets one call when its backoff expires, and the next
   * backoff starts immediately.
   */
  function isWorthAsking(endpoint: string): boolean {
    const fault = faults.get(endpoint);
    if (!fault) return true;
    if (fault.retryAt > clock.monotonic()) return false;
    postpone(fault);
    return true;
  }

  function beginningWith(first: string | undefined): readonly string[] {
    return [...new Set([...(first === undefined ? [] : [first]), ...working(), ...endpoints])];
  }

  return {
    /**
     * Returns the endpoints in the order to try. A preferred endpoint that failed comes first again for one
     * call when its backoff expires.
     */
    forRead(): readonly string[] {
      const [best] = working();
      // None works, so try them all.
      if (best === undefined) return endpoints;
      return beginningWith(endpoints.slice(0, endpoints.indexOf(best)).find(isWorthAsking));
    },
    isWorthAsking,
    /** The order for a call that must be sent only once. It starts with an endpoint that is known to work. */
    forWrite: () => beginningWith(known()),
    /** Records a response. Returns whether the endpoint has recovered from a failure. */
    answered(endpoint: string): boolean {
      heard.add(endpoint);
      lastHeard = endpoint;
      return faults.delete(endpoint);
    },
    /** Records a failure. Returns whether it is the first since the endpoint last worked. */
    failed(endpoint: string, error: OperatorError): boolean {
      mark += 1;
      const before = faults.get(endpoint);
      const fault: Fault = { attempts: 0, retryAt: 0, ...before, error, mark };
      if (!before) postpone(fault);
      faults.set(endpoint, fault);
      return before === undefined;
    },
    /** Returns the sequence number of the latest failure, for `failedSince`. */
    mark: () => mark,
    /** Returns the endpoint's error if it failed after sequence number `since` and has not recovered. */
    failedSince(endpoint: string, since: number): OperatorError | undefined {
      const fault = faults.get(endpoint);
      return fault && fault.mark > since ? fault.error : undefined;
    },
    /** The endpoint in use. Undefined until one has responded. */
    get active(): string | undefined {
      return known() ?? lastHeard;
    },
  };
}
