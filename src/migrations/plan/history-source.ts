import { getOrCreate } from '../../lib/collections.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { PastLoads } from '../../proxmox/loads/past-loads.ts';

/** Why a command has no history, and how to get one. Both are phrases. */
export interface MissingHistory {
  readonly kind: 'Missing';
  readonly cause: string;
  readonly remedy: string;
}

/** Where a command gets the history that the operator records. */
export type HistorySource =
  MissingHistory | { readonly kind: 'Proxmox'; read(inventory: Inventory): Promise<PastLoads> };

/** Returns a source that reads at most once for each reading of the cluster, however many trial plans ask. */
export function historyFrom(readLoads: (inventory: Inventory) => Promise<PastLoads>): HistorySource {
  const byTime = new Map<number, Promise<PastLoads>>();
  return {
    kind: 'Proxmox',
    read: (inventory) => getOrCreate(byTime, inventory.proxmoxTime, () => readLoads(inventory)),
  };
}

export const MISSING_HISTORY = {
  pvesh: {
    kind: 'Missing',
    cause: 'reading the CPU history over pvesh takes too long',
    remedy: 'try `--proxmox-backend https` with a token',
  },
  snapshot: {
    kind: 'Missing',
    cause: 'a snapshot has no CPU history',
    remedy: 'run `cslb plan` on the live cluster',
  },
  view: { kind: 'Missing', cause: 'this view reads no CPU history', remedy: 'run `cslb plan`' },
  burst: { kind: 'Missing', cause: 'the shortage may be a burst', remedy: 'try again in ten minutes' },
} as const satisfies Record<string, MissingHistory>;
