import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import { busyNodes } from '../../balancing/diagnostics/relief.ts';
import { describeFullNodes } from '../../balancing/load/load-messages.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { present } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import {
  type Emptying,
  findEmptying,
  type UnavailableTarget,
} from '../../migrations/record/emptied-nodes.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { isRetryRequested } from '../policy.ts';
import { balanceSettings } from '../settings.ts';
import { describeImpasse } from '../status/empty-plan.ts';
import { adviseOnPlan } from './advise-on-plan.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { AdviceSources } from './trials.ts';

/** Finds the nodes that somebody else may be emptying, and explains a plan that waits for an unavailable target. */

export function assessEmptying(
  { record, proxmox, clock, others, runner }: EvaluationContext,
  inventory: Inventory,
): Emptying {
  const ownMoves = { user: proxmox.user, status: record.status, others: others(), now: clock.now() };
  const retryPhrase = retryPhraseOf(runner);
  return findEmptying(inventory, ownMoves, { isRetried: isRetryRequested(record.policy), retryPhrase });
}

/** Says how to make the nodes accept guests again. The phrase follows "run". */
export function retryPhraseOf(runner: EvaluationContext['runner']): string {
  return runner.kind === 'Operator' ? `\`${runner.retryCommand}\`` : 'this command once with --retry-nodes';
}

/** Leaves out the nodes to which the policy would send no guest anyway, unless a bulk task also keeps guests from leaving them. */
export function unavailableTargetsFor(
  spec: BalancePolicySpec,
  emptying: Emptying,
): readonly UnavailableTarget[] {
  const settings = balanceSettings(spec);
  return emptying.unavailableTargets.filter(
    ({ kind, node }) => kind === 'BulkTask' || isOpen(node, settings),
  );
}

/** Returns when a policy that cannot move a guest plans again because a node accepts guests, on the operator's clock. */
export function nextTargetTime(
  { result }: Plan,
  targets: readonly UnavailableTarget[],
  proxmoxTime: number,
  now: number,
): number {
  if (result.kind !== 'Exhausted') return Number.POSITIVE_INFINITY;
  const endTimes = targets.flatMap((target) => (target.kind === 'GuestHasLeft' ? [target.until] : []));
  return Math.min(...endTimes) - proxmoxTime + now;
}

/**
 * Returns the plan with its advice. If an unavailable target is what the plan lacks, the advice is to wait: nobody should
 * change a setting or buy memory to get round that.
 *
 * @param sources Its `planFor` plans with all targets.
 */
export async function adviseDespiteTargets(
  livePlan: LivePlan,
  targets: readonly UnavailableTarget[],
  sources: AdviceSources,
  planWithAllTargets: () => Promise<LivePlan>,
): Promise<Plan> {
  const { missingMemory: _, ...plan } = livePlan.plan;
  if (plan.result.kind !== 'Exhausted') return plan;
  if (livePlan.coolingUntil !== undefined || livePlan.awaitedBackup)
    return { ...plan, ...(await adviseOnPlan(livePlan, sources)) };
  const laterLivePlan = await planWithAllTargets();
  if (laterLivePlan.plan.result.kind !== 'Exhausted') {
    const obstacle = targets.find((each) => obstructs(each, laterLivePlan.plan)) ?? targets[0];
    return { ...plan, impasse: obstacle && explainWait(obstacle, plan, laterLivePlan.plan) };
  }
  const { result, missingMemory } = laterLivePlan.plan;
  const advisedPlan = {
    ...plan,
    result,
    ...(missingMemory && { missingMemory }),
    ...(await adviseOnPlan(laterLivePlan, sources)),
  };
  const neededTarget = findIndispensableTarget(targets, laterLivePlan);
  if (neededTarget === undefined) return advisedPlan;
  const remedy = `Opening it is not enough. ${describeImpasse(advisedPlan)}`;
  return { ...plan, impasse: { ...explainWait(neededTarget, plan, laterLivePlan.plan), remedy } };
}

function obstructs({ kind, node }: UnavailableTarget, { migrations }: Plan): boolean {
  return migrations.some(({ source, target }) => target === node || (kind === 'BulkTask' && source === node));
}

/** If all quiet nodes are unavailable targets, returns the first. No remedy works until one of them accepts guests. */
function findIndispensableTarget(
  targets: readonly UnavailableTarget[],
  livePlan: LivePlan,
): UnavailableTarget | undefined {
  const busyNames = busyNodes(livePlan);
  const quietTargets = onlineNodes(livePlan.cluster)
    .filter(({ name }) => isOpen(name, livePlan.settings) && !busyNames.includes(name))
    .map(({ name }) => targets.find(({ node }) => node === name));
  return quietTargets.includes(undefined) ? undefined : quietTargets[0];
}

function explainWait(
  { kind, node, reason }: UnavailableTarget,
  { fullNodes }: Plan,
  laterPlan: Plan,
): Impasse {
  const sources = fullNodes.filter(({ name }) => laterPlan.migrations.some(({ source }) => source === name));
  const cause = present([
    `${node} ${reason}.`,
    sources.length > 0 && `Relief waits for that, although ${describeFullNodes(sources)}.`,
  ]).join(' ');
  const remedy =
    kind === 'OftenOff'
      ? `It opens by itself once it has run for a day.`
      : `The first plan after that may use ${node} again.`;
  return { cause, remedy, awaitedTarget: node };
}
