import { present } from '../lib/text/listing.ts';
import { shortenBefore } from '../lib/text/shortened-text.ts';
import { formatTime } from '../lib/timestamp.ts';
import { MAINTENANCE_LIMITS, POLICY_LIMITS } from './generated/status-limits.ts';
import type { Reason } from './reasons.ts';

/**
 * Why a policy or a maintenance has work and does not do it, and how that ends. Conditions, Events and commands
 * print it with `describeWait` (docs/development/decisions/advice.md#waits).
 */
export type Wait = { readonly reason: Reason } & Explanation;

/**
 * The parts of a wait's message. Each is one or more sentences, or a clause with its punctuation that the next part
 * continues.
 */
export type Explanation = WayOut & {
  /** What keeps the work from going on. */
  readonly cause: string;
  /** Further facts, which follow the way out. */
  readonly details?: string | undefined;
  /** Set if the cause is the role NoAccess, which no further privilege overrides. */
  readonly isDenied?: true;
};

/** A wait ends by itself, or says what a person can do, or both. Only a wait with advice may stall. */
export type WayOut =
  | { readonly until: Until; readonly advice?: string | undefined; readonly stalled?: false }
  | {
      readonly until?: Until | undefined;
      readonly advice: string;
      /** Whether a person must act. It sets the condition `Stalled`. */
      readonly stalled?: boolean;
    };

/** The time or the event that ends a wait without anybody's help. */
export interface Until {
  readonly text: string;
  /** In epoch milliseconds. Absent if an event ends the wait. */
  readonly time?: number;
}

/** @param describe Gets the formatted time, and returns the text that names it. */
export function untilTime(time: number, describe: (formatted: string) => string): Until {
  return { time, text: describe(formatTime(time)) };
}

export function untilEvent(text: string): Until {
  return { text };
}

/** Returns the message of a wait. The cause comes first, and is truncated if the way out would not fit into a condition. */
export function describeWait({ cause, until, advice, details }: Explanation): string {
  const wayOut = present([until?.text, advice]).join(' ');
  return present([shortenBefore(cause, wayOut, POLICY_LIMITS['conditions[].message']), details]).join(' ');
}

/** Returns the message without the wait's end, for work that has not begun or has failed. */
export function describeObstacle({ cause, advice, details }: Explanation): string {
  return present([cause, advice, details]).join(' ');
}

/** Like `describeObstacle`, for a failed node: the advice has to fit into its entry, or beside its failure in a condition. */
export function quoteObstacle({ cause, advice, details }: Explanation): string {
  return present([shortenBefore(cause, advice, MAINTENANCE_LIMITS['nodes[].message']), details]).join(' ');
}

/** Returns the first wait, with the other ones as its details. */
export function withOthers<T extends Explanation>(first: T, others: readonly Explanation[]): T {
  if (others.length === 0) return first;
  return { ...first, details: present([first.details, ...others.map(describeObstacle)]).join(' ') };
}
