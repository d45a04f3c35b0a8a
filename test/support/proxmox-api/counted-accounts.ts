import type { OpenAccount } from '../../../src/proxmox/responses/memory-budget.ts';

/** Creates memory accounts without a limit, and counts the open ones. */
export function countAccounts(): { readonly openAccount: OpenAccount; readonly open: () => number } {
  const accounts = new Set<object>();
  return {
    openAccount() {
      const account = { charge: () => undefined, close: () => void accounts.delete(account) };
      accounts.add(account);
      return account;
    },
    open: () => accounts.size,
  };
}
