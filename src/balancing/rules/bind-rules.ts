import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { type Cluster, type Guest, isUp, type UnreadableGuest } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import { matchesAnyName, matchesAnyTag } from '../model/name-matching.ts';
import { byName, compareNames, groupPairs } from '../model/order.ts';
import type { BoundRule, DomainOfNode, PlacementRule, RuleGuests } from '../model/placement.ts';
import type { PlacementSettings } from '../model/plan.ts';
import { proxlbRules } from './proxlb-tags.ts';
import { comparesDomains, dependsOnOtherGuests, forbidsNode } from './rule-types.ts';

/** The maximum number of rules that one `perTag` expands to. */
export const MAX_TAGS = 64;

/**
 * Resolves the selectors of the policy's rules to the cluster's guests and nodes. The rules are sorted by
 * name, and never select templates.
 */
export function bindRules(cluster: Cluster, settings: PlacementSettings): readonly BoundRule[] {
  const { guests, nodes } = cluster;
  const rules = [...settings.placement.rules, ...proxlbRules(cluster, settings)];
  const { domains = [], spreadsKubernetesNodes } = settings.placement;
  if (rules.length === 0 && !spreadsKubernetesNodes) return [];
  const names = nodes.map(({ name }) => name).sort(compareNames);
  const known = indexGuests(cluster);
  const byNode: DomainOfNode = new Map(names.map((name) => [name, name]));
  const byDomain: DomainOfNode = new Map(
    names.flatMap((name) => {
      const domain = domains.find((each) => matchesAnyGlob(each.nodes, name));
      return domain === undefined ? [] : [[name, domain.name]];
    }),
  );
  const bound: BoundRule[] = rules
    .flatMap((rule) => expandPerTag(rule, cluster))
    .sort(byName)
    .map((rule) => ({
      ...rule,
      ...membersOf(rule.guests, known, cluster),
      nodes: names.filter((name) => matchesAnyGlob(rule.nodes, name)),
      acrossDomains: rule.acrossDomains === true,
      domainOf: rule.acrossDomains ? byDomain : byNode,
      maxSkew: rule.maxSkew ?? 1,
    }));
  if (spreadsKubernetesNodes)
    bound.push(...kubernetesRules(guests, bound, domains.length > 0 ? [byNode, byDomain] : [byNode]));
  if (!bound.some(comparesDomains)) return bound;
  // Spread rules also count a node that temporarily accepts no guests, for example just after a reboot.
  // Otherwise guests would leave that node and come back later.
  const open = nodes.filter((node) => isUp(node) && isOpen(node.name, settings)).map(({ name }) => name);
  const pins = bound.filter((rule) => !dependsOnOtherGuests(rule) && rule.enforcement === 'Required');
  return bound.map((rule) =>
    comparesDomains(rule) ? { ...rule, domainOf: openDomains(rule, open, pins) } : rule,
  );
}

/**
 * Returns a preferred Spread rule for each group of Kubernetes nodes, such as a worker pool. A group is
 * skipped if a user's rule already keeps two of the group's VMs together or apart.
 *
 * @param places The topologies to spread over: nodes first, then failure domains if there are any.
 */
function kubernetesRules(
  guests: readonly Guest[],
  rules: readonly BoundRule[],
  places: readonly DomainOfNode[],
): readonly BoundRule[] {
  const memberships = guests.flatMap(({ vmid, kubernetesNode }) =>
    (kubernetesNode?.groups ?? []).map((group) => [group, vmid] as const),
  );
  return [...groupPairs(memberships)].flatMap(([group, members]) => {
    const vmids = members.toSorted((left, right) => left - right);
    const isPlaced = rules.some(
      (rule) => dependsOnOtherGuests(rule) && rule.vmids.filter((vmid) => vmids.includes(vmid)).length > 1,
    );
    if (vmids.length < 2 || isPlaced) return [];
    return places.map((domainOf, index) => ({
      name: `kubernetes-${group}${index === 0 ? '' : '-across-domains'}`,
      type: 'Spread' as const,
      enforcement: 'Preferred' as const,
      vmids,
      possibleMembers: [],
      nodes: [],
      acrossDomains: index > 0,
      domainOf,
      maxSkew: 1,
    }));
  });
}

