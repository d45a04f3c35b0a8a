import { matchesAnyGlob } from '../../lib/text/glob.ts';
import type { Cluster, Guest } from './cluster.ts';
import type { Placement } from './placement.ts';
import type { BalanceSettings, Exclusions, PlacementSettings } from './plan.ts';

/** A guest with this tag is excluded, regardless of the policy. */
export const IGNORE_TAG = 'pve-cslb-ignore';
/** A guest with this tag is excluded unless its node is drained. */
export const STAY_TAG = 'pve-cslb-stay';
/** With `placement.proxlbTags`, a guest is excluded if one of its tags has this prefix. */
export const PROXLB_IGNORE_PREFIX = 'plb_ignore';

export function isExcludedNode(name: string, exclusions: Pick<Exclusions, 'nodes'>): boolean {
  return matchesAnyGlob(exclusions.nodes, name);
}

/** Whether the policy wants all guests to leave the node. */
export function isDrained(name: string, { drainNodes }: Placement): boolean {
  return matchesAnyGlob(drainNodes, name);
}

/** Whether the policy may migrate guests to the node. Proxmox HA can place guests there in either case. */
export function isOpen(name: string, { exclusions, placement }: PlacementSettings): boolean {
  return !isExcludedNode(name, exclusions) && !isDrained(name, placement);
}

/** Describes the setting or tag that excludes the guest. Returns undefined if the guest is not excluded. */
export function exclusionOf(
  guest: Guest,
  { exclusions, placement }: Pick<BalanceSettings, 'exclusions' | 'placement'>,
  style: TagStyle,
): string | undefined {
  const has = (tag: string) => guest.tags.some((each) => matchesAnyTag([tag], each, style));
  if (has(IGNORE_TAG)) return `its tag ${IGNORE_TAG}`;
  if (has(STAY_TAG) && !isDrained(guest.node, placement))
    return `its tag ${STAY_TAG}, unless its node is drained`;
  if (exclusions.vmids.includes(guest.vmid)) return 'VMID';
  if (exclusions.types.includes(guest.type)) return 'type';
  if (exclusions.names && matchesAnyName(exclusions.names, guest.name)) return 'name';
  const tag = guest.tags.find(
    (each) =>
      matchesAnyTag(exclusions.tags, each, style) ||
      (placement.proxlbTags && each.startsWith(PROXLB_IGNORE_PREFIX)),
  );
  if (tag !== undefined) return `its tag ${tag}`;
  const isInPool = guest.pool !== undefined && matchesAnyGlob(exclusions.pools, guest.pool);
  return isInPool ? `its pool ${guest.pool}` : undefined;
}

/** Whether a guest's name matches one of the globs. It is a host name, so case does not matter. */
export function matchesAnyName(globs: readonly string[], name: string): boolean {
  return matchesAnyTag(globs, name, { caseSensitiveTags: false });
}

export type TagStyle = Pick<Cluster, 'caseSensitiveTags'>;

/** Whether a tag matches one of the globs, respecting the cluster's setting for case sensitivity. */
export function matchesAnyTag(
  globs: readonly string[],
  tag: string,
  { caseSensitiveTags }: TagStyle,
): boolean {
  if (caseSensitiveTags) return matchesAnyGlob(globs, tag);
  return matchesAnyGlob(
    globs.map((glob) => glob.toLowerCase()),
    tag.toLowerCase(),
  );
}
