import { isRecent } from '../../lib/clock.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { isTokenId } from '../client/settings.ts';
import { isSet, ownValue } from '../responses/lenient.ts';
import { apiPath, type BoundReader, ifReadable, orError } from '../responses/reader.ts';
import { ANYTHING, anyOf, DECIMAL, NULL, partial, record } from '../responses/schema.ts';
import { expiryOf, userOfToken } from './account.ts';

/** How long before its expiry a token is reported. The alert PveCslbTokenExpiring has the same limit. */
const WARNING_MS = 14 * DAY_MS;
const REREAD_MS = DAY_MS / 4;

/** GET /access/users/{userid} (docs/development/proxmox-api.md §2.9). */
const userDetails = partial({ expire: DECIMAL, tokens: anyOf(record(partial({ expire: DECIMAL })), NULL) });
/** GET /cluster/options. */
const options = partial({ 'token-policy': partial({ 'require-expiry': ANYTHING, 'max-lifetime': DECIMAL }) });

/** Whether it is time to replace a token. Both times are in milliseconds since the epoch. */
export function expiresSoon(expiresAt: number, now: number): boolean {
  return expiresAt - now < WARNING_MS;
}

/**
 * Returns when a token or its user expires, whichever is first, in milliseconds since the epoch. Undefined if
 * neither does. A token needs Sys.Audit on /access/groups to read this about itself.
 */
export async function readTokenExpiry(reader: BoundReader, tokenId: string): Promise<number | undefined> {
  const user = userOfToken(tokenId);
  const { data } = await reader.read(userDetails, apiPath('access', 'users', user));
  const token = ownValue(data.tokens ?? undefined, tokenId.slice(user.length + 1));
  const times = [data.expire, token?.expire].flatMap((seconds) => expiryOf(seconds) ?? []);
  return times.length === 0 ? undefined : Math.min(...times);
}

/**
 * Returns a `readTokenExpiry` for a long-lived connection. It sends a request every six hours at most, and
 * none for a password. If the request fails, the previous result stays.
 */
export function cacheTokenExpiry() {
  let known: { readonly readAt: number; readonly expiresAt: number | undefined } | undefined;
  return async (reader: BoundReader, user: string, proxmoxTime: number): Promise<number | undefined> => {
    if (!isTokenId(user)) return undefined;
    if (known && isRecent(known.readAt, proxmoxTime, REREAD_MS)) return known.expiresAt;
    const found = await orError(readTokenExpiry(reader, user), reader.signal);
    const expiresAt = isOperatorError(found) ? known?.expiresAt : found;
    known = { readAt: proxmoxTime, expiresAt };
    return expiresAt;
  };
}

/** What the datacenter demands of new tokens, since Proxmox VE 9.3. */
export interface TokenPolicy {
  readonly requiresExpiry: boolean;
  readonly maxLifetimeMs: number | undefined;
}

export const NO_TOKEN_POLICY: TokenPolicy = { requiresExpiry: false, maxLifetimeMs: undefined };

/** Reads the token policy. One that cannot be read counts as none, because Proxmox enforces it anyway. */
export async function readTokenPolicy(reader: BoundReader): Promise<TokenPolicy> {
  const response = await ifReadable(reader.read(options, '/cluster/options'), reader.signal);
  const policy = response?.data['token-policy'];
  const maxLifetimeMs = Number(policy?.['max-lifetime'] ?? 0) * 1_000 || undefined;
  return { requiresExpiry: isSet(policy?.['require-expiry']) || maxLifetimeMs !== undefined, maxLifetimeMs };
}
