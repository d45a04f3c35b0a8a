import type { TokenSpecification, UserSpecification } from '../scenario/document.ts';
import type { Caller } from './permissions.ts';

/** The users and tokens, with checks for their credentials. */
export interface Accounts {
  /**
   * Returns the caller, or the rejection reason as worded before release 9.1.5 (docs/proxmox-api.md §2.7).
   */
  verifyToken(user: string, token: string, secret: string, now: number): Caller | { readonly reason: string };
  hasPassword(user: string, password: string): boolean;
  /** Returns the user's TOTP code, or undefined if the user has no second factor. */
  secondFactor(user: string): string | undefined;
  isEnabled(user: string): boolean;
  setEnabled(user: string, enabled: boolean): void;
  /** Deletes a token. `id` is `user@realm!token`. */
  revoke(id: string): void;
}

export function createAccounts(users: readonly UserSpecification[], start: number): Accounts {
  const byName = new Map(users.map((user) => [user.name, user]));
  const disabled = new Set(users.filter((user) => !user.enabled).map((user) => user.name));
  const revoked = new Set<string>();

  function tokenOf(user: string, token: string): TokenSpecification | undefined {
    if (revoked.has(`${user}!${token}`)) return undefined;
    return byName.get(user)?.tokens.find((each) => each.id === token);
  }

  return {
    verifyToken(user, token, secret, now) {
      if (!byName.has(user)) return { reason: `no such user ('${user}')` };
      if (disabled.has(user)) return { reason: `user '${user}' is disabled` };
      const known = tokenOf(user, token);
      if (!known) return { reason: `no such token '${token}' for user '${user}'` };
      if (known.expiresMs !== undefined && now >= start + known.expiresMs) {
        return { reason: `token '${token}' access expired` };
      }
      if (known.secret !== secret) return { reason: 'invalid token value!' };
      return { user, token, id: `${user}!${token}` };
    },
    hasPassword(user, password) {
      const expected = byName.get(user)?.password;
      return expected !== undefined && expected === password;
    },
    secondFactor: (user) => byName.get(user)?.totp,
    isEnabled: (user) => byName.has(user) && !disabled.has(user),
    setEnabled(user, enabled) {
      if (enabled) disabled.delete(user);
      else disabled.add(user);
    },
    revoke: (id) => revoked.add(id),
  };
}
