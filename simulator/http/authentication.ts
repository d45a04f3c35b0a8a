import type { IncomingMessage } from 'node:http';
import type { Caller } from '../access/permissions.ts';
import { isChallengeTicket } from '../access/tickets.ts';
import { ApiError } from '../endpoints/common/api-error.ts';
import type { Call } from '../endpoints/common/route.ts';
import type { Profile } from '../scenario/profile.ts';

type Credentials = Pick<Call, 'accounts' | 'tickets'>;

/** The caller of an endpoint that needs no login. */
export const ANONYMOUS: Caller = { user: '', token: undefined, id: '' };

const TOKEN = /^PVEAPIToken[= ]([^!\s]+@[^!@\s]+)!([^=\s]+)=(\S+)$/;

/** An authentication attempt: the request, and the context needed to verify its credentials. */
export interface Attempt {
  readonly request: Pick<IncomingMessage, 'headers' | 'method'>;
  /** The path below `/api2/json`. */
  readonly path: string;
  /** The release of the node that received the request. Releases word their errors differently. */
  readonly profile: Profile;
  readonly now: number;
}

/**
 * Finds out who sent a request. Throws a 401 or 403 when its credentials are not valid
 * (docs/development/proxmox-api.md §2.1, §2.4, §2.7).
 */
export function authenticate(credentials: Credentials, attempt: Attempt): Caller {
  const { request, path } = attempt;
  const isToken = request.headers.authorization?.startsWith('PVEAPIToken') ?? false;
  if (request.method === 'POST' && path === '/access/ticket') {
    if (isToken) throw tokenNotAllowed(path);
    return ANONYMOUS;
  }
  const ticket = ticketOf(request.headers.cookie);
  if (ticket !== undefined && ticket !== '') return callerByTicket(credentials, ticket, attempt);
  if (!isToken) throw unauthorized('No ticket');
  return callerByToken(credentials, attempt);
}

function callerByTicket(
  { accounts, tickets }: Credentials,
  ticket: string,
  { request, profile, now }: Attempt,
): Caller {
  if (isChallengeTicket(ticket)) throw unauthorized('No ticket');
  const user = tickets.userOf(ticket, now);
  if (user === undefined) throw rejected(profile, 'permission denied - invalid PVE ticket');
  if (!accounts.isEnabled(user)) throw rejected(profile, `user '${user}' is disabled`);
  const csrf = String(request.headers.csrfpreventiontoken ?? '');
  if (request.method !== 'GET' && !tickets.isCsrfTokenOf(user, csrf, now)) {
    throw unauthorized('Permission denied - invalid csrf token');
  }
  return { user, token: undefined, id: user };
}

function callerByToken({ accounts }: Credentials, { request, profile, now }: Attempt): Caller {
  const [, user = '', token = '', secret = ''] = TOKEN.exec(request.headers.authorization ?? '') ?? [];
  if (user === '') throw rejected(profile, 'no tokenid specified');
  const caller = accounts.verifyToken(user, token, secret, now);
  if ('reason' in caller) throw rejected(profile, caller.reason);
  return caller;
}

function unauthorized(reason: string): ApiError {
  return new ApiError(401, reason, { body: 'None' });
}

function rejected(profile: Profile, reason: string): ApiError {
  return unauthorized(profile.features.has('plainUnauthorized') ? 'Authentication failed!' : reason);
}

/** The ticket in a Cookie header, decoded. */
function ticketOf(cookies: string | undefined): string | undefined {
  const value = /(?:^|;\s*)PVEAuthCookie=([^;]*)/.exec(cookies ?? '')?.[1];
  if (value === undefined) return undefined;
  try {
    return decodeURIComponent(value);
  } catch {
    return value;
  }
}

function tokenNotAllowed(path: string): ApiError {
  const reason = `URI '${path}' not available with API token, need proper ticket.`;
  return new ApiError(403, `Permission check failed (${reason}\n)\n`);
}
