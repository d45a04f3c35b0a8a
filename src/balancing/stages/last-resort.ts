import { indexBy } from '../../lib/collections.ts';
import type { Cluster } from '../model/cluster.ts';
import { onlyUrgent } from '../model/goals.ts';
import { byVmid } from '../model/order.ts';
import { type BalanceSettings, type Plan, targetsOf } from '../model/plan.ts';
import { movesGuestOff } from '../model/urgency.ts';
import {
  type PlanFor,
  planAroundFailures,
  planFailedSourcesLast,
  planHalfwayRelief,
  withFullNodesOf,
} from './after-failures.ts';
import { preferKnownCopies } from './known-copies.ts';
import type { NextStage, StageInput } from './stage.ts';

/**
 * Plans without the guests that have started recently or are hard to migrate. Plans again with those guests if
 * the first plan leaves a rule broken or a drain unfinished, or does nothing about a lack of memory. The second
 * plan serves only those needs. A lack of CPU is not among them, because it only slows guests down, whereas a
 * long pause breaks their connections. The guests that are hard to migrate are tried last.
 *
 * A node that an unfinished exchange has left too full is relieved before anything else is done.
 */
export function useLastResort({ cluster, settings }: StageInput, next: NextStage): Plan {
  const planOnce: PlanFor = (attempt) => next({ settings: attempt });
  if (settings.strategy === 'Cslb')
    return planCslbWithLastResort(cluster, settings, (attempt) =>
      planFailedSourcesLast(cluster, attempt, planOnce),
    );
  const planSafely: PlanFor = (attempt) => preferKnownCopies(cluster, attempt, planOnce);
  const urgentSettings: BalanceSettings = {
    ...onlyUrgent(settings),
    reliefScope: 'MemoryShortage',
    ...(settings.halfwayGuests && { relieveAbove: { ...settings.relieveAbove, cpu: 1 } }),
    startedGuestsMayLeave: cluster.nodes.map(({ name }) => name),
  };
  const firstPlan =
    planHalfwayRelief({ cluster, settings, urgentSettings, planFor: planSafely }) ??
    planAroundFailures(settings, planSafely);
  const sparesRecentStarts = nodesWithRecentStart(cluster, firstPlan).length > 0;
  const plan = sparesRecentStarts ? tryUrgent(firstPlan, urgentSettings, planSafely) : firstPlan;
  const sparesHardGuests = plan.skipped.some(({ block }) => block === 'HardToMigrate');
  return sparesHardGuests ? tryUrgent(plan, { ...urgentSettings, usesLastResort: true }, planSafely) : plan;
}

/**
 * Plans without the guests that have started recently. Cslb repairs no rules and drains no nodes, so they move
 * only off a full node that no other guest leaves.
 */
function planCslbWithLastResort(cluster: Cluster, settings: BalanceSettings, planFor: PlanFor): Plan {
  const plan = planFor(settings);
  const sparedNodes = nodesWithRecentStart(cluster, plan);
  const fullNodes = plan.fullNodes
    .map(({ name }) => name)
    .filter((name) => sparedNodes.includes(name) && !movesGuestOff(plan, name));
  if (fullNodes.length === 0) return plan;
  const forcedPlan = planFor({ ...settings, startedGuestsMayLeave: fullNodes });
  return fullNodes.some((name) => movesGuestOff(forcedPlan, name)) ? forcedPlan : plan;
}

/** Returns the nodes on which a guest that has started recently waits for the end of a cooldown. */
function nodesWithRecentStart({ guests }: Cluster, { skipped }: Plan): readonly string[] {
  const vmids = new Set(skipped.filter(({ block }) => block === 'CoolingDown').map(({ vmid }) => vmid));
  return guests
    .filter(({ vmid, startCooldownUntil }) => startCooldownUntil !== undefined && vmids.has(vmid))
    .map(({ node }) => node);
}

/** Returns the plan for `urgentSettings` if it meets a need that `plan` leaves open, and else `plan`. */
function tryUrgent(plan: Plan, urgentSettings: BalanceSettings, planFor: PlanFor): Plan {
  const lacksMemory =
    plan.migrations.length === 0 && plan.fullNodes.some(({ resource }) => resource === 'memory');
  if (plan.unmet.after === 0 && !lacksMemory) return plan;
  const newPlan = planFor(urgentSettings);
  const isHelpful = newPlan.unmet.after < plan.unmet.after || (lacksMemory && newPlan.migrations.length > 0);
  if (!isHelpful) return plan;
  const targets = targetsOf(newPlan.migrations);
  const sparedGuests = plan.skipped.filter(
    ({ vmid, block }) => (block === 'HardToMigrate' || block === 'CoolingDown') && !targets.has(vmid),
  );
  return {
    ...withFullNodesOf(plan, newPlan),
    skipped: [...indexBy([...newPlan.skipped, ...sparedGuests], ({ vmid }) => vmid).values()].sort(byVmid),
  };
}
