import { invalidInput, messageOf, OperatorError } from '../../lib/errors.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { ProxmoxClient } from '../client/client.ts';
import { envelopeOf } from '../client/http-response.ts';
import { commandLine } from '../pvesh/node-shell.ts';
import { apiPath, type BoundReader, type Query } from '../responses/reader.ts';
import {
  ANYTHING,
  anyOf,
  DECIMAL,
  FLAG,
  list,
  matches,
  NULL,
  object,
  record,
  text,
} from '../responses/schema.ts';

/** One write to the cluster's roles, users, tokens or ACL. */
export type AccountChange =
  | { readonly kind: 'CreateRole'; readonly role: string; readonly privileges: readonly string[] }
  | { readonly kind: 'CreateUser'; readonly user: string; readonly comment: string }
  | { readonly kind: 'DeleteToken'; readonly tokenId: string }
  | {
      readonly kind: 'CreateToken';
      readonly tokenId: string;
      readonly comment: string;
      /** In milliseconds since the epoch. Undefined if the token never expires. */
      readonly expiresAt: number | undefined;
    }
  /** Gives a token an ACL entry that the token which it replaces has. */
  | { readonly kind: 'CopyGrant'; readonly tokenId: string; readonly entry: Accounts['acl'][number] }
  | { readonly kind: 'Grant'; readonly tokenId: string; readonly roles: readonly string[] };

const roleList = list(object({ roleid: text() }, { privs: text() }));
const tokenList = anyOf(list(object({ tokenid: text() }, { comment: text(), expire: DECIMAL })), NULL);
const userList = list(
  object({ userid: text() }, { comment: text(), enable: FLAG, expire: DECIMAL, tokens: tokenList }),
);
const aclList = list(object({ path: text(), ugid: text(), roleid: text() }, { propagate: FLAG }));
const newToken = object({ value: text({ minLength: 1 }) });

export type Accounts = Awaited<ReturnType<typeof readAccounts>>;

/** Reads the roles, and the users and ACL entries that the caller may see. */
export async function readAccounts(reader: BoundReader) {
  const [roles, users, acl] = await Promise.all([
    reader.read(roleList, '/access/roles'),
    reader.read(userList, '/access/users', { full: 1 }),
    reader.read(aclList, '/access/acl'),
  ]);
  return {
    roles: roles.data.map(({ roleid, privs }) => ({ name: roleid, privileges: privs?.split(',') ?? [] })),
    users: users.data.map(({ userid, comment, enable = 1, expire, tokens }) => ({
      name: userid,
      comment,
      isActive: Boolean(enable) && (expiryOf(expire) ?? Number.POSITIVE_INFINITY) > users.proxmoxTime,
      tokens:
        tokens?.map((token) => ({
          id: `${userid}!${token.tokenid}`,
          comment: token.comment,
          expiresAt: expiryOf(token.expire),
        })) ?? [],
    })),
    acl: acl.data,
    proxmoxTime: users.proxmoxTime,
  };
}

/** Converts the `expire` of a user or token to milliseconds since the epoch. Undefined means never. */
export function expiryOf(seconds: string | number | undefined): number | undefined {
  return Number(seconds ?? 0) * 1_000 || undefined;
}

/** Returns `user@realm` for `user@realm!token`. */
export function userOfToken(tokenId: string): string {
  return tokenId.slice(0, tokenId.lastIndexOf('!'));
}

interface ChangeRequest {
  readonly summary: string;
  readonly method: 'post' | 'put' | 'delete';
  readonly path: string;
  /** The parameters that `pveum` takes as positional arguments. */
  readonly operands?: Query;
  readonly options?: Query;
  readonly pveum: readonly string[];
  /** The privilege that the caller needs, by ACL path. */
  readonly needs: Readonly<Record<string, string>>;
}

const MODIFY_USERS = { '/access/groups': 'User.Modify' };

