import type { ClusterStorage } from '../../../balancing/model/cluster.ts';
import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import type { GuestConfig, GuestOnNode } from '../../responses/guest-responses.ts';
import type { Query } from '../../responses/reader.ts';
import type { CachedResponse } from '../response-cache.ts';

/**
 * The inputs for finding a guest's ties. A tie is something that the guest needs from its node and that
 * Proxmox does not check before a migration.
 */
export interface TieContext {
  readonly guest: GuestOnNode & { readonly pool: string | undefined };
  readonly config: GuestConfig;
  /** The other online nodes. */
  readonly targets: readonly string[];
  readonly storages: readonly ClusterStorage[];
  /** Reads through the response cache. */
  get(path: string, query?: Query): Promise<CachedResponse>;
}

/** The problem that a check found on one target. */
export type Finding = Pick<NodeTie, 'detail' | 'harm'>;

/** Checks each target node. Returns one tie per distinct finding, with all the nodes that it affects. */
export async function tiesByTarget(
  kind: NodeTie['kind'],
  targets: readonly string[],
  check: (target: string) => Promise<Finding | undefined> | Finding | undefined,
): Promise<readonly NodeTie[]> {
  const checked = await Promise.all(targets.map(async (node) => ({ node, finding: await check(node) })));
  return [...Map.groupBy(checked, ({ finding }) => finding?.detail).values()].flatMap((group) => {
    const finding = group[0]?.finding;
    return finding ? [{ kind, ...finding, nodes: group.map(({ node }) => node) }] : [];
  });
}
