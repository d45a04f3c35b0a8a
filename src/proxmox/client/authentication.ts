import { orAborted } from '../../lib/abort.ts';
import { exponentialBackoff, withJitter } from '../../lib/backoff.ts';
import type { Clock } from '../../lib/clock.ts';
import { isOperatorError, OperatorError } from '../../lib/errors.ts';
import type { Logger } from '../../lib/logger.ts';
import { type Infer, object, schema, text } from '../responses/schema.ts';
import type { Redaction } from './redaction.ts';

/** Authenticates each request (docs/development/proxmox-api.md §2). */
export interface Authentication {
  /** Returns valid headers, logging in if necessary. Throws an `OperatorError` if authentication fails. */
  headers(signal: AbortSignal): Promise<LoginHeaders>;
  /** Records that PVE rejected the headers, so they are not reused. Returns whether new headers may work. */
  refused(headers: LoginHeaders, error: OperatorError): boolean;
  /** Records that PVE accepted the headers. */
  accepted(): void;
  /** The user or token ID: `user@realm` or `user@realm!token`, as in UPIDs. */
  readonly user: string;
}

/** The headers that authenticate a read or a write. */
export interface LoginHeaders {
  readonly read: Readonly<Record<string, string>>;
  readonly write: Readonly<Record<string, string>>;
}

/** Authenticates with an API token, which needs neither a login nor renewal. */
export function createTokenAuthentication(
  token: { readonly id: string; readonly secret: string },
  loginBackoff: LoginBackoff,
): Authentication {
  const authorized = { authorization: `PVEAPIToken=${token.id}=${token.secret}` };
  return {
    async headers() {
      loginBackoff.check();
      return { read: authorized, write: authorized };
    },
    refused(_, error) {
      loginBackoff.refused(error);
      return false;
    },
    accepted: loginBackoff.accepted,
    user: token.id,
  };
}

/**
 * The first backoff delay after PVE rejects the credentials. It is short, because a node also rejects valid
 * credentials while it remounts `/etc/pve`.
 */
const BACKOFF_BASE_MS = 5_000;
const MAX_BACKOFF_MS = 300_000;
const JITTER = 0.1;

type LoginBackoff = ReturnType<typeof createLoginBackoff>;

/**
 * Backs off exponentially after PVE rejects our credentials. After a few wrong passwords, a directory service
 * may lock the account, or a firewall may ban our IP address. Each client has its own backoff, so a client
 * with new credentials tries them immediately.
 */
export function createLoginBackoff(clock: Pick<Clock, 'monotonic'>, random: () => number) {
  let lastRejection: { readonly error: OperatorError; readonly until: number } | undefined;
  let rejections = 0;

  function isBackingOff(): boolean {
    return lastRejection !== undefined && clock.monotonic() < lastRejection.until;
  }

  return {
    /** Throws the last authentication error if the backoff is still active. */
    check(): void {
      if (lastRejection && isBackingOff()) throw lastRejection.error;
    },
    refused(error: OperatorError): void {
      // Concurrent requests are all rejected, but count as one failure.
      if (isBackingOff()) return;
      // The delays are 5 s, 20 s, 80 s and then 5 minutes.
      const delayMs = exponentialBackoff(2 * rejections, BACKOFF_BASE_MS, MAX_BACKOFF_MS);
      lastRejection = { error, until: clock.monotonic() + withJitter(delayMs, JITTER, random) };
      rejections += 1;
    },
    accepted(): void {
      lastRejection = undefined;
      rejections = 0;
    },
  };
}

export type TicketResponse = Infer<typeof ticketResponse>;

/**
 * The response to POST /access/ticket (docs/development/proxmox-api.md §2.3, §2.6). The ticket and the CSRF
 * token are sent back in headers, so they must not contain line breaks.
 */
export const ticketResponse = object(
  // `username` is spelled as in the authentication realm, so its letter case may differ from what we sent.
  { username: text(), ticket: text({ pattern: '^PVE:[\\x21-\\x7e]+$', maxLength: 8192 }) },
  {
    CSRFPreventionToken: text({ pattern: '^[\\x21-\\x7e]+$', maxLength: 8192 }),
    /** Set if the ticket is only valid for sending a second factor. */
    NeedTFA: schema<number | boolean>({ type: ['number', 'boolean'] }),
  },
);

/** Sends POST /access/ticket. Throws `Unauthorized` if PVE rejects the credentials. */
export type Login = (username: string, password: string) => Promise<TicketResponse>;

