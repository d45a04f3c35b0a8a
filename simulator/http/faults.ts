/** A fault to inject into matching requests. */
export interface Fault {
  readonly matches: RequestMatch;
  /** How many requests the fault affects. Defaults to 1. */
  readonly times?: number;
  /** The probability that a matching request is affected. Defaults to 1. */
  readonly share?: number;
  readonly effect: FaultEffect;
}

export interface RequestMatch {
  readonly method?: string | undefined;
  /** Matched against the path below `/api2/json`. */
  readonly path: RegExp;
}

export type FaultEffect =
  /** Executes the request, then drops the connection. */
  | { readonly kind: 'loseAnswer' }
  /** Drops the connection without executing the request. */
  | { readonly kind: 'loseRequest' }
  /** Executes the request but never responds. */
  | { readonly kind: 'hang' }
  /** Delays the request, in simulated time. */
  | { readonly kind: 'slow'; readonly delayMs: number }
  /** Executes the request, then corrupts the response. */
  | { readonly kind: Malformation }
  /** Returns this response without executing the request. */
  | {
      readonly kind: 'answer';
      readonly status: number;
      readonly reason: string;
      readonly contentType?: string;
      /** The response body, if any. */
      readonly body: string | undefined;
    };

/**
 * The ways to corrupt a response:
 * - `html`: a proxy's login page.
 * - `truncated`: JSON that stops in the middle.
 * - `nullData`: `data` is null.
 * - `stringNumbers`: every number is a string.
 * - `endless`: a list that never ends.
 */
export type Malformation = 'html' | 'truncated' | 'nullData' | 'stringNumbers' | 'endless';

export interface Faults {
  add(fault: Fault): void;
  /**
   * Returns the effect of the first fault that matches the request, and decrements that fault's remaining
   * uses.
   */
  take(method: string, path: string): FaultEffect | undefined;
  /** Returns the effects of all faults that may hit the request, and uses up none. */
  peek(method: string, path: string): readonly FaultEffect[];
  clear(): void;
}

/** Creates an empty set of faults. `random` returns a number in [0, 1). */
export function createFaults(random: () => number): Faults {
  const faults: { readonly fault: Fault; left: number }[] = [];
  return {
    add: (fault) => faults.push({ fault, left: fault.times ?? 1 }),
    take(method, path) {
      const index = faults.findIndex(
        ({ fault: { matches, share } }) =>
          isMatch(matches, method, path) && (share === undefined || random() < share),
      );
      const found = faults[index];
      if (!found) return undefined;
      found.left -= 1;
      if (found.left === 0) faults.splice(index, 1);
      return found.fault.effect;
    },
    peek: (method, path) =>
      faults.filter(({ fault }) => isMatch(fault.matches, method, path)).map(({ fault }) => fault.effect),
    clear: () => {
      faults.length = 0;
    },
  };
}

function isMatch(matches: RequestMatch, method: string, path: string): boolean {
  return (matches.method === undefined || matches.method === method) && path.search(matches.path) >= 0;
}
