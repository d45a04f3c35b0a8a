import { descending, unique } from '../../lib/collections.ts';
import { isRecord } from '../../lib/fields.ts';
import { oneLine, withoutBackticks } from '../../lib/text/untrusted-text.ts';

/**
 * How many tickets and CSRF tokens are remembered. They are renewed hourly and valid for two hours, so any
 * older ones have expired.
 */
const MAX_TEMPORARY_SECRETS = 8;
const MIN_DETECTABLE_LENGTH = 16;
const MAX_INPUT_LENGTH = 64 * 1024;
const MAX_OUTPUT_LENGTH = 1_000;

/** The fields in which users write free text, such as the notes of a guest or the variables of a container. */
const FREE_TEXT = /^(?:description|comments?|alias|notes(?:-template)?|env|entrypoint|args|lxc|cipassword)$/;

export type Redaction = ReturnType<typeof createRedaction>;

/** Removes secrets from untrusted text, because a server may repeat what we sent it. */
export function createRedaction() {
  const permanent: string[] = [];
  const temporary: (readonly string[])[] = [];
  const allSecrets = () =>
    // Longest first: otherwise a short secret could break up a longer one and leave parts of it.
    [...permanent, ...temporary.flat()].sort(descending(({ length }) => length));

  function maskFreeText(value: unknown, isFreeText: boolean): unknown {
    if (Array.isArray(value)) return value.map((item) => maskFreeText(item, isFreeText));
    if (isRecord(value)) {
      return Object.fromEntries(
        Object.entries(value).map(([key, part]) => [key, maskFreeText(part, FREE_TEXT.test(key))]),
      );
    }
    return typeof value === 'string' && isFreeText ? mask(value, allSecrets()) : value;
  }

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
    /** Returns one line of limited length, without secrets, control characters and backticks. */
    clean(text: string): string {
      return withoutBackticks(oneLine(mask(text.slice(0, MAX_INPUT_LENGTH), allSecrets())))
        .trim()
        .slice(0, MAX_OUTPUT_LENGTH);
    },
    /**
     * Returns a response's data without the secrets in its free text.
     *
     * @param isFreeText Whether the data as a whole is such a text.
     */
    maskFreeText,
    /** Whether the text contains a secret. Ignores short secrets, which may occur by chance. */
    containsSecret(text: string): boolean {
      return allSecrets().some((secret) => secret.length >= MIN_DETECTABLE_LENGTH && text.includes(secret));
    },
  };
}

function mask(text: string, secrets: readonly string[]): string {
  return secrets.reduce((masked, secret) => masked.replaceAll(secret, '[secret]'), text);
}

/** Returns the secret as is, as a parsed response has it, and as encoded in a cookie, a form and JSON. */
function encodings(secret: string): readonly string[] {
  if (secret === '') return [];
  const form = new URLSearchParams([['', secret]]).toString().slice(1);
  return unique([
    secret,
    withoutBackticks(secret),
    encodeURIComponent(secret),
    form,
    JSON.stringify(secret).slice(1, -1),
  ]);
}
