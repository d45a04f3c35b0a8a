import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import { getOrCreate } from '../../../lib/collections.ts';
import type { GuestConfig } from '../../responses/guest-responses.ts';
import type { GuestToExamine } from '../guest.ts';
import type { CachedReader } from '../response-cache.ts';

export interface GuestToCheck extends GuestToExamine {
  /**
   * Set for a read in the background, which no migration rests on. It leaves out the nodes' unapplied network
   * changes and the ports of OVS bridges, so that these cost an idle cluster no requests.
   */
  readonly isRoutine?: true;
}

/**
 * The inputs for finding a guest's ties. A tie is something that the guest needs from its node and that
 * Proxmox does not check before a migration.
 */
export interface TieContext {
  readonly guest: GuestToCheck & { readonly pool: string | undefined };
  readonly config: GuestConfig;
  /** The other online nodes. */
  readonly targets: readonly string[];
  /** The storages by name, each with the nodes on which it is available. */
  readonly storages: ReadonlyMap<
    string,
    { readonly name: string; readonly shared: boolean; readonly nodes: ReadonlySet<string> }
  >;
  /** The status of each SDN zone on each node, by zone and then by node. */
  readonly zoneStatuses: ReadonlyMap<string, ReadonlyMap<string, string>>;
  readonly cached: CachedReader;
}

/** The problem that a check found on one target. */
export type Finding = Pick<NodeTie, 'detail' | 'harm' | 'isUnseen' | 'remedy'>;

/** Checks each target node. Returns one tie per distinct finding, with all the nodes that it affects. */
export function tiesByTarget(
  kind: NodeTie['kind'],
  targets: readonly string[],
  check: (target: string, position: number) => Finding | undefined,
): readonly NodeTie[] {
  const ties = new Map<string, NodeTie & { readonly nodes: string[] }>();
  targets.forEach((node, position) => {
    const finding = check(node, position);
    if (finding) getOrCreate(ties, finding.detail, () => ({ kind, ...finding, nodes: [] })).nodes.push(node);
  });
  return [...ties.values()];
}
