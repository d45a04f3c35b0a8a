import type { OpenAccount } from '../../../src/proxmox/responses/memory-budget.ts';

/** Accounts with room for everything, and how many of them are open. */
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
