import { createHmac, randomBytes } from 'node:crypto';
import { trimEndOf } from '../../src/lib/text/trim-end.ts';

/** The result of a login (docs/development/proxmox-api.md §2.3). */
export interface TicketPair {
  readonly ticket: string;
  readonly csrfToken: string;
}

export interface Tickets {
  issue(user: string, now: number): TicketPair;
  /** Issues the challenge ticket for a user who must still send a second factor. */
  challenge(user: string, now: number): TicketPair;
  /** Returns the ticket's user, or undefined if the ticket is invalid. */
  userOf(ticket: string, now: number): string | undefined;
  isChallengeFor(ticket: string, user: string, now: number): boolean;
  isCsrfTokenOf(user: string, token: string, now: number): boolean;
  /** Invalidates all tickets and CSRF tokens issued so far. */
  expireAll(): void;
}

const LIFETIME_S = 7_200;
const CLOCK_SKEW_S = 300;
const CHALLENGE_PREFIX = '!tfa!';

export function createTickets(): Tickets {
  let key = randomBytes(32);

  function sign(kind: string, subject: string, time: string): string {
    return createHmac('sha256', key).update(`${kind} ${subject} ${time}`).digest('base64');
  }

  /** Signs a CSRF token. Like Proxmox, it omits the base64 padding. */
  function signCsrf(user: string, time: string): string {
    return trimEndOf(sign('csrf', user, time), '=');
  }

  function make(subject: string, user: string, now: number): TicketPair {
    const time = Math.floor(now / 1000)
      .toString(16)
      .toUpperCase()
      .padStart(8, '0');
    return {
      ticket: `PVE:${subject}:${time}::${sign('ticket', `${subject} ${user}`, time)}`,
      csrfToken: `${time}:${signCsrf(user, time)}`,
    };
  }

  /** Whether the ticket was issued to the user for `subject` and has not expired. */
  function verify(ticket: string, subject: string, user: string, now: number): boolean {
    const prefix = `PVE:${subject}:`;
    if (!ticket.startsWith(prefix)) return false;
    const [time = '', signature] = ticket.slice(prefix.length).split('::');
    return signature === sign('ticket', `${subject} ${user}`, time) && isFresh(time, now);
  }

  return {
    issue: (user, now) => make(user, user, now),
    challenge: (user, now) => make(challengeSubject(), user, now),
    userOf(ticket, now) {
      const user = /^PVE:([^:]+):/.exec(ticket)?.[1];
      if (user === undefined || user.startsWith(CHALLENGE_PREFIX)) return undefined;
      return verify(ticket, user, user, now) ? user : undefined;
    },
    isChallengeFor: (ticket, user, now) => verify(ticket, challengeSubject(), user, now),
    isCsrfTokenOf(user, token, now) {
      const [time = '', signature] = token.split(':');
      return signature === signCsrf(user, time) && isFresh(time, now);
    },
    expireAll() {
      key = randomBytes(32);
    },
  };
}

/** Whether the ticket comes from a login that still lacks its second factor. */
export function isChallengeTicket(ticket: string): boolean {
  return ticket.startsWith(`PVE:${CHALLENGE_PREFIX}`);
}

function challengeSubject(): string {
  return `${CHALLENGE_PREFIX}${encodeURIComponent(JSON.stringify({ totp: true, recovery: [] }))}`;
}

function isFresh(time: string, now: number): boolean {
  const age = Math.floor(now / 1000) - Number.parseInt(time, 16);
  return age >= -CLOCK_SKEW_S && age <= LIFETIME_S;
}
