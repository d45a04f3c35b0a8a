import type { Caller } from './permissions.ts';
import type { UserConfig } from './user-config.ts';

/** The users and tokens, with checks for their credentials. */
export interface Accounts {
  /**
   * Returns the caller if the API token is valid. Otherwise returns the error message that PVE used before
   * release 9.1.5 (docs/development/proxmox-api.md §2.7).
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

export function createAccounts(config: UserConfig, start: number): Accounts {
  const isEnabled = (user: string) => config.user(user)?.enabled === true;

  return {
    verifyToken(user, token, secret, now) {
      if (!config.user(user)) return { reason: `no such user ('${user}')` };
      if (!isEnabled(user)) return { reason: `user '${user}' is disabled` };
      const known = config.token(user, token);
      if (!known) return { reason: `no such token '${token}' for user '${user}'` };
      if (known.expiresMs !== undefined && now >= start + known.expiresMs) {
        return { reason: `token '${token}' access expired` };
      }
      if (known.secret !== secret) return { reason: 'invalid token value!' };
      return { user, token, id: `${user}!${token}` };
    },
    hasPassword(user, password) {
      const expected = config.user(user)?.password;
      return expected !== undefined && expected === password;
    },
    secondFactor: (user) => config.user(user)?.totp,
    isEnabled,
    setEnabled(name, enabled) {
      const user = config.user(name);
      if (user) config.setUser({ ...user, enabled });
    },
    revoke(id) {
      const [user = '', token = ''] = id.split('!');
      config.removeToken(user, token);
    },
  };
}
