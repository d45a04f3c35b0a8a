import { DAY_MS, formatDuration } from '../../lib/duration.ts';
import { invalidInput } from '../../lib/errors.ts';
import { type AccountChange, type Accounts, userOfToken } from '../../proxmox/access/account.ts';
import { PRIVILEGES_BY_FEATURE } from '../../proxmox/access/missing-privileges.ts';
import type { TokenPolicy } from '../../proxmox/access/token-expiry.ts';
import { type ClusterAccess, PENDING_SECRET } from './destination.ts';
import type { InitOptions } from './init-options.ts';

/**
 * The value of a Proxmox user's `comment` field that marks the user as created by the init command. Later
 * releases must still recognise this text.
 */
export const USER_COMMENT = 'Created by cslb init';

const DEFAULT_LIFETIME_MS = 365 * DAY_MS;

type Feature = keyof typeof PRIVILEGES_BY_FEATURE;
type StoredToken = Pick<ClusterAccess, 'tokenId' | 'tokenSecret'>;

/** The facts that decide whether a token is kept or created, besides the command's options. */
interface TokenFacts {
  readonly stored: StoredToken | undefined;
  /** The comment for a new token. */
  readonly comment: string;
  readonly policy: TokenPolicy;
}

export interface AccountPlan extends StoredToken {
  readonly changes: readonly AccountChange[];
  /** The ID of the stored token, if the new one replaces it. */
  readonly replaced?: string;
}

/** Returns the features whose privileges every token must have. */
export function featuresOf({ maintenance }: InitOptions): readonly Feature[] {
  return maintenance ? ['balance', 'maintenance'] : ['balance'];
}

/** A token of `init` can also see VNets and start guests, which only some clusters need. A supplied one need not. */
function grantedFeatures(options: InitOptions): readonly Feature[] {
  return [...featuresOf(options), 'sdn', ...(options.maintenance ? (['shutdown'] as const) : [])];
}

/**
 * Returns the Proxmox role, user, token and ACL changes that are still needed, in execution order.
 * @throws OperatorError `InvalidInput` if a required user or role already exists and cannot be reused
 */
export function planAccount(accounts: Accounts, options: InitOptions, facts: TokenFacts): AccountPlan {
  const { stored } = facts;
  const owner = accounts.users.find(({ name }) => stored && name === userOfToken(stored.tokenId));
  const isOwnerManaged = owner?.comment === USER_COMMENT;
  const isWorking = stored && stored.tokenSecret !== PENDING_SECRET && findToken(accounts, stored.tokenId);
  if (isWorking && options.account !== undefined && owner?.name !== `${options.account}@pve`) {
    throw invalidInput(
      `The set-up already uses token ${stored.tokenId}: omit --account, or delete that token in Proxmox VE first.`,
    );
  }
  // A token that was supplied with --token-id is kept, and its permissions are left alone.
  if (isWorking && !isOwnerManaged) {
    if (options.replacesToken)
      throw invalidInput(
        `The token ${stored.tokenId} was not created by init: create its successor yourself, and pass it with --token-id.`,
      );
    return { tokenId: stored.tokenId, tokenSecret: stored.tokenSecret, changes: [] };
  }
  const account = options.account ?? (isOwnerManaged ? owner.name.replace(/@pve$/, '') : 'cslb');
  const user = `${account}@pve`;
  const userChanges = planUser(accounts, user);
  const token = planToken(accounts, user, options, facts);
  const isGranted = (role: string) =>
    token.changes.length === 0 && [user, token.tokenId].every((id) => hasRole(accounts, id, role));
  const ungranted = grantedFeatures(options)
    .map((feature) => ({ feature, role: `${account}-${feature}` }))
    .filter(({ role }) => !isGranted(role));
  const grant = { kind: 'Grant', tokenId: token.tokenId, roles: ungranted.map(({ role }) => role) } as const;
  const copies = accounts.acl
    .filter(
      ({ ugid, path, roleid }) => ugid === token.replaced && !(path === '/' && grant.roles.includes(roleid)),
    )
    .map((entry) => ({ kind: 'CopyGrant', tokenId: token.tokenId, entry }) as const);
  return {
    ...token,
    changes: [
      ...ungranted.flatMap(({ role, feature }) => planRole(accounts, role, feature, user)),
      ...userChanges,
      ...token.changes,
      ...(ungranted.length > 0 ? [grant] : []),
      ...copies,
    ],
  };
}

