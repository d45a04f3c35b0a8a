import type { ProxmoxClient } from '../client/client.ts';
import { holdPoolOf, nodeHeldBy } from '../inventory/hold-pools.ts';
import { changePool, readPoolComments } from './reboot-lock.ts';

/** Reads and writes the pools that mark nodes as held. A write throws unless Proxmox confirms it. */
export interface NodeHolds {
  /** Returns the comment of each held node's pool, by the node's name. */
  read(signal: AbortSignal): Promise<ReadonlyMap<string, string>>;
  add(node: string, comment: string, signal: AbortSignal): Promise<void>;
  remove(node: string, signal: AbortSignal): Promise<void>;
}

export function createNodeHolds(client: ProxmoxClient): NodeHolds {
  return {
    async read(signal) {
      const holds = [...(await readPoolComments(client, signal))].flatMap(([pool, comment]) => {
        const node = nodeHeldBy(pool);
        return node === undefined ? [] : [[node, comment] as const];
      });
      return new Map(holds);
    },
    async add(node, comment, signal) {
      const outcome = await client.post('/pools', { poolid: holdPoolOf(node), comment }, signal);
      if (outcome.kind !== 'Done') throw outcome.error;
    },
    async remove(node, signal) {
      const outcome = await changePool(holdPoolOf(node), (path, pool) => client.delete(path, pool, signal));
      if (outcome.kind !== 'Done') throw outcome.error;
    },
  };
}
