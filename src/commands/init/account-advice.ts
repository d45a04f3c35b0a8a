import { abbreviateList, present } from '../../lib/text/listing.ts';
import { type Accounts, pveumCommand, userOfToken } from '../../proxmox/access/account.ts';
import { PRIVILEGES_BY_FEATURE } from '../../proxmox/access/missing-privileges.ts';
import { commandLine } from '../../proxmox/pvesh/node-shell.ts';
import { type AccountPlan, hasExpired, hasRole, USER_COMMENT } from './account-plan.ts';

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

/** The `pveum` commands that undo a run of init. */
export interface AccountUndo {
  readonly commands: readonly string[];
  /** Deletes the user and its roles. That also deletes the tokens of other installations, which `listTokens` shows. */
  readonly account?: { readonly listTokens: string; readonly commands: readonly string[] };
}

/** A run that creates a token is undone with its account, which an interrupted run may have created. */
export function undoCommands(accounts: Accounts, plan: AccountPlan): AccountUndo {
  if (!plan.changes.some(({ kind }) => kind === 'CreateToken'))
    return { commands: undoGrants(accounts, plan) };
  const { acl } = accounts;
  const user = userOfToken(plan.tokenId);
  const held = [
    ...grantedRoles(plan),
    ...acl.filter(({ ugid }) => ugid === user).map(({ roleid }) => roleid),
  ];
  const roles = Object.keys(PRIVILEGES_BY_FEATURE)
    .map((feature) => user.replace(/@pve$/, `-${feature}`))
    .filter((role) => held.includes(role))
    .filter((role) => acl.every(({ ugid, roleid }) => roleid !== role || ugid.split('!')[0] === user));
  return {
    commands: [pveumCommand({ kind: 'DeleteToken', tokenId: plan.tokenId })],
    account: {
      listTokens: commandLine('pveum', 'user', 'token', 'list', user),
      commands: [commandLine('pveum', 'user', 'delete', user), ...roles.map(deleteRole)],
    },
  };
}

/** Takes back the roles that an existing token has got. A role that its user had before may serve another token. */
function undoGrants(accounts: Accounts, plan: AccountPlan): readonly string[] {
  const revoke = (flag: string, holder: string) => {
    const roles = grantedRoles(plan).filter((role) => !hasRole(accounts, holder, role));
    return (
      roles.length > 0 && commandLine('pveum', 'acl', 'delete', '/', '--roles', roles.join(), flag, holder)
    );
  };
  return present([
    revoke('--tokens', plan.tokenId),
    revoke('--users', userOfToken(plan.tokenId)),
    ...plan.changes.map((change) => change.kind === 'CreateRole' && deleteRole(change.role)),
  ]);
}

function deleteRole(role: string): string {
  return commandLine('pveum', 'role', 'delete', role);
}

function grantedRoles({ changes }: AccountPlan): readonly string[] {
  return changes.flatMap((change) => {
    if (change.kind === 'CopyGrant') return [change.entry.roleid];
    return change.kind === 'Grant' ? change.roles : [];
  });
}
