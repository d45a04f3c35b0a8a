import type { BalancePolicySpec } from '../api/generated/balance-policy.ts';
import type { Cluster, Guest } from '../balancing/model/cluster.ts';
import { EXCLUSION_LISTS } from '../balancing/model/exclusion-kinds.ts';
import { exclusionOf, isDrained, isExcludedNode, policyExclusionOf } from '../balancing/model/exclusions.ts';
import { abbreviateList } from '../lib/text/listing.ts';

/** Compares two policies of one cluster. Each obeys only its own exclusions, because some users exclude by day only. */

/**
 * Returns the exclusions of `other` that `own` lacks, such as `vmids: 100`. It compares only the specs. A dry run and
 * a suspended policy move nothing, so they lack none.
 */
export function unsharedEntries(own: BalancePolicySpec, other: BalancePolicySpec): readonly string[] {
  if (own.mode === 'DryRun' || own.suspend) return [];
  const entries = EXCLUSION_LISTS.flatMap(([list, { matches }]) =>
    (other.exclusions[list] ?? [])
      .filter((entry) => !matches(own.exclusions[list] ?? [], entry, { caseSensitiveTags: false }))
      .map((entry) => `${list}: ${entry}`),
  );
  const lacksProxlbTags = other.placement.proxlbTags && !own.placement.proxlbTags;
  return lacksProxlbTags ? [...entries, 'placement.proxlbTags'] : entries;
}

/** Returns the nodes and guests of the cluster that `other` excludes and `own` may use, such as `guest 100`. */
export function unprotectedIn(
  cluster: Cluster,
  own: BalancePolicySpec,
  other: BalancePolicySpec,
): readonly string[] {
  if (unsharedEntries(own, other).length === 0) return [];
  const usesNode = (name: string) => !isExcludedNode(name, own.exclusions);
  function mayMove(guest: Guest): boolean {
    if (guest.template || !usesNode(guest.node) || exclusionOf(guest, own, cluster)) return false;
    if (guest.status === 'stopped') return isDrained(guest.node, own.placement);
    return guest.type === 'qemu' || own.migration.containers !== 'Never';
  }
  return [
    ...cluster.nodes
      .filter(({ name }) => isExcludedNode(name, other.exclusions) && usesNode(name))
      .map(({ name }) => `node ${name}`),
    ...cluster.guests
      .filter((guest) => policyExclusionOf(guest, other, cluster) && mayMove(guest))
      .map(({ vmid }) => `guest ${vmid}`),
  ];
}

/** What a policy may move although the policy `excludedBy` excludes it. */
export interface UnsharedExclusion {
  readonly excludedBy: string;
  readonly subjects: readonly string[];
}

export function describeUnshared(policyName: string, found: readonly UnsharedExclusion[]): string {
  const parts = found.map(
    ({ excludedBy, subjects }) => `what '${excludedBy}' excludes (${abbreviateList(subjects)})`,
  );
  return `Each policy obeys only its own exclusions, so '${policyName}' may move ${abbreviateList(parts)}. If that is not intended, repeat those exclusions in '${policyName}'.`;
}
