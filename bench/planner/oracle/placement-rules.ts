import type { Cluster, Guest } from '../../../src/balancing/model/cluster.ts';
import type { PlacementRule } from '../../../src/balancing/model/placement.ts';
import type { BalanceSettings } from '../../../src/balancing/model/plan.ts';
import { matchesAnyGlob } from '../../../src/lib/text/glob.ts';

/** The common form of required policy rules and strict HA rules. */
export interface OracleRule {
  readonly name: string;
  readonly type: PlacementRule['type'];
  readonly vmids: readonly number[];
  /** The nodes of a `Pin` that exist in the cluster. */
  readonly nodes: readonly string[];
  /** Returns a node's domain for `AntiAffinity` and `Spread`, or undefined if its guests do not count. */
  readonly domainOf: (node: string) => string | undefined;
  /** The domains that a `Spread` balances, and the allowed difference between their guest counts. */
  readonly even: { readonly domains: readonly string[]; readonly maxSkew: number };
}

/** Returns a guest's node, and its target if it is migrating. */
export type Places = (vmid: number) => readonly string[];

export function requiredRules(cluster: Cluster, settings: BalanceSettings): readonly OracleRule[] {
  const required = settings.placement.rules.filter(({ enforcement }) => enforcement === 'Required');
  const rules = required
    .flatMap((rule) => rulePerTag(rule, cluster))
    .map((rule) => policyRule(rule, cluster, settings));
  const pins = rules.filter(({ type }) => type === 'Pin');
  return [...rules.map((rule) => withoutClosedDomains(rule, pins, cluster, settings)), ...haRules(cluster)];
}

/**
 * Counts a rule's violations:
 * - AntiAffinity: pairs of guests on one node.
 * - Spread: excess guests on the fullest node.
 * - Affinity: guests outside the node with the most members.
 * - Pin: guests on other nodes.
 */
export function violationsOf({ type, vmids, nodes, domainOf, even }: OracleRule, places: Places): number {
  if (type === 'Pin') {
    return vmids.filter((vmid) => places(vmid).some((node) => !nodes.includes(node))).length;
  }
  const counts = new Map<string, number>();
  for (const vmid of vmids) {
    for (const place of new Set(places(vmid).map(type === 'Affinity' ? String : domainOf))) {
      if (place !== undefined) counts.set(place, (counts.get(place) ?? 0) + 1);
    }
  }
  if (type === 'Spread') {
    const those = even.domains.map((domain) => counts.get(domain) ?? 0);
    return those.length === 0 ? 0 : Math.max(0, Math.max(...those) - Math.min(...those) - even.maxSkew);
  }
  const found = [...counts.values()];
  if (type === 'AntiAffinity') return found.reduce((sum, count) => sum + (count * (count - 1)) / 2, 0);
  return vmids.length === 0 ? 0 : vmids.length - Math.max(0, ...found);
}

/** Expands a rule with `perTag` into one rule per tag. */
function rulePerTag(rule: PlacementRule, { guests }: Cluster): readonly PlacementRule[] {
  const { perTag } = rule;
  if (perTag === undefined) return [rule];
  const tags = new Set(guests.filter(({ template }) => !template).flatMap((guest) => guest.tags));
  return [...tags]
    .filter((tag) => matchesAnyGlob([perTag], tag))
    .map((tag) => ({ ...rule, guests: { vmids: [], tags: [tag], pools: [] } }));
}

/**
 * Drops the domains that cannot receive guests, because their nodes are excluded, drained, unavailable, or
 * forbidden to all members by Pin rules.
 */
function withoutClosedDomains(
  rule: OracleRule,
  pins: readonly OracleRule[],
  { nodes }: Cluster,
  { exclusions, placement }: BalanceSettings,
): OracleRule {
  const domains = nodes
    .filter(({ availability }) => availability === 'Online' || availability === 'Unknown')
    .map(({ name }) => name)
    .filter((name) => !matchesAnyGlob([...exclusions.nodes, ...placement.drainNodes], name))
    .filter((name) =>
      rule.vmids.some((vmid) => pins.every((pin) => !pin.vmids.includes(vmid) || pin.nodes.includes(name))),
    )
    .flatMap((name) => rule.domainOf(name) ?? []);
  return { ...rule, even: { ...rule.even, domains: [...new Set(domains)] } };
}

const BY_NODE = { domainOf: (node: string) => node, even: { domains: [], maxSkew: 0 } };

function policyRule(
  rule: PlacementRule,
  { guests, unreadable, nodes }: Cluster,
  { placement: { domains = [] } }: BalanceSettings,
): OracleRule {
  const readable = guests.filter((guest) => !guest.template && isMeant(rule, guest)).map(({ vmid }) => vmid);
  const unread = unreadable.map(({ vmid }) => vmid).filter((vmid) => rule.guests.vmids.includes(vmid));
  return {
    name: rule.name,
    type: rule.type,
    vmids: [...new Set([...readable, ...unread])],
    nodes: nodes.map(({ name }) => name).filter((name) => matchesAnyGlob(rule.nodes, name)),
    domainOf: (node) =>
      rule.acrossDomains ? domains.find((each) => matchesAnyGlob(each.nodes, node))?.name : node,
    even: { domains: [], maxSkew: rule.maxSkew ?? 1 },
  };
}

function isMeant(
  { guests: { vmids, tags, pools } }: PlacementRule,
  { vmid, tags: own, pool }: Guest,
): boolean {
  return (
    vmids.includes(vmid) ||
    own.some((tag) => matchesAnyGlob(tags, tag)) ||
    (pool !== undefined && matchesAnyGlob(pools, pool))
  );
}

function haRules({ ha, guests, nodes }: Cluster): readonly OracleRule[] {
  const managed = new Set(guests.filter((guest) => guest.ha !== undefined).map(({ vmid }) => vmid));
  return ha.rules.flatMap((rule): OracleRule[] => {
    const { name } = rule;
    const vmids = rule.vmids.filter((vmid) => managed.has(vmid));
    if (rule.kind === 'ResourceAffinity') {
      return [
        {
          name,
          type: rule.affinity === 'Positive' ? 'Affinity' : 'AntiAffinity',
          vmids,
          nodes: [],
          ...BY_NODE,
        },
      ];
    }
    if (!rule.strict) return [];
    const listed = new Set(rule.nodes.map((node) => node.name));
    const allowed = nodes
      .map((node) => node.name)
      .filter((node) => listed.has(node) === (rule.affinity === 'Positive'));
    return [{ name, type: 'Pin', vmids, nodes: allowed, ...BY_NODE }];
  });
}
