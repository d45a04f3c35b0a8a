import { matchesAnyGlob } from '../../lib/text/glob.ts';
import type { Guest } from './cluster.ts';
import {
  bindingLists,
  EXCLUSION_LISTS,
  type ExcludableGuest,
  type ExclusionLists,
} from './exclusion-kinds.ts';
import { matchesAnyName, matchesAnyTag, type TagStyle } from './name-matching.ts';
import type { OptOut, Placement } from './placement.ts';
import type { Exclusions, PlacementSettings } from './plan.ts';

/** A guest with this tag is excluded, regardless of the policy. */
export const IGNORE_TAG = 'pve-cslb-ignore';
/** A guest with this tag moves only off a drained node, and back home. */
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

/** Whether the guest has to leave its node, because that node is drained. */
export function leavesDrainedNode({ node, status }: Guest, placement: Placement): boolean {
  return isDrained(node, placement) && !(status === 'stopped' && placement.leavesStoppedGuests);
}

/** Whether the policy may migrate guests to the node. Proxmox HA can place guests there in either case. */
export function isOpen(name: string, { exclusions, placement }: PlacementSettings): boolean {
  return !isExcludedNode(name, exclusions) && !isDrained(name, placement);
}

/** Describes the setting or tag that excludes the guest. Returns undefined if the guest is not excluded. */
export function exclusionOf(guest: Guest, settings: ExcludingSettings, style: TagStyle): string | undefined {
  const optOut = optOutOf(guest, settings, style);
  if (optOut === undefined) return bindingExclusionOf(guest, settings, style);
  const names: Readonly<Record<OptOut, string | undefined>> = {
    Exclusion: listedIn(settings.exclusions, guest, style),
    StayTag: `its tag ${STAY_TAG}`,
    HaFlag: 'its HA setting auto-rebalance=0',
  };
  return `${names[optOut]}, unless its node is drained`;
}

/** Describes the setting or tag that keeps the guest on its node even during a drain. */
function bindingExclusionOf(guest: Guest, settings: ExcludingSettings, style: TagStyle): string | undefined {
  if (guest.runsCommand) return 'this command, which runs in that container and would stop with it';
  if (hasTag(guest, IGNORE_TAG, style)) return `its tag ${IGNORE_TAG}`;
  return listedIn(bindingLists(settings.exclusions), guest, style) ?? proxlbExclusionOf(guest, settings);
}

/** Whether only a policy's lists keep the guest on a drained node, so that `duringMaintenance: Migrate` frees it. */
export function isBoundByLists(guest: Guest, settings: ExcludingSettings, style: TagStyle): boolean {
  if (hasTag(guest, IGNORE_TAG, style) || proxlbExclusionOf(guest, settings)) return false;
  return listedIn(bindingLists(settings.exclusions), guest, style) !== undefined;
}

/** Returns the opt-out that keeps the guest on its node, unless an exclusion keeps it there even during a drain. */
export function optOutOf(guest: Guest, settings: ExcludingSettings, style: TagStyle): OptOut | undefined {
  const { exclusions, placement } = settings;
  const counts = (optOut: OptOut) => !placement.liftedOptOuts?.includes(optOut);
  const isListed =
    exclusions.duringMaintenance === 'Migrate' &&
    counts('Exclusion') &&
    listedIn(exclusions, guest, style) !== undefined;
  const isTagged = hasTag(guest, STAY_TAG, style) && counts('StayTag');
  const isFlagged = guest.ha?.autoRebalance === false && counts('HaFlag');
  if (!isListed && !isTagged && !isFlagged) return undefined;
  // A displaced guest is free to go home. Its ties keep it from every other node.
  if (isDrained(guest.node, placement) || guest.homeNode !== undefined) return undefined;
  if (bindingExclusionOf(guest, settings, style)) return undefined;
  if (isListed) return 'Exclusion';
  return isTagged ? 'StayTag' : 'HaFlag';
}

/** Returns the settings under which these opt-outs keep no guest in place. */
export function withoutOptOut<S extends PlacementSettings>(settings: S, ...optOuts: readonly OptOut[]): S {
  const { placement } = settings;
  return {
    ...settings,
    placement: { ...placement, liftedOptOuts: [...(placement.liftedOptOuts ?? []), ...optOuts] },
  };
}

function hasTag({ tags }: Guest, tag: string, style: TagStyle): boolean {
  return tags.some((each) => matchesAnyTag([tag], each, style));
}

/** The settings with which a policy excludes guests. */
interface ExcludingSettings {
  readonly exclusions: Exclusions;
  readonly placement: Pick<Placement, 'proxlbTags' | 'drainNodes' | 'liftedOptOuts'>;
}

/** Like `exclusionOf`, without the tags and opt-outs that count under every policy. */
export function policyExclusionOf(
  guest: ExcludableGuest,
  settings: ExcludingSettings,
  style: TagStyle,
): string | undefined {
  return listedIn(settings.exclusions, guest, style) ?? proxlbExclusionOf(guest, settings);
}

/** Describes the entry of the lists that matches the guest. */
function listedIn(lists: ExclusionLists, guest: ExcludableGuest, style: TagStyle): string | undefined {
  for (const [list, { ofGuest, matches }] of EXCLUSION_LISTS) {
    const entries = lists[list];
    if (!ofGuest || !entries?.length) continue;
    const value = ofGuest.valuesOf(guest).find((each) => matches(entries, each, style));
    if (value !== undefined) return ofGuest.describe(value);
  }
  return undefined;
}

function proxlbExclusionOf({ tags }: ExcludableGuest, { placement }: ExcludingSettings): string | undefined {
  const proxlbTag = placement.proxlbTags && tags?.find((tag) => tag.startsWith(PROXLB_IGNORE_PREFIX));
  return proxlbTag ? `its tag ${proxlbTag}` : undefined;
}
