import { OperatorError } from '../lib/errors.ts';
import { unquoted } from '../lib/text/unquoted.ts';
import type { Credentials } from '../proxmox/client/settings.ts';

/** The type of Secret we accept. The content of any other Secret is never sent to an endpoint. */
export const SECRET_TYPE = 'pve-cslb.io/credentials';

/** A Secret's `data`: base64-encoded values by key. */
export type SecretData = Readonly<Record<string, string>>;

const TOKEN_KEYS: readonly string[] = ['tokenId', 'tokenSecret'];
const PASSWORD_KEYS: readonly string[] = ['username', 'password'];

/**
 * Reads an API token or a login from a Secret. Throws `CredentialsInvalid` if the credentials are incomplete,
 * or ambiguous because the Secret has both token and login keys.
 *
 * @param secretLabel The Secret's name for messages.
 */
export function parseSecretCredentials(data: SecretData, secretLabel: string): Credentials {
  const given = [...TOKEN_KEYS, ...PASSWORD_KEYS].filter((key) => data[key] !== undefined);
  const isLogin = PASSWORD_KEYS.some((key) => given.includes(key));
  const wanted = isLogin ? PASSWORD_KEYS : TOKEN_KEYS;
  if (!given.every((key) => wanted.includes(key))) {
    throw invalidCredentialsError(
      `${secretLabel} holds ${quoted(given)}: it must hold either an API token (\`tokenId\` and \`tokenSecret\`) or a login (\`username\` and \`password\`), remove the other`,
    );
  }
  // A password may start or end with a space, so strip only the trailing newline that a file adds.
  const read = (key: string) =>
    key === 'password' ? textOf(data[key]).replace(/\r?\n$/, '') : unquoted(textOf(data[key]).trim());
  const [first = '', second = ''] = wanted.map(read);
  const missing = wanted.filter((key) => !read(key));
  if (missing.length > 0) {
    throw invalidCredentialsError(
      `${secretLabel} lacks ${quoted(missing)}: it must hold an API token, such as \`tokenId\` 'cslb@pve!operator' and its \`tokenSecret\`, or a login, \`username\` 'balancer@pve' and its \`password\``,
    );
  }
  return isLogin
    ? { kind: 'Password', username: first, password: second }
    : { kind: 'Token', id: first, secret: second };
}

export function invalidCredentialsError(message: string): OperatorError {
  return new OperatorError('CredentialsInvalid', message);
}

function quoted(keys: readonly string[]): string {
  return keys.map((key) => `\`${key}\``).join(' and ');
}

export function decodeSecretValue(base64: string | undefined): string | undefined {
  return base64 === undefined ? undefined : textOf(base64).trim();
}

function textOf(base64 = ''): string {
  return Buffer.from(base64, 'base64').toString('utf8');
}