function requestFor(change: AccountChange): ChangeRequest {
  switch (change.kind) {
    case 'CreateRole':
      return {
        summary: `create role ${change.role} (${change.privileges.join(', ')})`,
        method: 'post',
        path: '/access/roles',
        operands: { roleid: change.role },
        options: { privs: change.privileges.join(',') },
        pveum: ['role', 'add'],
        needs: { '/access': 'Sys.Modify' },
      };
    case 'CreateUser':
      return {
        summary: `create user ${change.user}, without a password`,
        method: 'post',
        path: '/access/users',
        operands: { userid: change.user },
        options: { comment: change.comment },
        pveum: ['user', 'add'],
        needs: { '/access/realm/pve': 'Realm.AllocateUser', ...MODIFY_USERS },
      };
    case 'DeleteToken':
      return {
        summary: `delete token ${change.tokenId}, whose secret was never stored`,
        method: 'delete',
        ...tokenRequest('remove', change.tokenId),
      };
    case 'CreateToken':
      return {
        summary: `create token ${change.tokenId}${change.expiresAt === undefined ? '' : `, valid until ${formatTime(change.expiresAt)}`}`,
        method: 'post',
        options: {
          privsep: 1,
          comment: change.comment,
          ...(change.expiresAt && { expire: Math.floor(change.expiresAt / 1_000) }),
        },
        ...tokenRequest('add', change.tokenId),
      };
    case 'CopyGrant':
      return {
        summary: `grant ${change.entry.roleid} on ${change.entry.path} to the new token too`,
        method: 'put',
        path: '/access/acl',
        operands: { path: change.entry.path },
        options: {
          roles: change.entry.roleid,
          tokens: change.tokenId,
          propagate: Number(change.entry.propagate ?? 1),
        },
        pveum: ['acl', 'modify'],
        needs: { [change.entry.path]: 'Permissions.Modify' },
      };
    case 'Grant':
      return {
        summary: `grant ${change.roles.join(', ')} on / to the user and the token`,
        method: 'put',
        path: '/access/acl',
        operands: { path: '/' },
        options: {
          roles: change.roles.join(','),
          users: userOfToken(change.tokenId),
          tokens: change.tokenId,
        },
        pveum: ['acl', 'modify'],
        needs: { '/': 'Permissions.Modify' },
      };
  }
}

function tokenRequest(verb: 'add' | 'remove', tokenId: string) {
  const user = userOfToken(tokenId);
  const name = tokenId.slice(user.length + 1);
  return {
    path: apiPath('access', 'users', user, 'token', name),
    pveum: ['user', 'token', verb, user, name],
    needs: MODIFY_USERS,
  };
}

export function describeChange(change: AccountChange): string {
  return requestFor(change).summary;
}

/** Returns the shell command that makes the same change on a node. */
export function pveumCommand(change: AccountChange): string {
  const { pveum, operands = {}, options = {} } = requestFor(change);
  const flags = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
  return commandLine('pveum', ...[...pveum, ...Object.values(operands), ...flags].map(String));
}

/** Returns the privileges that the caller lacks for the changes, such as `Sys.Modify on /access`. */
export async function missingAdminPrivileges(
  reader: BoundReader,
  changes: readonly AccountChange[],
): Promise<readonly string[]> {
  const needs = new Map(changes.flatMap((change) => Object.entries(requestFor(change).needs)));
  const missing = await Promise.all(
    [...needs].map(async ([path, privilege]) => {
      // When queried for one path, Proxmox may list a token's missing privilege with the value null.
      const { data } = await reader.read(record(record(ANYTHING)), '/access/permissions', { path });
      return matches(FLAG, data[path]?.[privilege]) ? [] : [`${privilege} on ${path}`];
    }),
  );
  return missing.flat();
}

/**
 * Sends a change once. Returns the secret if the change created a token.
 * @throws OperatorError if the change failed or its outcome is unknown
 */
export async function applyChange(client: ProxmoxClient, change: AccountChange): Promise<string | undefined> {
  const { summary, method, path, operands, options } = requestFor(change);
  const failure = (reason: string) =>
    new OperatorError(
      'ServerError',
      `The request to ${summary} failed, and the same command can safely be run again: ${reason}`,
    );
  const outcome = await client[method](path, { ...operands, ...options });
  if (outcome.kind !== 'Done') {
    const reason = messageOf(outcome.error);
    // An admin without Sys.Audit cannot read the token policy in advance.
    if (change.kind === 'CreateToken' && reason.includes('token policy'))
      throw invalidInput(
        `The request to ${summary} failed, so run the command again with a --token-days that the datacenter allows: ${reason}`,
      );
    throw failure(reason);
  }
  if (change.kind !== 'CreateToken') return undefined;
  const data = envelopeOf(outcome.response)?.data;
  if (matches(newToken, data)) return data.value;
  throw failure('the response has no secret.');
}