interface TicketAuthenticationOptions {
  readonly username: string;
  readonly password: string;
  readonly login: Login;
  readonly redaction: Redaction;
  readonly loginBackoff: LoginBackoff;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly logger: Logger;
  /** The name of the API token setting, for error messages. */
  readonly tokenSetting: string;
}

/** PVE accepts a ticket for two hours (docs/development/proxmox-api.md §2.5). We renew it after one. */
const LIFETIME_MS = 7_200_000;
const RENEWAL_MS = LIFETIME_MS / 2;
/** The delay before a failed renewal is retried. */
const RENEWAL_RETRY_MS = 60_000;

interface Ticket extends LoginHeaders {
  readonly value: string;
  /** `renewAt` and `expiresAt` are on the monotonic clock. */
  readonly renewAt: number;
  readonly expiresAt: number;
}

/**
 * Logs in with a password. All callers share one login, because a ticket is valid on every node of the
 * cluster.
 */
export function createTicketAuthentication(options: TicketAuthenticationOptions): Authentication {
  const { username, password, clock, logger, redaction, loginBackoff } = options;
  let user = username;
  let ticket: Ticket | undefined;
  let pendingTicket: Promise<Ticket> | undefined;

  async function obtain(): Promise<Ticket> {
    const current = ticket;
    if (current && clock.monotonic() < current.expiresAt) {
      const renewed = await renew(current);
      if (renewed) return renewed;
    }
    loginBackoff.check();
    try {
      ticket = await request(password);
      loginBackoff.accepted();
      logger.debug({ user }, 'Logged in to Proxmox VE');
      return ticket;
    } catch (error) {
      if (isOperatorError(error, 'Unauthorized')) loginBackoff.refused(error);
      throw error;
    }
  }

  /** Renews the ticket. Returns undefined if PVE no longer accepts it. */
  async function renew(current: Ticket): Promise<Ticket | undefined> {
    try {
      ticket = await request(current.value);
    } catch (error) {
      if (isOperatorError(error, 'Unauthorized')) {
        ticket = undefined;
        return undefined;
      }
      if (!isOperatorError(error)) throw error;
      // Keep the old ticket unless PVE has rejected it meanwhile. If PVE is down, the callers' own requests
      // will report that.
      const renewAt = Math.min(current.expiresAt, clock.monotonic() + RENEWAL_RETRY_MS);
      if (ticket === current) ticket = { ...current, renewAt };
      logger.debug({ user, code: error.code }, 'Could not renew the Proxmox VE ticket');
    }
    return ticket;
  }

  /** Requests a ticket. `credential` is the password, or a ticket that is still valid. */
  async function request(credential: string): Promise<Ticket> {
    const start = clock.monotonic();
    const response = await options.login(username, credential);
    const { ticket: value, CSRFPreventionToken: token } = response;
    redaction.hideTemporarily(value);
    if (token !== undefined) redaction.hideTemporarily(token);
    if (response.NeedTFA || value.includes(':!tfa!')) {
      const message = `${username} has a second factor, which cannot be given here. Use an API token instead (${options.tokenSetting}): tokens need none.`;
      throw new OperatorError('Unauthorized', message);
    }
    if (token === undefined) {
      throw new OperatorError('UnexpectedAnswer', `The login of ${user} returned no CSRF token.`);
    }
    // Adopt the returned spelling of the user name, because Proxmox records that spelling in its tasks. It
    // can differ from ours if the authentication realm is case-insensitive.
    if (response.username.toLowerCase() === username.toLowerCase()) user = response.username;
    const cookie = `PVEAuthCookie=${encodeURIComponent(value)}`;
    return {
      value,
      read: { cookie },
      write: { cookie, csrfpreventiontoken: token },
      renewAt: start + RENEWAL_MS,
      expiresAt: start + LIFETIME_MS,
    };
  }

  return {
    async headers(signal) {
      signal.throwIfAborted();
      if (ticket && clock.monotonic() < ticket.renewAt) return ticket;
      pendingTicket ??= obtain().finally(() => {
        pendingTicket = undefined;
      });
      return await orAborted(pendingTicket, signal);
    },
    refused({ read }) {
      // Another call may have replaced the ticket already.
      if (ticket?.read === read) ticket = undefined;
      return true;
    },
    // The successful login has already reset the backoff.
    accepted: () => undefined,
    get user() {
      return user;
    },
  };
}
