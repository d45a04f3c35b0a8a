import { createHash } from 'node:crypto';
import type { BalancePolicySpec } from '../api/generated/balance-policy.ts';
import type { Cluster } from '../balancing/model/cluster.ts';
import { isRecord } from '../lib/fields.ts';
import { DEFAULT_WEIGHTS } from './settings.ts';

/**
 * Returns a digest that is the same for equivalent specs. `metadata.generation` increases even if a client
 * only adds or omits default values, and such a change must not discard a pending or approved plan. The
 * digest is stored in the status, so later operator versions must compute the same value.
 */
export function specDigest({ weights, windows, placement, ...rest }: BalancePolicySpec): string {
  const fullSpec = {
    ...rest,
    weights: weights ?? DEFAULT_WEIGHTS,
    windows: windows.map((window) => ({ timeZone: 'UTC', ...window })),
    placement: {
      ...placement,
      rules: placement.rules.map(({ guests, ...rule }) => ({
        enforcement: 'Required',
        nodes: [],
        ...rule,
        ...(guests && { guests: { vmids: [], tags: [], pools: [], ...guests } }),
      })),
    },
  };
  return digestOf(fullSpec);
}

/** Returns a digest that does not depend on the order of the keys. */
export function digestOf(value: object): string {
  return createHash('sha256').update(JSON.stringify(value, sortKeys)).digest('hex').slice(0, 12);
}

function sortKeys(_key: string, value: unknown): unknown {
  if (!isRecord(value)) return value;
  const sortedRecord: Record<string, unknown> = {};
  for (const key of Object.keys(value).sort()) sortedRecord[key] = value[key];
  return sortedRecord;
}

/** Returns a digest of which nodes are there, and of each guest's node, status and tags. */
export function placementDigest({ nodes, guests }: Cluster): string {
  const nodeLines = nodes.map(({ name, availability }) => `${name} ${availability}`);
  const guestLines = guests.map(({ vmid, node, status, tags }) => `${vmid} ${node} ${status} ${tags}`);
  return digestOf([...nodeLines, ...guestLines].sort());
}
