import { matchesAnyGlob } from '../../lib/text/glob.ts';
import type { Guest } from './cluster.ts';
import { EXCLUSION_LISTS } from './exclusion-kinds.ts';
import { matchesAnyName, matchesAnyTag, type TagStyle } from './name-matching.ts';
import type { Placement } from './placement.ts';
import type { Exclusions, PlacementSettings } from './plan.ts';

/** A guest with this tag is excluded, regardless of the policy. */
export const IGNORE_TAG = 'pve-cslb-ignore';
/** A guest with this tag is excluded unless its node is drained. */
export const STAY_TAG = 'pve-cslb-stay';
/** With `placement.proxlbTags`, a guest is excluded if one of its tags has this prefix. */
export const PROXLB_IGNORE_PREFIX = 'plb_ignore';

export function isExcludedNode(name: string, exclusions: Pick<Exclusions, 'nodes'>): boolean {
  return matchesAnyName(exclusions.nodes, name);
}

/** Whether the policy wants all guests to leave the node. */
export function isDrained(name: string, { drainNodes }: Pick<Placement, 'drainNodes'>): boolean {
  return matchesAnyGlob(drainNodes, name);
}

/** Whether the policy may migrate guests to the node. Proxmox HA can place guests there in either case. */
export function isOpen(name: string, { exclusions, placement }: PlacementSettings): boolean {
  return !isExcludedNode(name, exclusions) && !isDrained(name, placement);
}

/** Describes the setting or tag that excludes the guest. Returns undefined if the guest is not excluded. */
export function exclusionOf(guest: Guest, settings: ExcludingSettings, style: TagStyle): string | undefined {
  const has = (tag: string) => guest.tags.some((each) => matchesAnyTag([tag], each, style));
  if (has(IGNORE_TAG)) return `its tag ${IGNORE_TAG}`;
  if (has(STAY_TAG) && !isDrained(guest.node, settings.placement))
    return `its tag ${STAY_TAG}, unless its node is drained`;
  return policyExclusionOf(guest, settings, style);
}

/** The settings with which a policy excludes guests. */
interface ExcludingSettings {
  readonly exclusions: Exclusions;
  readonly placement: Pick<Placement, 'proxlbTags' | 'drainNodes'>;
}

/** Like `exclusionOf`, without the tags that count under every policy. */
export function policyExclusionOf(
  guest: Guest,
  { exclusions, placement }: ExcludingSettings,
  style: TagStyle,
): string | undefined {
  for (const [list, { ofGuest, matches }] of EXCLUSION_LISTS) {
    const entries = exclusions[list];
    if (!ofGuest || !entries?.length) continue;
    const value = ofGuest.valuesOf(guest).find((each) => matches(entries, each, style));
    if (value !== undefined) return ofGuest.describe(value);
  }
  const proxlbTag = placement.proxlbTags && guest.tags.find((tag) => tag.startsWith(PROXLB_IGNORE_PREFIX));
  return proxlbTag ? `its tag ${proxlbTag}` : undefined;
}
