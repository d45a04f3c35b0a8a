import { oneLine } from '../../lib/foreign-text.ts';

/**
 * How many tickets and CSRF tokens are remembered. They are renewed hourly and valid for two hours, so any
 * older ones have expired.
 */
const PASSING = 8;
const SHORTEST_UNLIKELY = 16;
const LONGEST_READ = 64 * 1024;
const LONGEST_SHOWN = 1_000;

export type Redaction = ReturnType<typeof createRedaction>;

/** Removes secrets from untrusted text, because a server may repeat what we sent it. */
export function createRedaction() {
  const lasting: string[] = [];
  const passing: (readonly string[])[] = [];
  return {
    /** Redacts a secret for the lifetime of the client. */
    hide(secret: string): void {
      lasting.push(...spellings(secret));
    },
    /** Redacts a ticket or CSRF token until newer ones evict it, long after it has expired. */
    hideForNow(secret: string): void {
      passing.push(spellings(secret));
      if (passing.length > PASSING) passing.shift();
    },
    /** Returns one line of limited length, without secrets and control characters. */
    clean(text: string): string {
      let cleaned = text.slice(0, LONGEST_READ);
      // Longest first: otherwise a short secret could break up a longer one and leave parts of it.
      const secrets = [...lasting, ...passing.flat()].sort((left, right) => right.length - left.length);
      for (const secret of secrets) cleaned = cleaned.replaceAll(secret, '[secret]');
      return oneLine(cleaned).trim().slice(0, LONGEST_SHOWN);
    },
    /** Whether the text contains a secret. Ignores short secrets, which may occur by chance. */
    isIn(text: string): boolean {
      return [...lasting, ...passing.flat()].some(
        (secret) => secret.length >= SHORTEST_UNLIKELY && text.includes(secret),
      );
    },
  };
}

/** Returns the secret as is, and as encoded in a cookie, a form and JSON. */
function spellings(secret: string): readonly string[] {
  if (secret === '') return [];
  const form = new URLSearchParams([['', secret]]).toString().slice(1);
  const all = [secret, encodeURIComponent(secret), form, JSON.stringify(secret).slice(1, -1)];
  return [...new Set(all)];
}
