import { abbreviateList, present } from '../../lib/text/listing.ts';
import { type Accounts, pveumCommand, userOfToken } from '../../proxmox/access/account.ts';
import { PRIVILEGES_BY_FEATURE } from '../../proxmox/access/missing-privileges.ts';
import { commandLine } from '../../proxmox/pvesh/node-shell.ts';
import { type AccountPlan, hasExpired, USER_COMMENT } from './account-plan.ts';

/** Returns what the admin should know before a token is created. */
export function accountWarnings(accounts: Accounts, plan: AccountPlan): readonly string[] {
  const { users, acl } = accounts;
  if (!plan.changes.some(({ kind }) => kind === 'CreateToken')) return [];
  const user = userOfToken(plan.tokenId);
  const otherTokens = users
    .flatMap(({ comment, tokens }) => (comment === USER_COMMENT ? tokens : []))
    .filter(
      (token) => token.id !== plan.tokenId && token.id !== plan.replaced && !hasExpired(token, accounts),
    )
    .map(({ id, comment }) => (comment ? `${id} (${comment})` : id));
  const ungranted = acl
    .filter(({ ugid, roleid }) => ugid === user && !grantedRoles(plan).includes(roleid))
    .map(({ roleid, path }) => `${roleid} on ${path}`);
  return present([
    otherTokens.length > 0 &&
      `another installation may balance this cluster with ${abbreviateList(otherTokens)}; let only one migrate, because they share neither rules nor limits`,
    ungranted.length > 0 &&
      `the new token does not get ${abbreviateList(ungranted)}, which ${user} has; reboots need --maintenance`,
  ]);
}

/**
 * Returns the `pveum` commands that remove what the init command created in this or an earlier run. The
 * commands that delete the user and its roles are returned separately, because deleting the user also deletes
 * any tokens that other installations use.
 */
export function undoCommands({ users, acl }: Accounts, plan: AccountPlan) {
  const user = userOfToken(plan.tokenId);
  const existing = users.find(({ name }) => name === user);
  if (existing && existing.comment !== USER_COMMENT) return undefined;
  const held = [
    ...grantedRoles(plan),
    ...acl.filter(({ ugid }) => ugid === user).map(({ roleid }) => roleid),
  ];
  const roles = Object.keys(PRIVILEGES_BY_FEATURE)
    .map((feature) => user.replace(/@pve$/, `-${feature}`))
    .filter((role) => held.includes(role))
    .filter((role) => acl.every(({ ugid, roleid }) => roleid !== role || ugid.split('!')[0] === user));
  return {
    token: pveumCommand({ kind: 'DeleteToken', tokenId: plan.tokenId }),
    listTokens: commandLine('pveum', 'user', 'token', 'list', user),
    account: [
      commandLine('pveum', 'user', 'delete', user),
      ...roles.map((role) => commandLine('pveum', 'role', 'delete', role)),
    ],
  };
}

function grantedRoles({ changes }: AccountPlan): readonly string[] {
  return changes.flatMap((change) => {
    if (change.kind === 'CopyGrant') return [change.entry.roleid];
    return change.kind === 'Grant' ? change.roles : [];
  });
}
