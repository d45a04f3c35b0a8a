import type { Logger } from '../../../lib/logger.ts';
import { manualUrl } from '../../../lib/manual.ts';
import { type ApiServer, orFailure, RequestFailure } from './api-server.ts';
import { listNodes, mayListNodes } from './node-api.ts';

/** How long the result of an access review counts, so that a grant needs no restart. */
const REVIEW_INTERVAL_MS = 60_000;

/** Tracks whether the operator may list its own cluster's Nodes, and warns once if it may not. */
export function createListPermission(server: ApiServer, logger: Logger) {
  let isDenied = false;
  let reviewExpiresAt = Number.NEGATIVE_INFINITY;

  function remember(isAllowed: boolean): void {
    if (!isAllowed && !isDenied) {
      logger.warn(
        {
          advice: `Grant the operator list on nodes, as ${manualUrl('docs/guides/kubernetes-nodes.md')} shows`,
        },
        'May not list Nodes, so balancing may join control-plane VMs, and migrate Nodes that are cordoned or not Ready',
      );
    }
    isDenied = !isAllowed;
  }

  return {
    /** Whether a list may succeed. A failed review changes nothing, so it never turns the protection off. */
    async isWorthListing(signal: AbortSignal): Promise<boolean> {
      if (server.clock.monotonic() < reviewExpiresAt) return !isDenied;
      const isAllowed = await orFailure(mayListNodes(server, signal));
      if (isAllowed instanceof RequestFailure) return !isDenied;
      reviewExpiresAt = server.clock.monotonic() + REVIEW_INTERVAL_MS;
      remember(isAllowed);
      return isAllowed;
    },
    /** Like `listNodes`, and remembers a denial. */
    async list(signal: AbortSignal) {
      try {
        return await listNodes(server, signal);
      } catch (error) {
        if (error instanceof RequestFailure && error.status === 403) remember(false);
        throw error;
      }
    },
  };
}