function findToken({ users }: Accounts, tokenId: string) {
  return users.flatMap(({ tokens }) => tokens).find(({ id }) => id === tokenId);
}

export function hasExpired(
  { expiresAt }: { readonly expiresAt: number | undefined },
  { proxmoxTime }: Accounts,
): boolean {
  return expiresAt !== undefined && expiresAt <= proxmoxTime;
}

export function hasRole({ acl }: Accounts, userOrToken: string, role: string): boolean {
  return acl.some(({ path, ugid, roleid }) => path === '/' && ugid === userOrToken && roleid === role);
}

function planRole(
  accounts: Accounts,
  role: string,
  feature: Feature,
  user: string,
): readonly AccountChange[] {
  const privileges = [...new Set(PRIVILEGES_BY_FEATURE[feature].map(({ privilege }) => privilege))].sort();
  const existing = accounts.roles.find(({ name }) => name === role);
  if (!existing) return [{ kind: 'CreateRole', role, privileges }];
  const isSufficient = privileges.every((privilege) => existing.privileges.includes(privilege));
  // Accept extra privileges only if the user already has this role. An admin may have added them on purpose,
  // for example VM.PowerMgmt.
  if (isSufficient && (existing.privileges.length === privileges.length || hasRole(accounts, user, role)))
    return [];
  throw invalidInput(
    `The role ${role} already exists with other privileges: choose another name with --account.`,
  );
}

function planUser({ users }: Accounts, user: string): readonly AccountChange[] {
  const existing = users.find(({ name }) => name === user);
  if (!existing) return [{ kind: 'CreateUser', user, comment: USER_COMMENT }];
  if (existing.comment !== USER_COMMENT) {
    throw invalidInput(
      `The user ${user} was not created by init: choose another name with --account, or pass one of its tokens with --token-id.`,
    );
  }
  if (existing.isActive) return [];
  throw invalidInput(
    `The user ${user} is disabled or expired: enable it with \`pveum user modify ${user} --enable 1 --expire 0\`.`,
  );
}

function planToken(
  accounts: Accounts,
  user: string,
  options: InitOptions,
  { stored, comment, policy }: TokenFacts,
): AccountPlan {
  const own = stored && userOfToken(stored.tokenId) === user ? stored : undefined;
  const existing = own && findToken(accounts, own.tokenId);
  const isUsed = existing !== undefined && own?.tokenSecret !== PENDING_SECRET;
  if (own && isUsed && !options.replacesToken && !hasExpired(existing, accounts))
    return { tokenId: own.tokenId, tokenSecret: own.tokenSecret, changes: [] };
  const tokenId = own && !isUsed ? own.tokenId : `${user}!${options.tokenName}`;
  const lifetimeMs = tokenLifetimeMs(options.tokenDays, policy, existing?.expiresAt !== undefined);
  const expiresAt = lifetimeMs && accounts.proxmoxTime + lifetimeMs;
  const create = { kind: 'CreateToken', tokenId, comment, expiresAt } as const;
  if (isUsed) return { tokenId, tokenSecret: PENDING_SECRET, changes: [create], replaced: existing.id };
  // If the token exists, an interrupted run failed to store its secret. Recreate the token, because Proxmox
  // reveals a secret only once. Deleting the token is safe, because no client knows its secret.
  return {
    tokenId,
    tokenSecret: PENDING_SECRET,
    changes: existing ? [{ kind: 'DeleteToken', tokenId }, create] : [create],
  };
}

/**
 * Returns how many milliseconds a new token lasts, or undefined if it does not expire.
 * @param succeedsExpiring Whether the token succeeds one that expires.
 * @throws OperatorError `InvalidInput` if the datacenter's policy forbids the requested lifetime
 */
function tokenLifetimeMs(
  days: number | undefined,
  policy: TokenPolicy,
  succeedsExpiring: boolean,
): number | undefined {
  const { requiresExpiry, maxLifetimeMs = Number.POSITIVE_INFINITY } = policy;
  if (days === undefined)
    return requiresExpiry || succeedsExpiring ? Math.min(DEFAULT_LIFETIME_MS, maxLifetimeMs) : undefined;
  if (days * DAY_MS <= maxLifetimeMs) return days * DAY_MS;
  const limit =
    maxLifetimeMs < DAY_MS ? formatDuration(maxLifetimeMs) : `${Math.floor(maxLifetimeMs / DAY_MS)} days`;
  throw invalidInput(`The datacenter's token policy allows at most ${limit}: lower or omit --token-days.`);
}
