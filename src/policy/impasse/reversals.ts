import { controlPlaneBlock, controlPlaneOf } from '../../balancing/constraints/control-planes.ts';
import { skippedGuest } from '../../balancing/constraints/movable-guests.ts';
import {
  keptTogether,
  placementTargetBlock,
  ruleAgainstNode,
} from '../../balancing/constraints/placement-block.ts';
import { preferenceBlock } from '../../balancing/constraints/preferences.ts';
import {
  type BlockKind,
  describeGuestBlock,
  describeTargetBlock,
  isAboutPermission,
  isAboutRules,
} from '../../balancing/model/block.ts';
import { type Guest, onlineNodes } from '../../balancing/model/cluster.ts';
import { isDrained, isExcludedNode } from '../../balancing/model/exclusions.ts';
import { isResourceAffinity } from '../../balancing/model/high-availability.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { Plan, SkippedGuest } from '../../balancing/model/plan.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { followerBlock, haTargetBlock } from '../../balancing/rules/ha-placement.ts';
import { countOf } from '../../lib/text/listing.ts';
import { remainingGuests } from '../status/drained-condition.ts';
import type { CandidateRemedy, StuckPlan } from './candidate.ts';
import { includedGuests, withoutObstacles } from './candidates.ts';
import {
  absentNodes,
  describeStaying,
  explainObstacle,
  findStaying,
  groupStaying,
  guestsBeside,
  type StayingGroup,
} from './obstacles.ts';

/**
 * Returns the candidates that undo what a user has chosen on purpose. The last one undoes all choices at once,
 * because one may hide another.
 *
 * @param trials The trial plans in which every guest that is not excluded is free to move.
 */
export function listReversals(stuckPlan: StuckPlan, trials: readonly Plan[]): readonly CandidateRemedy[] {
  const vmids = includedGuests(stuckPlan);
  const choices = [
    liftDrain(stuckPlan),
    includeNodes(stuckPlan, trials),
    liftRules(stuckPlan),
    includeGuests(stuckPlan, vmids),
  ].flatMap((each) => each ?? []);
  const sets = [...choices.map((each) => [each]), ...(choices.length > 1 ? [choices] : [])];
  return sets.map((reversals) => ({
    change: (settings) =>
      reversals.reduce((result, { change }) => change(result), withoutObstacles(settings, { vmids })),
    explain(migration) {
      const impasse = reversals.map(({ explain }) => explain(migration)).find(Boolean);
      return impasse && { effort: 'Reversal', isSideIssue: true, ...impasse };
    },
  }));
}

/** Opens the drained nodes, if their drain has finished. */
function liftDrain({ plan, cluster, settings: { placement } }: StuckPlan): CandidateRemedy | undefined {
  const drainedNodes = cluster.nodes.map(({ name }) => name).filter((name) => isDrained(name, placement));
  if (drainedNodes.length === 0 || remainingGuests(cluster, drainedNodes, plan).length > 0) return undefined;
  return {
    change: (each) => ({ ...each, placement: { ...each.placement, drainNodes: [] } }),
    explain({ source, target }) {
      if (!drainedNodes.includes(target)) return undefined;
      return {
        // Only the condition Drained may call a node drained, because it knows whether all guests are visible.
        cause: `Guests could leave ${source}, but ${target} is listed in drainNodes.`,
        remedy: `Once ${target} may run guests again, remove it from placement.drainNodes.`,
      };
    },
  };
}

/** Opens the excluded nodes. They are blamed only if the other nodes lack room. */
function includeNodes(
  { cluster, settings: { exclusions } }: StuckPlan,
  trials: readonly Plan[],
): CandidateRemedy | undefined {
  if (!onlineNodes(cluster).some(({ name }) => isExcludedNode(name, exclusions))) return undefined;
  const noRoomSources = new Set(
    trials.flatMap(({ skipped }) =>
      skipped.filter(({ block }) => block === 'NoRoom').map(({ node }) => node),
    ),
  );
  return {
    change: (each) => ({ ...each, exclusions: { ...each.exclusions, nodes: [] } }),
    explain({ source, target }) {
      if (!noRoomSources.has(source) || !isExcludedNode(target, exclusions)) return undefined;
      return {
        cause: `Guests of ${source} would find room on ${target}, but it is excluded.`,
        remedy: `Remove ${target} from the exclusions, or make room on another node.`,
      };
    },
  };
}

