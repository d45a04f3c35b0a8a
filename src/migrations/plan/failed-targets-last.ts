import type { Cluster } from '../../balancing/model/cluster.ts';
import { type PlacementProblem, type Plan, targetsOf } from '../../balancing/model/plan.ts';
import { withNoGuestsReason } from '../../balancing/model/unavailable-targets.ts';
import { canReplace } from '../../balancing/stages/after-failures.ts';
import { isFailingRepeatedly, stillFailing } from '../record/failing-targets.ts';
import { isFailure } from '../record/migration-record.ts';
import type { MigrationHistory, PlanRequest } from './planning-input.ts';

/**
 * Plans without the targets that have failed most often, if other nodes can take the guests. A target's backoff is not
 * enough: that of the guest or the policy often lasts as long, and the target is then still the emptiest node.
 */
export async function planFailedTargetsLast(
  cluster: Cluster,
  { history, inventory: { proxmoxTime } }: Pick<PlanRequest, 'history' | 'inventory'>,
  planFor: (cluster: Cluster) => Promise<Plan>,
): Promise<Plan> {
  const plan = await planFor(cluster);
  const failedTargets = recentlyFailedTargets(plan, history, proxmoxTime);
  if (failedTargets.length === 0) return plan;
  const maxFailures = Math.max(...failedTargets.map(({ failures }) => failures));
  const failingNodes = stillFailing(history.failingTargets, proxmoxTime);
  const avoidedNodes = failingNodes.filter(({ failures }) => failures >= maxFailures).map(({ node }) => node);
  const reason = 'has failed to receive a guest';
  const newPlan = await planFor(
    withNoGuestsReason(cluster, 'RepeatedFailure', ({ name }) => avoidedNodes.includes(name) && reason),
  );
  // Another owner's fault may have passed hours ago, so a drain tries that target before it overloads another one.
  const hasOwnFailure = recentlyFailedTargets(plan, history.own, proxmoxTime).length > 0;
  return canReplace(newPlan, plan) && (hasOwnFailure || !overloadsMore(newPlan, plan)) ? newPlan : plan;
}

/** Returns the plan's targets that have failed repeatedly, or with the guest that the plan sends there. */
function recentlyFailedTargets(
  plan: Plan,
  { ended, failingTargets }: MigrationHistory['own'],
  proxmoxTime: number,
) {
  const targets = targetsOf(plan.migrations);
  const sameFailures = ended.filter(
    ({ vmid, target, outcome }) => isFailure(outcome) && targets.get(vmid) === target,
  );
  return stillFailing(failingTargets, proxmoxTime)
    .filter(({ node }) => plan.migrations.some(({ target }) => target === node))
    .filter((each) => isFailingRepeatedly(each) || sameFailures.some(({ target }) => target === each.node));
}

/** Whether the new plan has a worse problem than the first plan. An `Overfill` is worse than an `Overload`. */
function overloadsMore(newPlan: Plan, firstPlan: Plan): boolean {
  const has = ({ problems }: Plan, kind: PlacementProblem['kind']) =>
    problems.some((each) => each.kind === kind);
  if (has(firstPlan, 'Overfill')) return false;
  return has(newPlan, 'Overfill') || (has(newPlan, 'Overload') && !has(firstPlan, 'Overload'));
}
