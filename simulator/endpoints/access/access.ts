import type { Caller } from '../../access/permissions.ts';
import { ApiError, permissionError } from '../common/api-error.ts';
import { FLAG, TEXT } from '../common/parameters.ts';
import { type Call, get, post, type Route } from '../common/route.ts';

/**
 * POST /access/ticket: handles password login, second-factor verification and ticket renewal
 * (docs/development/proxmox-api.md §2.3, §2.5, §2.6).
 */
function createTicket(call: Call) {
  const { accounts, tickets, parameters } = call;
  const now = call.cluster.now();
  const user = userOf(call);
  const password = parameters.text('password') ?? '';
  if (!accounts.isEnabled(user)) throw failed();
  const challenge = parameters.text('tfa-challenge');
  const factor = accounts.secondFactor(user);
  if (challenge !== undefined) {
    const solved = factor !== undefined && password === `totp:${factor}`;
    if (!solved || !tickets.isChallengeFor(challenge, user, now)) throw failed();
  } else if (tickets.userOf(password, now) !== user) {
    if (!accounts.hasPassword(user, password)) throw failed();
    const otp = parameters.text('otp');
    if (factor !== undefined && otp === undefined) {
      const challengeTicket = tickets.challenge(user, now);
      return {
        username: user,
        ticket: challengeTicket.ticket,
        CSRFPreventionToken: challengeTicket.csrfToken,
        NeedTFA: 1,
      };
    }
    if (factor !== undefined && otp !== factor) throw failed();
  }
  const { ticket, csrfToken } = tickets.issue(user, now);
  const caller = { user, token: undefined, id: user };
  const seesName = call.permissions.has(caller, '/', ['Sys.Audit']);
  return {
    username: user,
    ticket,
    CSRFPreventionToken: csrfToken,
    clustername: seesName ? call.cluster.scenario.cluster.name : undefined,
    cap: capabilities(call, caller),
  };
}

function userOf(call: Call): string {
  const name = call.parameters.text('username') ?? '';
  const realm = call.parameters.text('realm');
  return name.includes('@') || realm === undefined ? name : `${name}@${realm}`;
}

function failed(): ApiError {
  return new ApiError(401, 'authentication failure\n');
}

const AREAS: readonly (readonly [string, string, string])[] = [
  ['access', '/access', 'User.'],
  ['dc', '/', 'Sys.'],
  ['mapping', '/mapping', 'Mapping.'],
  ['nodes', '/nodes', 'Sys.'],
  ['sdn', '/sdn', 'SDN.'],
  ['storage', '/storage', 'Datastore.'],
  ['vms', '/vms', 'VM.'],
];

function capabilities(call: Call, caller: Caller) {
  return Object.fromEntries(
    AREAS.map(([area, path, prefix]) => {
      const privileges = [...call.permissions.on(caller, path).keys()];
      return [
        area,
        Object.fromEntries(privileges.filter((each) => each.startsWith(prefix)).map((each) => [each, 1])),
      ];
    }),
  );
}

// PVE lists these paths in addition to those that have an ACL entry.
const COMMON_PATHS = ['/', '/access', '/access/groups', '/nodes', '/pool', '/sdn', '/storage', '/vms'];

function permissions(call: Call) {
  const userid = call.parameters.text('userid');
  if (userid !== undefined && userid !== call.caller.id && !call.hasPrivilege('/access', 'Sys.Audit')) {
    throw permissionError('/access', ['Sys.Audit']);
  }
  const subject = userid === undefined ? call.caller : callerOf(userid);
  const path = call.parameters.text('path');
  const members = [...call.cluster.guests.values()].filter((guest) => guest.pool !== undefined);
  const paths =
    path === undefined
      ? [...COMMON_PATHS, ...call.permissions.paths(), ...members.map((guest) => `/vms/${guest.vmid}`)]
      : [path];
  const entries = paths
    .map((each) => [each, Object.fromEntries(call.permissions.on(subject, each))] as const)
    .filter(([, privileges]) => Object.keys(privileges).length > 0);
  return Object.fromEntries(entries);
}

function callerOf(id: string): Caller {
  const [user = '', token] = id.split('!');
  return { user, token, id };
}

export const accessRoutes: readonly Route[] = [
  post('/access/ticket', createTicket, {
    parameters: {
      username: { type: 'string' },
      password: { type: 'string' },
      realm: TEXT,
      otp: TEXT,
      'tfa-challenge': TEXT,
      path: { ...TEXT, requires: 'privs' },
      privs: { ...TEXT, requires: 'path' },
      'new-format': FLAG,
    },
  }),
  get('/access/permissions', permissions, { parameters: { path: TEXT, userid: TEXT } }),
];
