import { exclusionOf, isExcludedNode } from '../model/exclusions.ts';
import type { BoundRule } from '../model/placement.ts';
import type { PlacementProblem } from '../model/plan.ts';
import { termsOf } from '../model/setting-terms.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';
import { findTagGroups, pinnedNodes, type TagGroup } from '../rules/proxlb-tags.ts';
import { listProblem } from './unmatched-exclusions.ts';

/**
 * Reports the ProxLB tags that a plan could violate. An explicit `proxlbTags: false` silences the warning.
 */
export function findUnhonouredTags(index: ClusterIndex): readonly PlacementProblem[] {
  const { cluster, settings } = index;
  const { proxlbTags } = settings.placement;
  const groups = proxlbTags === false ? [] : findTagGroups(cluster, settings);
  if (groups.length === 0) return [];
  const report = (reason: string, found: readonly TagGroup[]) => {
    const tags = found.map(({ tag }) => tag);
    return listProblem('proxlbTags', reason, tags, 'Unhonoured');
  };
  if (proxlbTags) {
    const names = cluster.nodes.map(({ name }) => name);
    const unknown = groups.filter(
      ({ tag, meaning }) => meaning === 'Pin' && pinnedNodes([tag], names).length === 0,
    );
    return report('skips pin tags that name no node of the cluster', unknown);
  }
  const uncovered = groups.filter((group) => !isCovered(group, index));
  const { honourProxlbTags } = termsOf(settings);
  return report(`is not set, so these ProxLB tags are not honoured (${honourProxlbTags})`, uncovered);
}

/** Whether the policy's own exclusions and rules already do what the tag asks for. */
function isCovered(
  { meaning, guests }: TagGroup,
  { cluster, settings, placementRules: rules }: ClusterIndex,
): boolean {
  const movable = guests
    .filter((guest) => 'status' in guest)
    .filter(
      (guest) =>
        !isExcludedNode(guest.node, settings.exclusions) &&
        exclusionOf(guest, settings, cluster) === undefined,
    );
  if (movable.length === 0) return true;
  const hasRule = (...types: readonly BoundRule['type'][]) =>
    rules.some(({ type, vmids }) => types.includes(type) && guests.every(({ vmid }) => vmids.includes(vmid)));
  switch (meaning) {
    case 'Ignore':
      return false;
    case 'Affinity':
      return hasRule('Affinity');
    case 'AntiAffinity':
      return hasRule('AntiAffinity', 'Spread');
    case 'Pin':
      return movable.every(({ vmid, tags }) =>
        rules.some(
          ({ type, vmids, nodes }) =>
            type === 'Pin' && vmids.includes(vmid) && pinnedNodes(tags, nodes).length === nodes.length,
        ),
      );
  }
}
