import { closeNodes } from '../../balancing/model/closed-nodes.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { type Plan, targetsOf } from '../../balancing/model/plan.ts';
import { canReplace } from '../../balancing/stages/after-failures.ts';
import { isFailingRepeatedly, stillFailing } from '../record/failing-targets.ts';
import { isFailure } from '../record/migration-record.ts';
import type { PlanRequest } from './planning-input.ts';

/**
 * Plans without the targets that have failed most often, if other nodes can take the guests. A target's backoff is not
 * enough: that of the guest or the policy often lasts as long, and the target is then still the emptiest node.
 */
export async function planFailedTargetsLast(
  cluster: Cluster,
  { history, inventory }: Pick<PlanRequest, 'history' | 'inventory'>,
  planFor: (cluster: Cluster) => Promise<Plan>,
): Promise<Plan> {
  const plan = await planFor(cluster);
  const targets = targetsOf(plan.migrations);
  const failing = stillFailing(history.failingTargets, inventory.proxmoxTime);
  const repeated = history.ended.filter(
    ({ vmid, target, outcome }) => isFailure(outcome) && targets.get(vmid) === target,
  );
  const doubted = failing
    .filter(({ node }) => plan.migrations.some(({ target }) => target === node))
    .filter((each) => isFailingRepeatedly(each) || repeated.some(({ target }) => target === each.node));
  if (doubted.length === 0) return plan;
  const worst = Math.max(...doubted.map(({ failures }) => failures));
  const avoided = failing.filter(({ failures }) => failures >= worst).map(({ node }) => node);
  const reason = 'has failed to receive a guest';
  const other = await planFor(
    closeNodes(cluster, 'RepeatedFailure', ({ name }) => avoided.includes(name) && reason),
  );
  return canReplace(other, plan) ? other : plan;
}