function includeGuests(
  stuckPlan: StuckPlan,
  includedVmids: ReadonlySet<number>,
): CandidateRemedy | undefined {
  const { cluster, settings } = stuckPlan;
  const vmids = new Set(cluster.guests.map(({ vmid }) => vmid));
  if (vmids.size === includedVmids.size) return undefined;
  return {
    change: (each) => ({ ...each, waiver: { ...each.waiver, vmids } }),
    explain(migration) {
      const [freedGroup] = groupStaying(
        findStaying(migration, cluster, settings).filter(({ block }) => block === 'Excluded'),
      );
      return freedGroup && { ...explainObstacle(freedGroup, stuckPlan), freed: freedGroup };
    },
  };
}

/** Lifts the rules of HA and of the policy, and lets control-plane VMs share a node. */
function liftRules(stuckPlan: StuckPlan): CandidateRemedy | undefined {
  const { cluster, settings } = stuckPlan;
  const index = indexCluster(cluster, settings);
  const hasAnyRule = (guest: Guest) =>
    index.hasRules(guest.vmid) ||
    index.preferredRulesOf(guest.vmid).length > 0 ||
    controlPlaneOf(guest) !== undefined;
  if (!cluster.guests.some(hasAnyRule)) return undefined;
  return {
    change: (each) => ({ ...each, waiver: { ...each.waiver, liftsRules: true } }),
    explain(migration) {
      const freedGuests = guestsBeside(migration, cluster).flatMap(
        (guest) => keptByRule(guest, migration.target, index) ?? [],
      );
      const [obstacle] = groupStaying(freedGuests);
      if (obstacle === undefined) return undefined;
      // A rule may only exist because the guest needs something on its node, such as a device. That need is named first.
      const need = groupStaying(findStaying(migration, cluster, settings)).find(
        ([{ vmid, block }]) => vmid === obstacle[0].vmid && isOwnNeed(block),
      );
      if (need) return { ...explainObstacle(need, stuckPlan), freed: freedGuests };
      // Users may not know our built-in rule for control planes, so it is named even if its guests have little load.
      return {
        ...explainRule(obstacle, stuckPlan),
        freed: freedGuests,
        isSideIssue: obstacle[0].block !== 'JoinsControlPlane',
      };
    },
  };
}

/**
 * Whether a guest stays because of something that it needs, such as a device, and not because of a rule or a permission.
 * `TargetNotAllowed` does not count, because Proxmox may report an HA rule that way.
 */
function isOwnNeed(block: BlockKind): boolean {
  return !isAboutRules(block) && !isAboutPermission(block) && block !== 'TargetNotAllowed';
}

/** Returns the rule that keeps a guest from going to the target alone. */
function keptByRule(guest: Guest, target: string, index: ClusterIndex): SkippedGuest | undefined {
  const haRule = guest.ha && index.rulesOf(guest.vmid).find((rule) => isResourceAffinity(rule, 'Positive'));
  if (haRule) {
    const members = countOf(index.partnersOf(guest.vmid).length + 1, 'guest');
    return skippedGuest(guest, 'MovesWithOthers', `its HA rule '${haRule.name}' keeps ${members} together`);
  }
  const ownBlock = keptTogether(guest, index) ?? (guest.ha && followerBlock([guest], index));
  if (ownBlock) return skippedGuest(guest, ownBlock.kind, describeGuestBlock(ownBlock));
  const block =
    haTargetBlock(guest, target, index) ??
    placementTargetBlock(guest, target, index) ??
    controlPlaneBlock([guest], target, index) ??
    preferenceBlock(guest, target, index);
  return block && skippedGuest(guest, block.kind, describeTargetBlock(block, target));
}

function explainRule(obstacle: StayingGroup, stuckPlan: StuckPlan): Impasse {
  const [{ vmid, block }] = obstacle;
  const cause = describeStaying(obstacle, stuckPlan);
  // Optimize moves such a group as a whole if that helps, so the group is too large.
  if (block === 'MovesWithOthers') return { cause, remedy: 'Take guests out of that HA rule.' };
  const allowedNode =
    (block === 'PinnedElsewhere' || block === 'HaNodeAffinity') &&
    absentNodes(stuckPlan).find(
      (name) => ruleAgainstNode(vmid, name, afterReturnOf(name, stuckPlan)) === undefined,
    );
  return allowedNode
    ? { cause, remedy: `Bring ${allowedNode} back into service, which the rule allows.` }
    : explainObstacle(obstacle, stuckPlan);
}

/** Returns the index for the moment when an absent node is back, and has not sent statistics yet. HA prefers online nodes. */
function afterReturnOf(name: string, { cluster, settings }: StuckPlan): ClusterIndex {
  const nodes = cluster.nodes.map((node) =>
    node.name === name && node.availability !== 'Online'
      ? { ...node, availability: 'Unknown' as const }
      : node,
  );
  return indexCluster({ ...cluster, nodes }, settings);
}
