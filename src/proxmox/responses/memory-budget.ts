import { getHeapStatistics } from 'node:v8';
import { formatBytes } from '../../lib/bytes.ts';
import { isOperatorError, OperatorError } from '../../lib/errors.ts';

/** Opens an account that charges one PveCluster's memory use to the budget that all clusters share. */
export type OpenAccount = (maxBytes: number) => MemoryAccount;

/** Tracks the memory of responses that are needed together, such as those of one inventory. */
export interface MemoryAccount {
  /**
   * Charges bytes before they are used. Throws `UnexpectedAnswer` if no real Proxmox host would send so much,
   * and `MemoryShort` if the shared budget is exhausted for now.
   */
  charge(bytes: number): void;
  /** Releases all of the account's bytes. */
  close(): void;
}

/**
 * The limit for one read of a whole cluster. For 10,000 guests on 100 nodes, a read is charged about 30 MiB.
 */
export const MAX_CLUSTER_BYTES = 64 * 1024 ** 2;
/** The limit for a response about one node or guest. */
export const MAX_RESPONSE_BYTES = 8 * 1024 ** 2;
/** The limit for the response to a write, which is normally one line. */
const MAX_WRITE_RESPONSE_BYTES = 256 * 1024;

/** The fraction of the heap for responses. The remainder is for other data and uncollected garbage. */
const RESPONSE_FRACTION_OF_HEAP = 0.4;

/**
 * Limits the memory used by the responses of all clusters. Responses are untrusted, because a user can point
 * a PveCluster at any server. A response of a few kilobytes can decompress to more than the whole heap.
 */
export function createMemoryBudget(
  totalBytes = RESPONSE_FRACTION_OF_HEAP * getHeapStatistics().heap_size_limit,
) {
  const bytesByTenant = new Map<string, number>();
  let used = 0;

  function change(tenant: string, bytes: number): void {
    used += bytes;
    const tenantBytes = (bytesByTenant.get(tenant) ?? 0) + bytes;
    if (tenantBytes === 0) bytesByTenant.delete(tenant);
    else bytesByTenant.set(tenant, tenantBytes);
  }

  return {
    /**
     * Opens an account for a tenant, which is a namespace. A tenant may use at most half of the memory that
     * the other tenants leave free.
     */
    open(tenant: string, maxBytes: number): MemoryAccount {
      let chargedBytes = 0;
      let isOpen = true;
      return {
        charge(bytes) {
          // Reject reads that outlive their account, because their memory would go untracked.
          if (!isOpen) throw budgetExhausted();
          const limitBytes = Math.min(maxBytes, totalBytes / 2);
          if (chargedBytes + bytes > limitBytes) {
            const message = `It would take more than ${formatBytes(limitBytes)} of memory, which no Proxmox VE host needs.`;
            throw new OperatorError('UnexpectedAnswer', message);
          }
          const left = totalBytes - used - bytes;
          if ((bytesByTenant.get(tenant) ?? 0) + bytes > left) throw budgetExhausted();
          chargedBytes += bytes;
          change(tenant, bytes);
        },
        close() {
          if (isOpen) change(tenant, -chargedBytes);
          isOpen = false;
        },
      };
    },
  };
}

const CACHE_FRACTION_OF_HEAP = 0.25;

/**
 * Creates a separate budget for caches and load histories, so that they never use up the memory that is
 * needed to read a cluster.
 */
export function createCacheBudget() {
  return createMemoryBudget(CACHE_FRACTION_OF_HEAP * getHeapStatistics().heap_size_limit);
}

/** Groups accounts so that they can be closed together. An account opened after `close` is already closed. */
export function groupAccounts(openAccount: OpenAccount): { readonly open: OpenAccount; close(): void } {
  const accounts = new Set<MemoryAccount>();
  let isClosed = false;
  return {
    open(maxBytes) {
      const account = openAccount(maxBytes);
      const member: MemoryAccount = {
        charge: account.charge,
        close() {
          accounts.delete(member);
          account.close();
        },
      };
      accounts.add(member);
      if (isClosed) member.close();
      return member;
    },
    close() {
      isClosed = true;
      for (const account of accounts) account.close();
    },
  };
}

/** Memory that stays charged to a budget until `close` is called. */
export type Reservation = Pick<MemoryAccount, 'close'>;

/**
 * Reserves memory for a cache entry. Returns undefined if the entry does not fit in the budget. Always
 * succeeds if `openAccount` is undefined.
 */
export function reserveMemory(
  openAccount: OpenAccount | undefined,
  bytes: number,
  maxBytes = MAX_CLUSTER_BYTES,
): Reservation | undefined {
  if (!openAccount) return { close: () => undefined };
  const account = openAccount(maxBytes);
  try {
    account.charge(bytes);
    return account;
  } catch (error) {
    account.close();
    if (!isOperatorError(error)) throw error;
    return undefined;
  }
}

/**
 * Opens an account outside the shared budget, so that a write's response is never lost for lack of memory.
 */
export function openWriteAccount(): MemoryAccount {
  return createMemoryBudget(2 * MAX_WRITE_RESPONSE_BYTES).open('', MAX_WRITE_RESPONSE_BYTES);
}

function budgetExhausted(): OperatorError {
  const message =
    'There is no memory left to read this cluster while other clusters are read; the request is retried soon.';
  return new OperatorError('MemoryShort', message);
}
