import { addTo, indexBy } from '../../lib/collections.ts';
import { type Cluster, type Guest, isUp } from '../model/cluster.ts';
import { isResourceAffinity, type NodeAffinity } from '../model/high-availability.ts';
import { byName, byVmid, groupPairs } from '../model/order.ts';
import type { BoundRule } from '../model/placement.ts';
import type { BalanceSettings, PlacementSettings } from '../model/plan.ts';
import { bindRules } from './bind-rules.ts';
import { partnersByRules, withImpliedRules } from './ha-implied-rules.ts';

/** A cluster under a policy, with lookup tables for its nodes, guests, storages and rules. */
export type ClusterIndex = ReturnType<typeof indexCluster<BalanceSettings>>;

/** An HA rule or a placement rule. */
interface GuestRule {
  readonly vmids: readonly number[];
}

export function indexCluster<Settings extends PlacementSettings>(cluster: Cluster, settings: Settings) {
  const nodes = indexBy(cluster.nodes, ({ name }) => name);
  const storages = indexBy(cluster.storages, ({ name }) => name);
  const incoming = new Map<string, number>();
  for (const { node, bytes } of cluster.incoming) addTo(incoming, node, bytes);
  // This map is built lazily: there may be thousands of guests, and most callers never look one up.
  let guests: ReadonlyMap<number, Guest> | undefined;
  const guestOf = (vmid: number) => {
    guests ??= new Map(cluster.guests.map((guest) => [guest.vmid, guest]));
    return guests.get(vmid);
  };
  let leaving: ReadonlyMap<string, readonly Guest[]> | undefined;
  const liftsRules = settings.waiver?.liftsRules === true;
  // Sort the HA rules, because PVE lists them in no particular order.
  const explicitRules = liftsRules ? [] : cluster.ha.rules.toSorted(byName);
  const partners = partnersByRules(explicitRules);
  const haRules = withImpliedRules(explicitRules, partners);
  const rules = byGuest(haRules);
  const placementRules = liftsRules ? [] : bindRules(cluster, settings);
  const required = byGuest(placementRules.filter(({ enforcement }) => enforcement === 'Required'));
  const preferred = byGuest(placementRules.filter(({ enforcement }) => enforcement === 'Preferred'));
  const named = placementRules.flatMap(({ vmids }) => vmids);
  const places = placesOf(cluster, new Set([...rules.keys(), ...named]));
  const byNode = memoize((rule: GuestRule) => byPlace(rule, places, (node) => node));
  const byDomain = memoize((rule: BoundRule) => byPlace(rule, places, (node) => rule.domainOf.get(node)));
  /** Returns the guests that HA keeps together with this guest, directly or transitively, sorted by VMID. */
  const partnersOf = (vmid: number): readonly number[] =>
    partners(vmid)
      // Keep guests that cannot be read, because they may still be HA resources.
      .filter((partner) => places.has(partner) && (guestOf(partner) === undefined || guestOf(partner)?.ha))
      .sort((left, right) => left - right);
  return {
    cluster,
    settings,
    /** The HA state. Its rules are sorted by name and include the implied ones (`withImpliedRules`). */
    ha: { ...cluster.ha, rules: haRules },
    /** All nodes, in no particular order. */
    nodes: cluster.nodes,
    node: (name: string) => nodes.get(name),
    /** Returns the storage, or undefined if no node has it or the Proxmox user may not see it. */
    storage: (name: string) => storages.get(name),
    /** Returns the memory of the guests that are migrating to the node. */
    incomingBytes: (node: string) => incoming.get(node) ?? 0,
    /** Returns the guests that are migrating off the node. */
    guestsLeaving: (node: string) => {
      leaving ??= leavingByNode(cluster, guestOf);
      return leaving.get(node) ?? [];
    },
    /** Returns the active HA rules that include the guest. */
    rulesOf: (vmid: number) => rules.get(vmid) ?? [],
    /** Returns the guests that HA keeps apart from this guest. */
    apartFrom: (vmid: number) =>
      (rules.get(vmid) ?? []).flatMap((rule) =>
        isResourceAffinity(rule, 'Negative') ? rule.vmids.filter((other) => other !== vmid) : [],
      ),
    /** Returns the rule's online nodes with the highest priority. A node without stats counts as online. */
    preferredNodesOf: memoize((rule: NodeAffinity) => {
      const online = rule.nodes.filter(({ name }) => isUp(nodes.get(name)));
      const highest = Math.max(...online.map(({ priority }) => priority));
      return online.filter(({ priority }) => priority === highest).map(({ name }) => name);
    }),
    partnersOf,
    /**
     * Returns the guests that HA migrates along with this guest. These are the guests from `partnersOf`,
     * except those that are known to be on another node.
     */
    movesWith: (vmid: number) => {
      const node = guestOf(vmid)?.node;
      return partnersOf(vmid).filter((partner) => (guestOf(partner)?.node ?? node) === node);
    },
    guest: guestOf,
    /**
     * Returns every node on which the guest is reported, plus its migration target, possibly with duplicates.
     * Only guests that belong to a rule are indexed.
     */
    placesOf: (vmid: number) => places.get(vmid) ?? [],
    /** Whether the guest is on the node or is migrating to it. */
    isOnOrMigratingTo: (vmid: number, node: string) => places.get(vmid)?.includes(node) === true,
    /** Returns the rule's guests that are on the node or are migrating to it. The result is memoised. */
    membersOn: (rule: GuestRule, node: string) => byNode(rule).get(node) ?? [],
    /** Returns the rule's guests that are in the domain or are migrating into it. */
    membersIn: (rule: BoundRule, domain: string) => byDomain(rule).get(domain) ?? [],
    /** The rules of the policy, sorted by name. */
    placementRules,
    /** Returns the required placement rules that apply to the guest. */
    requiredRulesOf: (vmid: number) => required.get(vmid) ?? [],
    preferredRulesOf: (vmid: number) => preferred.get(vmid) ?? [],
    /** Whether an HA rule or a required placement rule applies to the guest. */
    hasRules: (vmid: number) => rules.has(vmid) || required.has(vmid),
  };
}