/** Expands a `perTag` rule into one rule for each matching tag. Returns any other rule unchanged. */
function expandPerTag(rule: PlacementRule, cluster: Cluster): readonly PlacementRule[] {
  if (rule.perTag === undefined) return [rule];
  const ruleForTag = (tag: string) => ({ ...rule, guests: { vmids: [], tags: [tag], pools: [] } });
  const tags = matchingTags(rule.perTag, cluster).slice(0, MAX_TAGS);
  // A Pin rule applies to each guest separately, so it needs no expansion. A rule without matching tags is
  // kept, so that the user can be warned that it matches nothing.
  if (!dependsOnOtherGuests(rule) || tags.length === 0) return [ruleForTag(rule.perTag)];
  return tags.map((tag) => ({ ...ruleForTag(tag), name: `${rule.name}/${tag}` }));
}

/** Returns the guest tags that match the glob, sorted. */
export function matchingTags(glob: string, cluster: Cluster): readonly string[] {
  const { caseSensitiveTags } = cluster;
  const tags = selectableGuests(cluster).flatMap((guest) => guest.tags ?? []);
  return [...new Set(caseSensitiveTags ? tags : tags.map((tag) => tag.toLowerCase()))]
    .filter((tag) => matchesAnyTag([glob], tag, { caseSensitiveTags }))
    .sort(compareNames);
}

/**
 * Returns the domains that can host at least one of the rule's guests. A domain can host a guest if it
 * contains one of `nodes` and the guest's Pin rules allow that node.
 */
function openDomains(
  { vmids, domainOf }: BoundRule,
  nodes: readonly string[],
  pins: readonly BoundRule[],
): DomainOfNode {
  const members = pins.map((pin) => new Set(pin.vmids));
  const pinsOf = new Map(
    vmids.map((vmid) => {
      const own = pins.filter((_, pin) => members[pin]?.has(vmid));
      return [own.map(({ name }) => name).join(' '), own];
    }),
  );
  const isAllowed = (node: string) =>
    [...pinsOf.values()].some((own) => own.every((pin) => !forbidsNode(pin, node)));
  const open = new Set(nodes.filter(isAllowed).map((node) => domainOf.get(node)));
  return new Map([...domainOf].filter(([, domain]) => open.has(domain)));
}

function membersOf(
  { vmids, names, tags, pools }: RuleGuests,
  known: ReturnType<typeof indexGuests>,
  cluster: Cluster,
): Pick<BoundRule, 'vmids' | 'possibleMembers'> {
  const named = names
    ? known.live.filter(({ name }) => name !== undefined && matchesAnyName(names, name))
    : [];
  const members = new Set([
    ...vmids.filter((vmid) => known.vmids.has(vmid)),
    ...named.map(({ vmid }) => vmid),
    ...(tags.length > 0 ? [...known.byTag] : []).flatMap(([tag, group]) =>
      matchesAnyTag(tags, tag, cluster) ? group : [],
    ),
    ...[...known.byPool].flatMap(([pool, group]) => (matchesAnyGlob(pools, pool) ? group : [])),
  ]);
  const selectsByName = names !== undefined && names.length > 0;
  const nameless = selectsByName ? cluster.guests.filter(({ isNameUnknown }) => isNameUnknown) : [];
  const mayMatch = (guest: UnreadableGuest) =>
    (guest.name === undefined && selectsByName) ||
    (guest.tags === undefined && tags.length > 0) ||
    (guest.pool === undefined && pools.length > 0);
  return {
    vmids: [...members].sort((left, right) => left - right),
    possibleMembers: [...cluster.unreadable.filter(mayMatch), ...nameless].filter(
      (guest) => !guest.template && !members.has(guest.vmid),
    ),
  };
}

/** Indexes the guests by every attribute that a rule can select. */
function indexGuests(cluster: Cluster) {
  const live = selectableGuests(cluster);
  return {
    vmids: new Set(live.map(({ vmid }) => vmid)),
    live,
    byTag: groupPairs(live.flatMap(({ vmid, tags = [] }) => tags.map((tag) => [tag, vmid] as const))),
    byPool: groupPairs(live.flatMap(({ vmid, pool }) => (pool ? [[pool, vmid] as const] : []))),
  };
}

export function selectableGuests({ guests, unreadable }: Cluster): (Guest | UnreadableGuest)[] {
  return [...guests, ...unreadable].filter(({ template }) => !template);
}
