import { onlineNodes } from '../../balancing/model/cluster.ts';
import { isDrained, isExcludedNode } from '../../balancing/model/exclusions.ts';
import { guestLabel } from '../../balancing/model/guest-name.ts';
import { isResourceAffinity } from '../../balancing/model/high-availability.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { countOf } from '../../lib/text/listing.ts';
import type { CandidateRemedy, StuckPlan } from './candidate.ts';
import { includedGuests, withoutObstacles } from './candidates.ts';
import { explainObstacle, findStaying, groupStaying } from './obstacles.ts';

/**
 * Returns the candidates that undo what a user has chosen on purpose. They are tried only if nothing else helps.
 *
 * @param trials The trial plans in which every guest that is not excluded is free to move.
 */
export function listReversals(stuck: StuckPlan, trials: readonly Plan[]): readonly CandidateRemedy[] {
  return [endDrain(stuck), includeNodes(stuck, trials), includeGuests(stuck), splitHaGroups(stuck)].flatMap(
    (each) => each ?? [],
  );
}

/** Opens the drained nodes, if their drain has finished. */
function endDrain(stuck: StuckPlan): CandidateRemedy | undefined {
  const {
    cluster,
    settings: { placement },
  } = stuck;
  const isUnfinished = cluster.guests.some(({ node, template }) => !template && isDrained(node, placement));
  if (placement.drainNodes.length === 0 || isUnfinished) return undefined;
  return {
    change: (each) =>
      withoutObstacles(
        { ...each, placement: { ...placement, drainNodes: [] } },
        { vmids: includedGuests(stuck) },
      ),
    explain({ source, target }) {
      if (!isDrained(target, placement)) return undefined;
      return {
        // Only the condition Drained may call a node drained, because it also counts unreadable guests.
        cause: `Guests could leave ${source}, but ${target} is listed in drainNodes.`,
        remedy: `Once ${target} may run guests again, remove it from placement.drainNodes.`,
      };
    },
  };
}

/** Opens the excluded nodes, if the others lack room. */
function includeNodes(stuck: StuckPlan, trials: readonly Plan[]): CandidateRemedy | undefined {
  const { cluster, settings } = stuck;
  const { exclusions } = settings;
  const crowded = new Set(
    trials.flatMap(({ skipped }) =>
      skipped.filter(({ block }) => block === 'NoRoom').map(({ node }) => node),
    ),
  );
  if (crowded.size === 0 || !onlineNodes(cluster).some(({ name }) => isExcludedNode(name, exclusions)))
    return undefined;
  return {
    change: (each) =>
      withoutObstacles(
        { ...each, exclusions: { ...exclusions, nodes: [] } },
        { vmids: includedGuests(stuck) },
      ),
    explain({ source, target }) {
      if (!crowded.has(source) || !isExcludedNode(target, exclusions)) return undefined;
      return {
        cause: `Guests of ${source} would find room on ${target}, but it is excluded.`,
        remedy: `Remove ${target} from the exclusions, or make room on another node.`,
      };
    },
  };
}

function includeGuests(stuck: StuckPlan): CandidateRemedy | undefined {
  const { cluster, settings } = stuck;
  const vmids = new Set(cluster.guests.map(({ vmid }) => vmid));
  if (vmids.size === includedGuests(stuck).size) return undefined;
  return {
    change: (each) => withoutObstacles(each, { vmids }),
    explain(migration) {
      const [freed] = groupStaying(
        findStaying(migration, cluster, settings).filter(({ block }) => block === 'Excluded'),
      );
      return freed && { ...explainObstacle(freed, stuck), freed };
    },
  };
}

/** Lets the guests of HA's positive affinity rules move one by one. */
function splitHaGroups(stuck: StuckPlan): CandidateRemedy | undefined {
  const { cluster, settings } = stuck;
  if (!cluster.ha.rules.some((rule) => isResourceAffinity(rule, 'Positive'))) return undefined;
  const index = indexCluster(cluster, settings);
  return {
    change: (each) => withoutObstacles(each, { vmids: includedGuests(stuck), splitsHaGroups: true }),
    explain(migration) {
      const rule = index.rulesOf(migration.vmid).find((each) => isResourceAffinity(each, 'Positive'));
      const together = countOf(index.movesWith(migration.vmid).length + 1, 'guest');
      return (
        rule && {
          cause: `${guestLabel(migration)} cannot leave ${migration.source}: its HA rule '${rule.name}' keeps ${together} together, and moving them all would not help.`,
          remedy: 'Take guests out of that HA rule.',
        }
      );
    },
  };
}
