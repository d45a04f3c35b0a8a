import type { Clock } from '../../../lib/clock.ts';
import type { KubernetesNode } from '../model/kubernetes-node.ts';
import { orFailure, RequestFailure } from './api-server.ts';

/** All nodes of one API server, or the error that prevented listing them. */
type NodeList = readonly KubernetesNode[] | RequestFailure;

export type NodeStore = ReturnType<typeof createNodeStore>;

const MAX_AGE_MS = 10_000;
/** The cache lifetime for an empty list of Machines. Most clusters have none. */
export const MAX_EMPTY_AGE_MS = 60_000;

/** Creates a read-only cache of the Nodes, or the Machines, of one API server. */
export function createNodeStore(
  list: (signal: AbortSignal) => Promise<readonly KubernetesNode[]>,
  clock: Pick<Clock, 'monotonic'>,
  maxEmptyAgeMs = MAX_AGE_MS,
) {
  let cached: { readonly nodes: NodeList; readonly expiresAt: number } | undefined;
  let latest: readonly KubernetesNode[] | undefined;

  async function read(signal: AbortSignal): Promise<NodeList> {
    const nodes = await orFailure(list(signal));
    if (!(nodes instanceof RequestFailure)) latest = nodes;
    const isEmpty = nodes === latest && latest.length === 0;
    cached = { nodes, expiresAt: clock.monotonic() + (isEmpty ? maxEmptyAgeMs : MAX_AGE_MS) };
    return nodes;
  }

  return {
    /** Lists the nodes, bypassing the cache. Always use this before changing a node or shutting down its VM. */
    read,
    /** Returns a recent list, which all PveClusters share. */
    poll: async (signal: AbortSignal) =>
      cached && clock.monotonic() < cached.expiresAt ? cached.nodes : await read(signal),
    /** Clears the cache, so that the next `poll` lists the nodes again. Call it after a write. */
    invalidate() {
      cached = undefined;
    },
    /** Returns the result of the last successful read, regardless of its age. */
    latest: () => latest,
    /** Returns why the last read failed, if it did. */
    failure: () => (cached?.nodes instanceof RequestFailure ? cached.nodes : undefined),
    /** The NodeMaintenances that have changed nodes, as `namespace/name`. `latest()` may lack their changes. */
    writers: new Set<string>(),
  };
}
