import { shorten } from '../../lib/text/shortened-text.ts';
import type { Cluster, Guest, UnreadableGuest } from '../model/cluster.ts';
import { isDrained, isExcludedNode, PROXLB_IGNORE_PREFIX } from '../model/exclusions.ts';
import { compareNames, groupPairs } from '../model/order.ts';
import type { PlacementRule } from '../model/placement.ts';
import type { PlacementSettings } from '../model/plan.ts';

/** Translates the tags of ProxLB into placement rules (docs/guides/coming-from-proxlb.md). */

const PIN_PREFIX = 'plb_pin_';

/** What a tag means, by its prefix. The last three are the spellings of ProxLB 1.0. */
const PREFIXES = [
  { prefix: PROXLB_IGNORE_PREFIX, meaning: 'Ignore' },
  { prefix: PIN_PREFIX, meaning: 'Pin' },
  { prefix: 'plb_affinity', meaning: 'Affinity' },
  { prefix: 'plb_anti_affinity', meaning: 'AntiAffinity' },
  { prefix: 'plb_include_', meaning: 'Affinity' },
  { prefix: 'plb_exclude_', meaning: 'AntiAffinity' },
  { prefix: 'plb_antiaffinity_', meaning: 'AntiAffinity' },
] as const;

/** The maximum length of a rule name, which has to fit into a GuestReport. */
const MAX_NAME_LENGTH = 200;

type TaggedGuest = Guest | UnreadableGuest;

export interface TagGroup {
  readonly tag: string;
  readonly meaning: (typeof PREFIXES)[number]['meaning'];
  readonly guests: readonly TaggedGuest[];
}

/** Returns the prefix and meaning of a ProxLB tag, or undefined for any other tag. */
export function parseProxlbTag(tag: string) {
  return tag.startsWith('plb_') ? PREFIXES.find(({ prefix }) => tag.startsWith(prefix)) : undefined;
}

/** Returns the nodes named by pin tags. Case is ignored, because Proxmox VE stores tags in lower case. */
export function pinnedNodes(tags: readonly string[], nodeNames: readonly string[]): readonly string[] {
  const pins = tags.filter((tag) => tag.startsWith(PIN_PREFIX)).map((tag) => tag.toLowerCase());
  return nodeNames.filter((name) => pins.includes(PIN_PREFIX + name.toLowerCase())).sort(compareNames);
}

/**
 * Groups guests by ProxLB tag, sorted by tag. As in ProxLB, stopped guests do not count, unless a drain moves
 * them.
 */
export function findTagGroups(
  { guests, unreadable }: Cluster,
  { placement }: PlacementSettings,
): readonly TagGroup[] {
  const movesStopped = (node: string) => isDrained(node, placement) && !placement.leavesStoppedGuests;
  const active = guests.filter(({ status, node }) => status !== 'stopped' || movesStopped(node));
  const pairs = [...active, ...unreadable]
    .filter(({ template, tags }) => !template && tags?.some(parseProxlbTag))
    .flatMap((guest) => [...new Set(guest.tags)].map((tag) => [tag, guest] as const));
  return [...groupPairs(pairs)]
    .flatMap(([tag, members]) => {
      const meaning = parseProxlbTag(tag)?.meaning;
      return meaning === undefined ? [] : { tag, meaning, guests: members };
    })
    .sort((left, right) => compareNames(left.tag, right.tag));
}

/**
 * Returns the placement rules for the ProxLB tags. Returns no rules unless `placement.proxlbTags` is true.
 */
export function proxlbRules(cluster: Cluster, settings: PlacementSettings): readonly PlacementRule[] {
  const { placement, exclusions, strategy } = settings;
  if (!placement.proxlbTags) return [];
  const names = cluster.nodes.map(({ name }) => name);
  const nodeCount = names.filter((name) => !isExcludedNode(name, exclusions)).length;
  const groups = findTagGroups(cluster, settings);
  const groupRules = groups.flatMap(({ tag, meaning, guests }): readonly PlacementRule[] => {
    if (meaning === 'Ignore' || meaning === 'Pin' || guests.length < 2) return [];
    if (meaning === 'AntiAffinity')
      return [ruleFor(tag, guests.length > nodeCount ? 'Spread' : meaning, guests)];
    // Make the Affinity `Preferred` during a drain. The guests leave the node one by one, which a required
    // Affinity would forbid.
    const isLeaving = strategy === 'Optimize' && guests.some(({ node }) => isDrained(node, placement));
    const enforcement = isLeaving || placement.movesProxlbGroups ? 'Preferred' : 'Required';
    return [{ ...ruleFor(tag, meaning, guests), enforcement }];
  });
  const pinned = new Set(groups.flatMap(({ meaning, guests }) => (meaning === 'Pin' ? guests : [])));
  // A guest with several pin tags may run on any of the named nodes. Create one Pin rule for each distinct
  // set of nodes.
  const pins = [...Map.groupBy(pinned, ({ tags = [] }) => pinnedNodes(tags, names).join('+'))]
    .filter(([nodes]) => nodes !== '')
    .map(([nodes, guests]) => ({ ...ruleFor(PIN_PREFIX + nodes, 'Pin', guests), nodes: nodes.split('+') }));
  return [...groupRules, ...pins];
}

function ruleFor(title: string, type: PlacementRule['type'], guests: readonly TaggedGuest[]): PlacementRule {
  const vmids = guests.map(({ vmid }) => vmid);
  const name =
    title.length > MAX_NAME_LENGTH ? `${shorten(title, MAX_NAME_LENGTH)}/${Math.min(...vmids)}` : title;
  return { name, type, guests: { vmids, tags: [], pools: [] }, nodes: [], enforcement: 'Required' };
}
