import { orAborted } from '../../lib/abort.ts';
import { makesNoCandidate } from '../../lib/local-fault.ts';
import { type AnswerAccount, ONE_ANSWER_BYTES, type OpenAccount } from '../answers/answer-memory.ts';
import type { ProxmoxReader, Query } from '../answers/reader.ts';
import { ProxmoxError } from '../client/proxmox-error.ts';

export type RememberedAnswer =
  | { readonly kind: 'Data'; readonly data: unknown }
  /** The node reports that the resource does not exist. */
  | { readonly kind: 'Missing' }
  /** The path is forbidden to this user, unsupported by this Proxmox version, or absent from the snapshot. */
  | { readonly kind: 'Unavailable' }
  /** The request failed, and may succeed later. */
  | { readonly kind: 'Failed' };

export type RememberedAnswers = ReturnType<typeof rememberAnswers>;

/** The maximum age of an error, and of a response that must be current. */
export const RECENT_MS = 300_000;
/** The maximum age of any cached response. */
export const OLD_MS = 3_600_000;

interface Remembered {
  readonly time: number;
  readonly account: AnswerAccount | undefined;
  readonly answer: Promise<RememberedAnswer>;
  lastsMs: number;
  isPending: boolean;
}

/** Caches responses that rarely change. Entries count against the memory budget until they are evicted. */
export function rememberAnswers(reader: ProxmoxReader, openAccount?: OpenAccount) {
  const answers = new Map<string, Remembered>();

  function forget(path: string, remembered: Remembered): void {
    remembered.account?.close();
    // A newer entry may have replaced this one.
    if (answers.get(path) === remembered) answers.delete(path);
  }

  // The clock of the cluster may be set back.
  const isUsable = ({ time, lastsMs }: Remembered, now: number, maxAgeMs: number) =>
    Math.abs(now - time) < Math.min(lastsMs, maxAgeMs);

  /**
   * Sends the request, and throws only cluster-wide errors. It takes no signal, because several callers may
   * be waiting for the same response.
   */
  async function read(path: string, query: Query, account?: AnswerAccount): Promise<RememberedAnswer> {
    try {
      return { kind: 'Data', data: (await reader.get(path, query, undefined, account)).data };
    } catch (error) {
      if (!makesNoCandidate(error)) throw error;
      if (error.code === 'Forbidden' || error.code === 'NotImplemented') return { kind: 'Unavailable' };
      const complaints = error instanceof ProxmoxError ? Object.values(error.fields) : [];
      return { kind: complaints.some((text) => text.includes('does not exist')) ? 'Missing' : 'Failed' };
    }
  }

  function ask(path: string, query: Query, now: number): Remembered {
    for (const [old, remembered] of answers) {
      if (!isUsable(remembered, now, OLD_MS)) forget(old, remembered);
    }
    const account = openAccount?.(ONE_ANSWER_BYTES);
    const answer = read(path, query, account);
    const remembered: Remembered = { time: now, account, answer, lastsMs: RECENT_MS, isPending: true };
    answer.then(
      ({ kind }) => {
        remembered.isPending = false;
        if (kind === 'Data') remembered.lastsMs = OLD_MS;
      },
      () => forget(path, remembered),
    );
    answers.set(path, remembered);
    return remembered;
  }

  return {
    /**
     * Returns a response no older than `maxAgeMs`. `now` is Proxmox time, in milliseconds since the epoch.
     */
    async get(path: string, query: Query, now: number, maxAgeMs: number, signal: AbortSignal) {
      signal.throwIfAborted();
      const known = answers.get(path);
      if (known && isUsable(known, now, known.isPending ? RECENT_MS : maxAgeMs))
        return await orAborted(known.answer, signal);
      if (known) forget(path, known);
      return await orAborted(ask(path, query, now).answer, signal);
    },
  };
}
