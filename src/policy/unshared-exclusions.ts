import type { BalancePolicySpec } from '../api/generated/balance-policy.ts';
import type { Cluster, Guest } from '../balancing/model/cluster.ts';
import { EXCLUSION_LISTS } from '../balancing/model/exclusion-kinds.ts';
import { exclusionOf, isDrained, isExcludedNode, policyExclusionOf } from '../balancing/model/exclusions.ts';
import { NO_PLACEMENT, type PlacementRule } from '../balancing/model/placement.ts';
import { bindRules } from '../balancing/rules/bind-rules.ts';
import { abbreviateList, present } from '../lib/text/listing.ts';
import { mayFill, unsharedRules } from './unshared-placement.ts';

/** Compares two policies of one cluster. Each obeys only its own spec, because some users exclude by day only. */

/**
 * Returns the exclusions of `other` that `spec` lacks, such as `vmids: 100`. It compares only the specs. A dry run and
 * a suspended policy move nothing, so they lack none. A policy does not lack the exclusion of a node that it drains,
 * because that exclusion would stop the drain.
 */
export function unsharedEntries(spec: BalancePolicySpec, other: BalancePolicySpec): readonly string[] {
  if (movesNothing(spec)) return [];
  const entries = EXCLUSION_LISTS.flatMap(([list, { matches }]) =>
    (other.exclusions[list] ?? [])
      .filter((entry) => !matches(spec.exclusions[list] ?? [], entry, { caseSensitiveTags: false }))
      .filter((entry) => list !== 'nodes' || mayFill(spec, String(entry)))
      .map((entry) => `${list}: ${entry}`),
  );
  const lacksProxlbTags = other.placement.proxlbTags && !spec.placement.proxlbTags;
  return lacksProxlbTags ? [...entries, 'placement.proxlbTags'] : entries;
}

/** What another policy protects, and a policy does not. */
export interface UnsharedProtection {
  /** The entries, nodes or guests that the other policy excludes, such as `vmids: 100` or `guest 100`. */
  readonly excluded: readonly string[];
  readonly rules: readonly PlacementRule[];
  readonly drainNodes: readonly string[];
}

export function lacksProtection({ excluded, rules, drainNodes }: UnsharedProtection): boolean {
  return excluded.length + rules.length + drainNodes.length > 0;
}

/** Returns the exclusions, required rules and drains of `other` that `spec` lacks. It compares only the specs. */
export function unsharedInSpec(spec: BalancePolicySpec, other: BalancePolicySpec): UnsharedProtection {
  if (movesNothing(spec)) return { excluded: [], rules: [], drainNodes: [] };
  return {
    excluded: unsharedEntries(spec, other),
    rules: unsharedRules(spec, other),
    drainNodes: other.placement.drainNodes.filter((node) => mayFill(spec, node)),
  };
}

/** Like `unsharedInSpec`, but only for the nodes of this cluster that `spec` may use, and the guests that it may move. */
export function unprotectedIn(
  cluster: Cluster,
  spec: BalancePolicySpec,
  other: BalancePolicySpec,
): UnsharedProtection {
  const inSpec = unsharedInSpec(spec, other);
  if (!lacksProtection(inSpec)) return inSpec;
  function mayMove(guest: Guest): boolean {
    if (guest.template || isExcludedNode(guest.node, spec.exclusions) || exclusionOf(guest, spec, cluster))
      return false;
    if (guest.status === 'stopped') return isDrained(guest.node, spec.placement);
    return guest.type === 'qemu' || spec.migration.containers !== 'Never';
  }
  const nodes = cluster.nodes.map(({ name }) => name);
  const movableGuests = cluster.guests.filter(mayMove);
  const movableVmids = new Set(movableGuests.map(({ vmid }) => vmid));
  function hasMovableGuest(rule: PlacementRule): boolean {
    const boundRules = bindRules(cluster, {
      exclusions: other.exclusions,
      placement: { ...NO_PLACEMENT, rules: [rule] },
    });
    return boundRules.some(({ vmids }) => vmids.some((vmid) => movableVmids.has(vmid)));
  }
  return {
    excluded: [
      ...nodes
        .filter((name) => isExcludedNode(name, other.exclusions) && mayFill(spec, name))
        .map((name) => `node ${name}`),
      ...movableGuests
        .filter((guest) => policyExclusionOf(guest, other, cluster))
        .map(({ vmid }) => `guest ${vmid}`),
    ],
    rules: inSpec.rules.filter(hasMovableGuest),
    drainNodes: nodes.filter((name) => isDrained(name, other.placement) && mayFill(spec, name)),
  };
}

function movesNothing({ mode, suspend }: BalancePolicySpec): boolean {
  return mode === 'DryRun' || suspend;
}

/** @param gaps What the policy lacks of each other policy, whose name is `owner`. */
export function describeUnshared(
  policyName: string,
  gaps: readonly (Partial<UnsharedProtection> & { readonly owner: string })[],
): string {
  const exclusions = gaps.flatMap(({ owner, excluded = [] }) =>
    excluded.length === 0 ? [] : `what '${owner}' excludes (${abbreviateList(excluded)})`,
  );
  const ruleGaps = gaps.flatMap(({ owner, rules = [] }) =>
    rules.length === 0
      ? []
      : `the required rules of '${owner}' (${abbreviateList(rules.map(({ name }) => name))})`,
  );
  const drains = gaps.flatMap(({ owner, drainNodes = [] }) =>
    drainNodes.length === 0 ? [] : `the drainNodes of '${owner}' (${abbreviateList(drainNodes)})`,
  );
  return present([
    exclusions.length > 0 &&
      `Each policy obeys only its own exclusions, so '${policyName}' may move ${abbreviateList(exclusions)}. If that is not intended, repeat those exclusions in '${policyName}'.`,
    ruleGaps.length > 0 &&
      `Policy '${policyName}' may break ${abbreviateList(ruleGaps)}. To prevent that, repeat those rules in '${policyName}'.`,
    drains.length > 0 &&
      `Policy '${policyName}' may move guests to ${abbreviateList(drains)}. To prevent that, add those nodes to its exclusions.nodes.`,
  ]).join(' ');
}