function leavingByNode(
  { incoming }: Cluster,
  guestOf: (vmid: number) => Guest | undefined,
): ReadonlyMap<string, readonly Guest[]> {
  const leaving = [...Map.groupBy(incoming, ({ vmid }) => vmid)].flatMap(([vmid, targets]) => {
    const guest = guestOf(vmid);
    // A guest is listed on its target for a moment before its migration ends.
    return guest === undefined || targets.some(({ node }) => node === guest.node) ? [] : [guest];
  });
  return Map.groupBy(leaving.sort(byVmid), ({ node }) => node);
}

function memoize<Rule extends GuestRule, Result>(find: (rule: Rule) => Result): (rule: Rule) => Result {
  const known = new WeakMap<Rule, Result>();
  return (rule) => {
    const found = known.get(rule) ?? find(rule);
    known.set(rule, found);
    return found;
  };
}

/** Groups a rule's guests by the node or domain that `placeOf` returns. */
function byPlace(
  { vmids }: GuestRule,
  places: ReadonlyMap<number, readonly string[]>,
  placeOf: (node: string) => string | undefined,
): ReadonlyMap<string | undefined, readonly number[]> {
  return groupPairs(
    vmids.flatMap((vmid) =>
      [...new Set(places.get(vmid)?.map(placeOf))].map((place) => [place, vmid] as const),
    ),
  );
}

function byGuest<Rule extends GuestRule>(rules: readonly Rule[]): ReadonlyMap<number, readonly Rule[]> {
  return groupPairs(rules.flatMap((rule) => [...new Set(rule.vmids)].map((vmid) => [vmid, rule] as const)));
}

/**
 * Returns the nodes of each guest in `wanted`. A migrating guest has two: its source and its target. The HA
 * status is included because it may show a guest's new node before the guest list does.
 */
function placesOf(
  { guests, unreadable, incoming, ha }: Cluster,
  wanted: ReadonlySet<number>,
): ReadonlyMap<number, readonly string[]> {
  if (wanted.size === 0) return new Map();
  const sources: readonly (typeof ha.services)[] = [guests, unreadable, incoming, ha.services];
  const found = sources.flatMap((source) => source.filter(({ vmid }) => wanted.has(vmid)));
  return groupPairs(found.map(({ vmid, node }) => [vmid, node] as const));
}
