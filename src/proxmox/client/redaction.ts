import { oneLine } from '../../lib/text/untrusted-text.ts';

/**
 * How many tickets and CSRF tokens are remembered. They are renewed hourly and valid for two hours, so any
 * older ones have expired.
 */
const MAX_TEMPORARY_SECRETS = 8;
const MIN_DETECTABLE_LENGTH = 16;
const MAX_INPUT_LENGTH = 64 * 1024;
const MAX_OUTPUT_LENGTH = 1_000;

export type Redaction = ReturnType<typeof createRedaction>;

/** Removes secrets from untrusted text, because a server may repeat what we sent it. */
export function createRedaction() {
  const permanent: string[] = [];
  const temporary: (readonly string[])[] = [];
  return {
    /** Redacts a secret for the lifetime of the client. */
    hide(secret: string): void {
      permanent.push(...encodings(secret));
    },
    /** Adds a ticket or CSRF token to the redaction list. It stays listed until long after it has expired. */
    hideTemporarily(secret: string): void {
      temporary.push(encodings(secret));
      if (temporary.length > MAX_TEMPORARY_SECRETS) temporary.shift();
    },
    /** Returns one line of limited length, without secrets and control characters. */
    clean(text: string): string {
      let cleaned = text.slice(0, MAX_INPUT_LENGTH);
      // Longest first: otherwise a short secret could break up a longer one and leave parts of it.
      const secrets = [...permanent, ...temporary.flat()].sort((left, right) => right.length - left.length);
      for (const secret of secrets) cleaned = cleaned.replaceAll(secret, '[secret]');
      return oneLine(cleaned).trim().slice(0, MAX_OUTPUT_LENGTH);
    },
    /** Whether the text contains a secret. Ignores short secrets, which may occur by chance. */
    containsSecret(text: string): boolean {
      return [...permanent, ...temporary.flat()].some(
        (secret) => secret.length >= MIN_DETECTABLE_LENGTH && text.includes(secret),
      );
    },
  };
}

/** Returns the secret as is, and as encoded in a cookie, a form and JSON. */
function encodings(secret: string): readonly string[] {
  if (secret === '') return [];
  const form = new URLSearchParams([['', secret]]).toString().slice(1);
  const all = [secret, encodeURIComponent(secret), form, JSON.stringify(secret).slice(1, -1)];
  return [...new Set(all)];
}
